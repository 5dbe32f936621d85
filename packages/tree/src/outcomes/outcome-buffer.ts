/**
 * Buffers outcomes in order before they move to their sessions' rings. Appending one is cheap, and most outcomes of a busy
 * session are superseded before they have to move.
 */
import { burstWritesMax, isBurstXid, ordinaryWritesMax } from '@quorate/protocol/client/bursts'
import { highHalf, lowHalf } from '@quorate/protocol/jute/bytes'
import { makeZxid, type Zxid } from '@quorate/protocol/txn/zxid'
import type { RequestContext } from '../prepare/request-context.ts'
import { EntryField } from './outcome-rings.ts'
import { noSession, type OutcomeSessions } from './outcome-sessions.ts'

/** The 32-bit fields of a buffered outcome: those of an entry, then the session id. Here, `body` is the body's start offset. */
const BufferedField = { ...EntryField, sessionHigh: 7, sessionLow: 8 } as const
const bufferedWords = 9
const bufferedCountMin = 128
const bufferedCountMax = 16_384
/** The buffer is full once its bodies exceed this size. */
export const bodyBytesMax = 1_048_576
/** The body of a longer result is not kept. */
const bodyLengthMax = 262_144

/** The places that an ordinary write rules out. */
const beyondOrdinary = burstWritesMax - ordinaryWritesMax

/** The header of an applied transaction. */
export type OutcomeMoment = Omit<RequestContext, 'identities'>

/** A buffer of consecutive reply bodies. */
interface Bodies {
  readonly bytes: Uint8Array
  readonly position: number
}

/** The reply to the client. Its body is `body[start, position)`. */
export interface OutcomeResult {
  readonly err: number
  readonly start: number
  readonly body: Bodies
}

export class OutcomeBuffer {
  words: Int32Array = new Int32Array(bufferedCountMin * bufferedWords)
  /** The buffer that holds the bodies of all outcomes. */
  bodies: Bodies = { bytes: new Uint8Array(0), position: 0 }
  count = 0
  /** For each session, how many of its {@link burstWritesMax} places the later outcomes take or rule out. */
  #counts = new Uint16Array(0)

  get isFull(): boolean {
    return this.count === bufferedCountMax || this.bodies.position > bodyBytesMax
  }

  /** The offset of an outcome in `words`, or −1 if it was discarded. */
  offsetOf(number: number): number {
    const at = number * bufferedWords
    return this.words[at + BufferedField.cxid] === 0 ? -1 : at
  }

  sessionHigh(at: number): number {
    return this.words[at + BufferedField.sessionHigh]!
  }

  sessionLow(at: number): number {
    return this.words[at + BufferedField.sessionLow]!
  }

  /** @param result its body must follow those of the earlier outcomes */
  add(moment: OutcomeMoment, result: OutcomeResult, seconds: number): void {
    const at = this.count * bufferedWords
    if (at === this.words.length) this.#grow()
    this.count++
    const { words } = this
    const { zxid } = moment
    const length = result.body.position - result.start
    words[at + BufferedField.cxid] = moment.cxid
    words[at + BufferedField.zxidHigh] = highHalf(zxid)
    words[at + BufferedField.zxidLow] = lowHalf(zxid)
    words[at + BufferedField.err] = result.err
    words[at + BufferedField.seconds] = seconds
    words[at + BufferedField.bodyLength] = length > bodyLengthMax ? -1 : length
    words[at + BufferedField.body] = result.start
    words[at + BufferedField.sessionHigh] = moment.sessionHigh
    words[at + BufferedField.sessionLow] = moment.sessionLow
  }

  /**
   * Discards each outcome that later ones of the same session would replace. The outcomes of a session that is not yet in the table are
   * all kept; its ring drops the excess.
   * @param discarded called with each session's newest discarded outcome. All of the session's stored entries are then obsolete.
   */
  discardSuperseded(
    sessions: OutcomeSessions,
    discarded: (session: number, zxid: Zxid) => void,
  ): void {
    if (this.count <= ordinaryWritesMax) return
    const { words } = this
    if (this.#counts.length < sessions.end) this.#counts = new Uint16Array(2 * sessions.end)
    const counts = this.#counts.fill(0, 0, sessions.end)
    for (let at = (this.count - 1) * bufferedWords; at >= 0; at -= bufferedWords) {
      const session = sessions.find(this.sessionHigh(at), this.sessionLow(at))
      if (session === noSession) continue
      const later = counts[session]!++
      const cxid = words[at + BufferedField.cxid]!
      if (later <= beyondOrdinary && !isBurstXid(cxid)) counts[session] = beyondOrdinary + 1
      if (later < burstWritesMax) continue
      sessions.forgetCxid(session, cxid)
      words[at + BufferedField.cxid] = 0
      if (later > burstWritesMax) continue
      discarded(
        session,
        makeZxid(words[at + BufferedField.zxidHigh]!, words[at + BufferedField.zxidLow]! >>> 0),
      )
    }
  }

  #grow(): void {
    const words = new Int32Array(2 * this.words.length)
    words.set(this.words)
    this.words = words
  }
}
