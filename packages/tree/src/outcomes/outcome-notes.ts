/**
 * Outcomes in the order in which they came, which their sessions have not got yet: to write one down here takes little, and of a session
 * that writes all the time most are replaced before they would have to go anywhere.
 */
import { highHalf, lowHalf, makeZxid, type Zxid } from '@quorate/protocol'
import { EntryField, outcomesPerSession } from './outcome-rings.ts'
import { noSession, type OutcomeSessions } from './outcome-sessions.ts'

/** 32-bit numbers of a note, behind those of its entry; that one's `body` is where the body starts. */
const NoteField = { ...EntryField, sessionHigh: 7, sessionLow: 8 } as const
const noteWords = 9
const notesLeast = 128
const notesMost = 16_384
/** No more bodies are noted when those that are there take that much. */
export const bodyBytesMost = 1_048_576
/** The body of a longer result is not kept. */
const longestBody = 262_144

/** A transaction as it was applied. */
export interface OutcomeMoment {
  readonly sessionHigh: number
  readonly sessionLow: number
  readonly cxid: number
  readonly zxid: Zxid
  readonly timeMs: number
}

/** Results of requests, one behind the other. */
interface Bodies {
  readonly bytes: Uint8Array
  readonly position: number
}

/** What was told to who asked: `body[start, position)`. */
export interface OutcomeResult {
  readonly err: number
  readonly start: number
  readonly body: Bodies
}

export class OutcomeNotes {
  words: Int32Array = new Int32Array(notesLeast * noteWords)
  /** Where all their bodies are. */
  bodies: Bodies = { bytes: new Uint8Array(0), position: 0 }
  count = 0
  /** How many notes each session has, as far as they were counted. */
  #counts = new Uint16Array(0)

  get isFull(): boolean {
    return this.count === notesMost || this.bodies.position > bodyBytesMost
  }

  /** The place of a note among the words; −1: it was struck out. */
  placeOf(number: number): number {
    const at = number * noteWords
    return this.words[at + NoteField.cxid] === 0 ? -1 : at
  }

  sessionHigh(at: number): number {
    return this.words[at + NoteField.sessionHigh]!
  }

  sessionLow(at: number): number {
    return this.words[at + NoteField.sessionLow]!
  }

  /** @param result its body is behind those of the other notes */
  add(moment: OutcomeMoment, result: OutcomeResult, seconds: number): void {
    const at = this.count * noteWords
    if (at === this.words.length) this.#grow()
    this.count++
    const { words } = this
    const { zxid } = moment
    const length = result.body.position - result.start
    words[at + NoteField.cxid] = moment.cxid
    words[at + NoteField.zxidHigh] = highHalf(zxid)
    words[at + NoteField.zxidLow] = lowHalf(zxid)
    words[at + NoteField.err] = result.err
    words[at + NoteField.seconds] = seconds
    words[at + NoteField.bodyLength] = length > longestBody ? -1 : length
    words[at + NoteField.body] = result.start
    words[at + NoteField.sessionHigh] = moment.sessionHigh
    words[at + NoteField.sessionLow] = moment.sessionLow
  }

  /**
   * Strikes out each note of a session that has {@link outcomesPerSession} later ones here, as those would replace it. Of a session that is
   * new all are left: it will replace them itself.
   * @param struck is told of the last one of a session: from then on nothing is left of what the session had
   */
  strikeReplaced(sessions: OutcomeSessions, struck: (session: number, zxid: Zxid) => void): void {
    if (this.count <= outcomesPerSession) return
    const { words } = this
    if (this.#counts.length < sessions.end) this.#counts = new Uint16Array(2 * sessions.end)
    const counts = this.#counts.fill(0, 0, sessions.end)
    for (let at = (this.count - 1) * noteWords; at >= 0; at -= noteWords) {
      const session = sessions.find(this.sessionHigh(at), this.sessionLow(at))
      if (session === noSession) continue
      const later = counts[session]!++
      if (later < outcomesPerSession) continue
      words[at + NoteField.cxid] = 0
      if (later > outcomesPerSession) continue
      struck(
        session,
        makeZxid(words[at + NoteField.zxidHigh]!, words[at + NoteField.zxidLow]! >>> 0),
      )
    }
  }

  #grow(): void {
    const words = new Int32Array(2 * this.words.length)
    words.set(this.words)
    this.words = words
  }
}
