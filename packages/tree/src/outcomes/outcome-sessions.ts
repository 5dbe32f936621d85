/**
 * The sessions that have outcomes, stored as records in one array. They are indexed by id and linked in the order of their last writes.
 *
 * A session is identified by its record number, which is reused after the session is removed.
 */

export const noSession = -1

/** The number of 32-bit fields per session. */
const sessionWords = 13
const sessionCountMin = 8

export const SessionField = {
  idHigh: 0,
  idLow: 1,
  /** The next session in the bucket. In a free record, the next free record. */
  next: 2,
  /** The previous session in the order of last writes. */
  older: 3,
  newer: 4,
  /** The number of the last snapshot that has serialised this session, or that began before the session was added. */
  writtenTo: 5,
  /** Its ring of entries: see OutcomeRings. */
  ring: 6,
  capacity: 7,
  first: 8,
  count: 9,
  /** The zxid of the session's newest dropped write, or 0 if there is none. */
  forgottenHigh: 10,
  forgottenLow: 11,
  /** The highest cxid of the writes that were dropped since the table was loaded. Snapshots omit it. */
  forgottenCxid: 12,
} as const

type SessionFieldIndex = (typeof SessionField)[keyof typeof SessionField]

export class OutcomeSessions {
  #words = new Int32Array(sessionCountMin * sessionWords)
  #buckets = new Int32Array(sessionCountMin).fill(noSession)
  /** The count of record numbers used so far. */
  #end = 0
  #free = noSession
  #oldest = noSession
  #latest = noSession

  /** All session numbers are less than this. */
  get end(): number {
    return this.#end
  }

  /** The session that wrote least recently. */
  get oldest(): number {
    return this.#oldest
  }

  get(session: number, field: SessionFieldIndex): number {
    return this.#words[session * sessionWords + field]!
  }

  set(session: number, field: SessionFieldIndex, value: number): void {
    this.#words[session * sessionWords + field] = value
  }

  /** Notes that the outcome of this write has been dropped. */
  forgetCxid(session: number, cxid: number): void {
    const at = session * sessionWords + SessionField.forgottenCxid
    if (cxid > this.#words[at]!) this.#words[at] = cxid
  }

  find(idHigh: number, idLow: number): number {
    const words = this.#words
    const latest = this.#latest
    // Consecutive writes often come from the same session.
    if (latest !== noSession && isSession(words, latest, idHigh, idLow)) return latest
    let session = this.#buckets[this.#bucketOf(idHigh, idLow)]!
    while (session !== noSession && !isSession(words, session, idHigh, idLow))
      session = words[session * sessionWords + SessionField.next]!
    return session
  }

  /** Adds a new session as the most recent writer. All fields except its id and links are 0. */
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

  /** Marks the session as the most recent writer. */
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
    // The array grows only when it is full, so every record is in use.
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
