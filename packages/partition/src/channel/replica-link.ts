/**
 * One connection to one replica: the dial, the greeting and the heartbeats.
 *
 * 1. The listener receives `ready` at most once, then messages, and `ended` at most once. It is not called during the constructor or after
 *    `close`.
 * 2. Silence is counted in heartbeats and not in time, so that a pause of this server is not mistaken for a failure of the other.
 */
import type {
  Appointment,
  Dialling,
  DialListener,
  PeerLink,
  PeerLinkListener,
} from '@quorate/consensus/engine/peer-link'
import { JuteError } from '@quorate/protocol/jute/jute-error'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { GroupId } from '../model/records.ts'
import type { Environment } from '../ports/environment.ts'
import { malformed } from './call-codec.ts'
import { MessageReader, MessageWriter } from './message-stream.ts'
import { channelVersion, holdablePingId, type Message } from './messages.ts'

export type DialGroup = (group: GroupId, serverId: number, listener: DialListener) => Dialling

export interface LinkOptions {
  readonly environment: Environment
  readonly dial: DialGroup
  /** How long a replica may take to accept a channel, and how long one on another server may be silent. */
  readonly timeoutMs: number
}

export interface LinkTarget {
  readonly group: GroupId
  readonly serverId: number
  readonly isDirect: boolean
}

export interface LinkListener {
  ready(): void
  /** @throws JuteError if the message is not allowed */
  received(message: Message): void
  ended(reason: string): void
}

const beatsPerTimeout = 5
/** A link with more unsent output is closed. */
const queuedBytesMax = 1_024 * 1_048_576

export class ReplicaLink implements PeerLinkListener {
  readonly isLocal: boolean
  readonly #options: LinkOptions
  readonly #target: LinkTarget
  readonly #reader: MessageReader
  readonly #controlWriter: MessageWriter
  readonly #dialling: Dialling
  #listener: LinkListener | undefined
  #link: PeerLink | undefined
  #timer: Appointment | undefined
  #silentBeats = 0
  #isReady = false

  constructor(options: LinkOptions, target: LinkTarget, listener: LinkListener) {
    const { environment, dial } = options
    this.#options = options
    this.#target = target
    this.#listener = listener
    this.isLocal = target.serverId === environment.serverId
    this.#reader = new MessageReader((message) => this.#handle(message))
    this.#controlWriter = new MessageWriter()
    this.#scheduleBeat()
    this.#dialling = dial(target.group, target.serverId, {
      opened: (link) => this.#opened(link),
      failed: (reason) => environment.defer(() => this.#end(reason)),
    })
  }

  /** The other server, if it has stopped answering. */
  get silentServerId(): number | undefined {
    return !this.isLocal && this.#silentBeats > beatsPerTimeout ? this.#target.serverId : undefined
  }

  flush(writer: MessageWriter): void {
    assertInvariant(this.#isReady, 'messages are sent only after the replica has accepted the link')
    writer.flush(this.#link!)
    if (this.#link!.queuedBytes > queuedBytesMax)
      this.#fail(`more than ${queuedBytesMax} bytes are waiting to be sent`)
  }

  close(): void {
    if (this.#listener === undefined) return
    this.#listener = undefined
    this.#timer?.cancel()
    if (this.#link === undefined) this.#dialling.cancel()
    else this.#link.close()
  }

  received(bytes: Uint8Array, start: number, end: number): void {
    if (this.#listener === undefined) return
    this.#silentBeats = 0
    try {
      this.#reader.take(bytes, start, end)
    } catch (error) {
      if (!(error instanceof JuteError)) throw error
      this.#fail(error.message)
    }
  }

  drained(): void {}

  closed(reason: string): void {
    this.#end(reason)
  }

  #opened(link: PeerLink): PeerLinkListener {
    const { group, isDirect } = this.#target
    this.#link = link
    const silenceMsMax = this.isLocal ? 0 : 2 * this.#options.timeoutMs
    this.#sendNow({ type: 'hello', id: channelVersion, group, isDirect, silenceMsMax })
    return this
  }

  #handle(message: Message): void {
    if (this.#isReady) return this.#listener?.received(message)
    if (message.type === 'rejected') return this.#fail(message.reason)
    if (message.type !== 'ready') throw malformed(`a ${message.type} message came before ready`)
    this.#isReady = true
    if (this.isLocal) this.#timer?.cancel()
    if (!this.#target.isDirect) this.#sendNow({ type: 'ping', id: holdablePingId })
    this.#listener?.ready()
  }

  #scheduleBeat(): void {
    const { environment, timeoutMs } = this.#options
    this.#timer = environment.clock.after(Math.ceil(timeoutMs / beatsPerTimeout), () => {
      if (++this.#silentBeats > beatsPerTimeout)
        return this.#end(`No answer within ${timeoutMs} ms`)
      if (this.#isReady) this.#sendNow({ type: 'ping', id: holdablePingId })
      this.#scheduleBeat()
    })
  }

  #sendNow(message: Message): void {
    this.#controlWriter.write(message)
    this.#controlWriter.flush(this.#link!)
  }

  #fail(problem: string): void {
    if (this.#listener === undefined) return
    const { group, serverId } = this.#target
    this.#options.environment.report({
      level: 'warn',
      code: 'PARTITION_CHANNEL_FAILED',
      message: `Closing the channel to group ${group} on server ${serverId}: ${problem}.`,
      fields: { group, serverId },
    })
    this.#end(problem)
  }

  #end(reason: string): void {
    const listener = this.#listener
    this.close()
    listener?.ended(reason)
  }
}
