/**
 * The group's end of a channel.
 *
 * 1. An ordinary channel is ready once the replica has applied everything that was committed before its `hello`.
 * 2. A position is sent only after the output that all lanes have gathered up to it.
 * 3. Heavy reads wait while the channel is congested. If other output fills it, it refuses long output, which drops only that lane.
 * 4. Between terms, a channel stays open as long as the replica holds one of its lanes. It then sends no position and refuses calls. Its
 *    other input waits in order until the next term.
 * 5. A data group's held channel is abandoned when a new lane can wait no longer, because the gateway opens all lanes on one channel.
 */
import type { PeerLink, PeerLinkListener } from '@quorate/consensus/engine/peer-link'
import { JuteError } from '@quorate/protocol/jute/jute-error'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { encodeOutcome, malformed, refused } from '../channel/call-codec.ts'
import { MessageReader, MessageWriter } from '../channel/message-stream.ts'
import { channelVersion, type Message } from '../channel/messages.ts'
import { type GroupId, rootGroup } from '../model/records.ts'
import { type CallHost, ChannelCalls } from './channel-calls.ts'
import type { LaneOutlet, ServedLane } from './served-lane.ts'

/** How long a peer may take to send its `hello`. */
const helloMsMax = 10_000
/** A channel with more unsent output is closed. */
const queuedBytesMax = 1_024 * 1_048_576
/** Leaves room below {@link queuedBytesMax} for the longest message, and for short ones. */
const fullBytesMax = 512 * 1_048_576
/** A channel with more unsent output is congested. Small replies wait behind this much. */
const uncongestedBytesMax = 1_048_576
const shortOutputBytesMax = 65_536
/** More gathered output is written before the rest of the input is answered, while it is still in the processor's cache. */
const earlyWriteBytesMin = 65_536
/** A held channel with more waiting input is closed. */
const backlogBytesMax = 256 * 1_048_576
/** What each waiting message counts besides its bytes. */
const entryBytes = 64

interface Backlog {
  readonly messages: Message[]
  bytes: number
  /** How long the channel has been held, in whole ticks. Infinite once the hold of one of its lanes has timed out. */
  heldMs: number
  /** The shortest hold among the lanes that are waiting to be opened. */
  heldMsMax?: number
}

export interface ChannelHost extends CallHost {
  readonly group: GroupId
  /** The replica's limit for the unread output of all its clients. */
  readonly queuedBytesTotalMax: number
  /** The channel has output. Flush it before the event-loop iteration ends. */
  outputAppeared(): void
  channelEnded(channel: ServedChannel): void
  channelFailed(link: PeerLink, problem: string): void
}

export class ServedChannel implements PeerLinkListener, LaneOutlet {
  readonly #host: ChannelHost
  readonly #link: PeerLink
  readonly #reader: MessageReader
  readonly #writer: MessageWriter
  readonly #calls: ChannelCalls
  readonly #lanesById = new Map<number, ServedLane>()
  /** The lanes that wait for the end of congestion, oldest first. */
  readonly #retriesByLane = new Map<number, () => void>()
  #isRetryScheduled = false
  /** The link's `queuedBytes` when it was last written or drained. */
  #queuedBytes = 0
  #state: 'new' | 'greeted' | 'direct' | 'ready' | 'ended' = 'new'
  #sentPosition = 0
  #silentMs = 0
  #silenceMsMax = helloMsMax
  #isReceiving = false
  /** The input since the end of the last term. Undefined unless the channel is held. */
  #backlog: Backlog | undefined

  constructor(host: ChannelHost, link: PeerLink) {
    this.#host = host
    this.#link = link
    this.#reader = new MessageReader((message) => this.#handle(message))
    this.#writer = new MessageWriter()
    this.#calls = new ChannelCalls(host, (id, outcome) => {
      if (this.#sendOutcome(id, outcome)) return
      this.#sendOutcome(id, encodeOutcome(refused('invalid', 'The result is too long.')))
    })
  }

  received(bytes: Uint8Array, start: number, end: number): void {
    if (this.#state === 'ended') return
    this.#silentMs = 0
    this.#receive(() => this.#reader.take(bytes, start, end))
  }

  /** The term is about to end, or has ended. The lanes' output has been flushed. */
  hold(): void {
    if (this.#lanesById.size === 0) return this.close()
    this.#calls.abandon()
    this.flush()
    this.#backlog ??= { messages: [], bytes: 0, heldMs: 0 }
    for (const lane of this.#lanesById.values()) lane.termEnded()
  }

  /** Closes a held channel, and tells the gateway which of its lanes it can replace. */
  abandon(): void {
    for (const lane of this.#lanesById.values()) {
      lane.released('replica')
      lane.close()
    }
  }

  /** The replica has resumed the lanes that are left. Call it outside the replica's own calls. */
  resume(): void {
    const messages = this.#backlog?.messages
    if (messages === undefined) return
    this.#backlog = undefined
    this.#receive(() => messages.forEach((message) => this.#handle(message)))
  }

  drained(): void {
    this.#queuedBytes = this.#link.queuedBytes
    this.#scheduleRetry()
  }

  closed(): void {
    this.#end()
  }

  send(message: Message): boolean {
    if (this.#state === 'ended') return true
    if (this.#writer.gatheredBytes === 0 && !this.#isReceiving) this.#host.outputAppeared()
    if (this.#isReceiving && this.#writer.gatheredBytes > earlyWriteBytesMin) this.#write()
    return this.#writer.write(message)
  }

  get isCongested(): boolean {
    return this.#writer.gatheredBytes + this.#queuedBytes > uncongestedBytesMax
  }

  awaitRoom(lane: number, retry: () => void): void {
    this.#retriesByLane.set(lane, retry)
  }

  isFullFor(outputBytes: number): boolean {
    if (outputBytes <= shortOutputBytesMax) return false
    const unsentBytes = this.#writer.gatheredBytes + this.#link.queuedBytes
    return unsentBytes > Math.min(fullBytesMax, this.#host.queuedBytesTotalMax)
  }

  forget(lane: number): void {
    if (this.#backlog !== undefined && this.#lanesById.get(lane)?.hasTimedOut === true)
      this.#backlog.heldMs = Infinity
    this.#lanesById.delete(lane)
    this.#retriesByLane.delete(lane)
    // Without a lane to keep, the gateway is better served by another replica.
    if (this.#backlog !== undefined && this.#lanesById.size === 0) this.close()
  }

  /** Writes the gathered output, followed by the position if that has changed. */
  flush(): void {
    if (this.#writer.gatheredBytes === 0 || this.#state === 'ended') return
    this.sendPosition()
    this.#write()
    if (this.#queuedBytes > queuedBytesMax)
      this.#fail(`more than ${queuedBytesMax} bytes are waiting to be sent`)
  }

  sendPosition(): void {
    const { served } = this.#host
    if (this.#state !== 'ready' || served === undefined || served.isHeld) return
    const { service } = served
    const { position } = service.tree
    if (position === this.#sentPosition) return
    service.flush()
    this.#sentPosition = position
    this.send({ type: 'position', id: 0, position })
  }

  ticked(intervalMs: number): void {
    this.#silentMs += intervalMs
    if (this.#silenceMsMax > 0 && this.#silentMs > this.#silenceMsMax + intervalMs) this.close()
    if (this.#backlog !== undefined) this.#backlog.heldMs += intervalMs
    this.#abandonIfOverdue()
  }

  /** Sends the gathered output and closes the link. */
  close(): void {
    if (this.#state === 'ended') return
    this.#writer.flush(this.#link)
    this.#end()
    this.#link.close()
  }

  #write(): void {
    this.#writer.flush(this.#link)
    this.#queuedBytes = this.#link.queuedBytes
    this.#scheduleRetry()
  }

  #scheduleRetry(): void {
    if (this.#retriesByLane.size === 0 || this.#isRetryScheduled || this.isCongested) return
    this.#isRetryScheduled = true
    this.#host.later(this.#retryOldest)
  }

  /** One lane per event-loop iteration, because a whole herd would only have to wait again. */
  readonly #retryOldest = (): void => {
    this.#isRetryScheduled = false
    const [oldest] = this.#retriesByLane
    if (oldest === undefined || this.isCongested) return
    const [lane, retry] = oldest
    this.#retriesByLane.delete(lane)
    retry()
    this.#scheduleRetry()
  }

  #receive(handleInput: () => void): void {
    this.#isReceiving = true
    try {
      handleInput()
    } catch (error) {
      if (!(error instanceof JuteError)) throw error
      this.#fail(error.message)
    }
    this.flush()
    this.#isReceiving = false
  }

  #handle(message: Message): void {
    const state = this.#state
    if (state === 'ended') return
    if (state === 'new' && message.type === 'hello') this.#greet(message)
    else if (state === 'new' || state === 'greeted')
      throw malformed(`a ${message.type} message came before the channel was ready`)
    else if (message.type === 'ping')
      this.send({ type: 'position', id: 0, position: this.#sentPosition })
    else if (this.#backlog !== undefined) this.#handleHeld(message)
    else if (message.type === 'call')
      this.#calls.take(message.id, message.bytes.subarray(message.start, message.end))
    else if (state === 'ready') this.#serve(message)
    else throw malformed(`a ${message.type} message came on a direct channel`)
  }

  #handleHeld(message: Message): void {
    const backlog = this.#backlog!
    if (message.type === 'call') return this.#calls.refuse(message.id)
    if (message.type === 'close' && this.#lanesById.has(message.id)) return this.#serve(message)
    if (message.type === 'input') {
      const bytes = message.bytes.slice(message.start, message.end)
      backlog.messages.push({ ...message, bytes, start: 0, end: bytes.length })
      backlog.bytes += bytes.length
    } else backlog.messages.push(message)
    backlog.bytes += entryBytes
    if (backlog.bytes > backlogBytesMax)
      this.#fail(`more than ${backlogBytesMax} bytes of input are waiting for a leader`)
    // The root group has no other replica for this gateway.
    if (message.type !== 'open' || this.#host.group === rootGroup) return
    const holdMs = (message.client.session?.timeoutMs ?? Infinity) / 3
    backlog.heldMsMax = Math.min(backlog.heldMsMax ?? Infinity, holdMs)
    this.#abandonIfOverdue()
  }

  #abandonIfOverdue(): void {
    const backlog = this.#backlog
    if (backlog?.heldMsMax !== undefined && backlog.heldMs >= backlog.heldMsMax) this.abandon()
  }

  #greet({
    id: version,
    group,
    isDirect,
    silenceMsMax,
  }: Extract<Message, { type: 'hello' }>): void {
    const { served, group: ownGroup } = this.#host
    this.#silenceMsMax = silenceMsMax
    if (version !== channelVersion)
      this.#reject(`the replica uses version ${channelVersion} of the protocol, not ${version}`)
    else if (group !== ownGroup) this.#reject(`the replica belongs to group ${ownGroup}`)
    else if (isDirect) {
      this.#state = 'direct'
      this.send({ type: 'ready', id: 0 })
    } else if (served === undefined || served.isHeld) this.close()
    else {
      this.#state = 'greeted'
      served.service.barrier(() => {
        if (this.#state !== 'greeted') return
        this.#state = 'ready'
        this.send({ type: 'ready', id: 0 })
      })
    }
  }

  #serve(message: Message): void {
    const { served } = this.#host
    assertInvariant(served !== undefined, 'the end of a service closes its channels')
    const { id } = message
    const lane = this.#lanesById.get(id)
    switch (message.type) {
      case 'input':
        return lane?.input(message.bytes, message.start, message.end)
      case 'barrier':
        return served.service.barrier(() => {
          served.service.flush()
          this.sendPosition()
          this.send({ type: 'reached', id })
        })
      case 'open': {
        if (lane !== undefined) throw malformed(`lane ${id} is already open`)
        const opened = served.lanes.open(id, message.client, this)
        if (!opened.isEnded) this.#lanesById.set(id, opened)
        return
      }
      case 'identify':
        return lane?.inOrder(() => served.lanes.identify(lane, message.session))
      case 'reset':
        return lane?.inOrder(() => lane.reset())
      case 'adopt':
        return lane?.inOrder(() =>
          served.handovers.adopt(lane, message.handover, (adoption) =>
            lane.notify({ type: 'adopted', id, call: message.call, adoption }),
          ),
        )
      case 'mirror':
        return lane?.inOrder(() => {
          served.handovers.mirror(lane, message)
          lane.notify({ type: 'adopted', id, call: message.call, adoption: 'adopted' })
        })
      case 'receipt':
        return lane?.receiptReceived()
      case 'close':
        return lane === undefined ? undefined : served.lanes.close(lane)
      default:
        throw malformed(`a gateway sent a ${message.type} message`)
    }
  }

  #sendOutcome(id: number, bytes: Uint8Array): boolean {
    return this.send({ type: 'outcome', id, bytes, start: 0, end: bytes.length })
  }

  #reject(reason: string): void {
    this.send({ type: 'rejected', id: 0, reason })
    this.close()
  }

  #fail(problem: string): void {
    if (this.#state === 'ended') return
    this.#host.channelFailed(this.#link, problem)
    this.close()
  }

  #end(): void {
    if (this.#state === 'ended') return
    this.#state = 'ended'
    this.#backlog = undefined
    for (const lane of this.#lanesById.values()) lane.end()
    this.#host.channelEnded(this)
  }
}
