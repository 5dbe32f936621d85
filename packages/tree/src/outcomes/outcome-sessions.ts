/**
 * The sessions of which outcomes are known, in columns of one array: found by their ids, and in the order of their last writes.
 *
 * A session is named by its number, which is used again when it is gone.
 */

export const noSession = -1

/** 32-bit numbers of a session. */
const sessionWords = 12
const sessionsLeast = 8

export const SessionField = {
  idHigh: 0,
  idLow: 1,
  /** The next session of its bucket; of a free number the next free one. */
  next: 2,
  /** Of those that wrote before, the last one. */
  older: 3,
  newer: 4,
  /** The last image that has all that was known of the session when it was opened. */
  writtenTo: 5,
  /** Its ring of entries: see OutcomeRings. */
  ring: 6,
  capacity: 7,
  first: 8,
  count: 9,
  /** The session's write before the ones that are known; 0: there was none here. */
  forgottenHigh: 10,
  forgottenLow: 11,
} as const

type SessionFieldIndex = (typeof SessionField)[keyof typeof SessionField]

export class OutcomeSessions {
  #words = new Int32Array(sessionsLeast * sessionWords)
  #buckets = new Int32Array(sessionsLeast).fill(noSession)
  /** Numbers that were used so far. */
  #end = 0
  #free = noSession
  #oldest = noSession
  #latest = noSession

  /** All numbers are below it. */
  get end(): number {
    return this.#end
  }

  /** The session whose last write is the longest ago. */
  get oldest(): number {
    return this.#oldest
  }

  get(session: number, field: SessionFieldIndex): number {
    return this.#words[session * sessionWords + field]!
  }

  set(session: number, field: SessionFieldIndex, value: number): void {
    this.#words[session * sessionWords + field] = value
  }

  find(idHigh: number, idLow: number): number {
    const words = this.#words
    const latest = this.#latest
    // Writes of a session often come in rows.
    if (latest !== noSession && isSession(words, latest, idHigh, idLow)) return latest
    let session = this.#buckets[this.#bucketOf(idHigh, idLow)]!
    while (session !== noSession && !isSession(words, session, idHigh, idLow))
      session = words[session * sessionWords + SessionField.next]!
    return session
  }

  /** A session that is not there yet becomes the latest. What is not its id, nor its place among the others, is 0. */
  add(idHigh: number, idLow: number): number {
    const session = this.#takeNumber()
    const at = session * sessionWords
    this.#words.fill(0, at, at + sessionWords)
    this.#words[at + SessionField.idHigh] = idHigh
    this.#words[at + SessionField.idLow] = idLow
    this.#putIntoBucket(session)
    this.#linkAsLatest(session)
    return session
  }

  remove(session: number): void {
    this.#unlink(session)
    const bucket = this.#bucketOf(
      this.get(session, SessionField.idHigh),
      this.get(session, SessionField.idLow),
    )
    const next = this.get(session, SessionField.next)
    let before = this.#buckets[bucket]!
    if (before === session) this.#buckets[bucket] = next
    else {
      while (this.get(before, SessionField.next) !== session)
        before = this.get(before, SessionField.next)
      this.set(before, SessionField.next, next)
    }
    this.set(session, SessionField.count, 0)
    this.set(session, SessionField.next, this.#free)
    this.#free = session
  }

  /** The session has written. */
  becomeLatest(session: number): void {
    if (session === this.#latest) return
    this.#unlink(session)
    this.#linkAsLatest(session)
  }

  #takeNumber(): number {
    const session = this.#free
    if (session !== noSession) {
      this.#free = this.get(session, SessionField.next)
      return session
    }
    if (this.#end * sessionWords === this.#words.length) this.#grow()
    return this.#end++
  }

  #grow(): void {
    const words = new Int32Array(2 * this.#words.length)
    words.set(this.#words)
    this.#words = words
    // All numbers are taken, or there would be no need to grow.
    this.#buckets = new Int32Array(2 * this.#buckets.length).fill(noSession)
    for (let session = 0; session < this.#end; session++) this.#putIntoBucket(session)
  }

  #putIntoBucket(session: number): void {
    const bucket = this.#bucketOf(
      this.get(session, SessionField.idHigh),
      this.get(session, SessionField.idLow),
    )
    this.set(session, SessionField.next, this.#buckets[bucket]!)
    this.#buckets[bucket] = session
  }

  #bucketOf(idHigh: number, idLow: number): number {
    const mixed = Math.imul(idLow ^ Math.imul(idHigh, 0x9e37_79b1), 0x85eb_ca6b)
    return (mixed ^ (mixed >>> 15)) & (this.#buckets.length - 1)
  }

  #linkAsLatest(session: number): void {
    const latest = this.#latest
    this.set(session, SessionField.older, latest)
    this.set(session, SessionField.newer, noSession)
    if (latest === noSession) this.#oldest = session
    else this.set(latest, SessionField.newer, session)
    this.#latest = session
  }

  #unlink(session: number): void {
    const older = this.get(session, SessionField.older)
    const newer = this.get(session, SessionField.newer)
    if (older === noSession) this.#oldest = newer
    else this.set(older, SessionField.newer, newer)
    if (newer === noSession) this.#latest = older
    else this.set(newer, SessionField.older, older)
  }
}

function isSession(words: Int32Array, session: number, idHigh: number, idLow: number): boolean {
  const at = session * sessionWords
  return words[at + SessionField.idLow] === idLow && words[at + SessionField.idHigh] === idHigh
}
