/** The gateway's end of a lane. */
import { readInt32 } from '@quorate/protocol/jute/bytes'
import type { StatZxid } from '../model/records.ts'
import type {
  Handover,
  Lane,
  LaneListener,
  LaneLoss,
  LaneSession,
  WatchChange,
} from '../ports/groups.ts'
import { malformed } from './call-codec.ts'
import type { Adoption, Message, Span } from './messages.ts'

export interface LaneCarrier {
  readonly position: StatZxid
  readonly isDetour: boolean
  barrier(done: (isReached: boolean) => void): void
  send(message: Message): void
  sendInput(lane: number, bytes: Uint8Array, start: number, end: number): void
  forget(lane: number): void
}

export class ChannelLane implements Lane {
  readonly #id: number
  readonly #carrier: LaneCarrier
  /** Undefined once the lane is closed. */
  #listener: LaneListener | undefined
  #adoptionsByCall: Map<number, (adoption: Adoption) => void> | undefined
  #adoptionCount = 0
  #isPaused = false
  #owesReceipt = false

  constructor(id: number, carrier: LaneCarrier, listener: LaneListener) {
    this.#id = id
    this.#carrier = carrier
    this.#listener = listener
  }

  send(bytes: Uint8Array, start: number, end: number): void {
    if (this.#listener !== undefined) this.#carrier.sendInput(this.#id, bytes, start, end)
  }

  identify(session: LaneSession): void {
    this.#send({ type: 'identify', id: this.#id, session })
  }

  reset(): void {
    this.#send({ type: 'reset', id: this.#id })
  }

  adopt(handover: Handover, done: (adoption: Adoption) => void): void {
    this.#send({ type: 'adopt', id: this.#id, call: this.#newCall(done), handover })
  }

  get isDetour(): boolean {
    return this.#carrier.isDetour
  }

  reach(done: (position: StatZxid | undefined) => void): void {
    this.#carrier.barrier((isReached) => done(isReached ? this.#carrier.position : undefined))
  }

  mirror(change: WatchChange, done: () => void): void {
    this.#send({ type: 'mirror', id: this.#id, call: this.#newCall(done), ...change })
  }

  pause(): void {
    this.#isPaused = true
  }

  resume(): void {
    this.#isPaused = false
    this.#sendReceipt()
  }

  close(): void {
    this.#send({ type: 'close', id: this.#id })
    this.#listener = undefined
    this.#carrier.forget(this.#id)
  }

  /** The group or the channel has ended the lane. */
  ended(cause: 'unavailable' | 'dropped', loss?: LaneLoss): void {
    const listener = this.#listener
    this.#listener = undefined
    this.#carrier.forget(this.#id)
    listener?.closed(cause, loss)
  }

  /** @throws JuteError if the message is malformed, or not one for a lane */
  received(message: Message): void {
    switch (message.type) {
      case 'output':
        return this.#passRun(message)
      case 'identified':
        return this.#listener?.identified(message.identities)
      case 'released':
        return this.#listener?.released(message.handover)
      case 'arrived':
        return this.#listener?.arrived(message.arrival)
      case 'adopted': {
        const done = this.#adoptionsByCall?.get(message.call)
        this.#adoptionsByCall?.delete(message.call)
        return done?.(message.adoption)
      }
      case 'receiptAsked':
        this.#owesReceipt = true
        return this.#sendReceipt()
      case 'dropped':
        return this.ended('dropped')
      default:
        throw malformed(`a group sent a ${message.type} message`)
    }
  }

  #newCall(done: (adoption: Adoption) => void): number {
    this.#adoptionsByCall ??= new Map()
    this.#adoptionsByCall.set(++this.#adoptionCount, done)
    return this.#adoptionCount
  }

  #passRun(run: Span): void {
    const listener = this.#listener
    listener?.runBegan(run.bytes)
    const isWhole = this.#split(run)
    listener?.runEnded()
    if (!isWhole) throw malformed('a reply is incomplete')
  }

  #split({ bytes, start, end }: Span): boolean {
    for (let at = start; at < end && this.#listener !== undefined;) {
      const length = end - at < 4 ? -1 : readInt32(bytes, at)
      if (length < 0 || length > end - at - 4) return false
      at += 4 + length
      this.#listener.frame(bytes, at - length, at)
    }
    return true
  }

  #sendReceipt(): void {
    if (this.#isPaused || !this.#owesReceipt) return
    this.#owesReceipt = false
    this.#send({ type: 'receipt', id: this.#id })
  }

  #send(message: Message): void {
    if (this.#listener !== undefined) this.#carrier.send(message)
  }
}
