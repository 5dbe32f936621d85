/** Finds the clients that made changes: in this replica's notes, and then in those of the other members. */
import type { Appointment } from '@quorate/consensus/engine/peer-link'
import { record, sessionId, string, vector, zxid } from '@quorate/protocol/jute/codec'
import type { ServerDriver } from '../../composition/server-driver.ts'
import type { ChangeJournal } from '../../change-journal/change-journal.ts'
import type { MemberLink, QuestionType } from './member-link.ts'
import { type SessionChange, type Writer, writerIn } from './writer-notes.ts'

/** One entry for each change that was looked up. */
export type FoundWriters = readonly (Writer | undefined)[]

/**
 *     question = vector<long session · long zxid>
 *     answer   = vector<string address · vector<string> identities>     one for each change; the address is empty if it is unknown
 */
export const writersOf: QuestionType<readonly SessionChange[], readonly Writer[]> = {
  id: 2,
  question: vector(record({ session: sessionId, zxid })),
  answer: vector(record({ address: string, identities: vector(string) })),
}

/** How long a history read waits for members that do not answer. */
const waitMs = 1_500
/** How long it waits for this server's disk. The connection's next requests wait too. */
const diskWaitMs = 1_000
/** Each lookup may read a chunk from the disk. */
const lookupsPerTurn = 8
/** For searches on other members. A further one waits for its turn, within the same time. */
const inFlightMax = 8

export interface WriterSearchParts {
  readonly journal: ChangeJournal
  readonly driver: Pick<ServerDriver, 'after'>
  /** A new link to each member that can be asked. */
  readonly linkMembers: () => readonly MemberLink[]
}

interface RemoteSearch {
  readonly changes: readonly SessionChange[]
  readonly writers: (Writer | undefined)[]
  readonly done: (writers: FoundWriters) => void
  readonly deadline: Appointment
  links: readonly MemberLink[]
}

export class WriterSearch {
  readonly #parts: WriterSearchParts
  readonly #asking = new Set<RemoteSearch>()
  readonly #waiting = new Set<RemoteSearch>()
  /** While a read is overdue, further searches do not queue up after it. */
  #overdueCount = 0

  constructor(parts: WriterSearchParts) {
    this.#parts = parts
  }

  /** `done` may be called at once. */
  find(changes: readonly SessionChange[], done: (writers: FoundWriters) => void): void {
    this.findHere(changes, (writers) => {
      if (!writers.includes(undefined)) return done(writers)
      const deadline = this.#parts.driver.after(waitMs, () => this.#end(search))
      const search: RemoteSearch = { changes, writers: [...writers], done, deadline, links: [] }
      this.#waiting.add(search)
      this.#askNext()
    })
  }

  /** While the disk stalls, the writers that only its files name stay unknown. */
  findHere(changes: readonly SessionChange[], done: (writers: FoundWriters) => void): void {
    const { journal, driver } = this.#parts
    const writers: (Writer | undefined)[] = []
    let notes: readonly Uint8Array[] = []
    let lookups = 0
    const lookUp = (): void => {
      while (writers.length < changes.length) {
        const change = changes[writers.length]!
        let writer = writerIn(notes, change)
        if (writer === undefined) {
          if (lookups === lookupsPerTurn) return
          notes = journal.notesAt(change.zxid)
          lookups++
          writer = writerIn(notes, change)
        }
        writers.push(writer)
      }
    }
    const finish = (): void => done(changes.map((_, index) => writers[index]))
    const proceed = (): void => {
      if (writers.length === changes.length) finish()
      else driver.after(0, advance)
    }
    const advance = (): void => {
      lookups = 0
      if (journal.attempt(lookUp) !== 'missed') return proceed()
      if (this.#overdueCount > 0) return finish()
      let isOverdue = false
      const deadline = driver.after(diskWaitMs, () => {
        isOverdue = true
        this.#overdueCount++
        finish()
      })
      journal.whenRead(lookUp, () => {
        deadline.cancel()
        if (isOverdue) this.#overdueCount--
        else proceed()
      })
    }
    advance()
  }

  /** Ends all searches with what they have found. */
  stop(): void {
    for (const search of [...this.#waiting, ...this.#asking]) this.#end(search)
  }

  #askNext(): void {
    for (const search of this.#waiting) {
      if (this.#asking.size === inFlightMax) return
      this.#waiting.delete(search)
      this.#asking.add(search)
      this.#ask(search)
    }
  }

  #ask(search: RemoteSearch): void {
    const { changes, writers } = search
    const indexes = [...writers.keys()].filter((index) => writers[index] === undefined)
    const question = indexes.map((index) => changes[index]!)
    search.links = this.#parts.linkMembers()
    let openCount = search.links.length
    if (openCount === 0) return this.#end(search)
    for (const link of search.links)
      link.ask(writersOf, question, waitMs, (answer) => {
        for (const [at, index] of indexes.entries()) {
          const writer = typeof answer === 'string' ? undefined : answer[at]
          if (writer?.address !== '') writers[index] ??= writer
        }
        if (--openCount === 0 || !writers.includes(undefined)) this.#end(search)
      })
  }

  #end(search: RemoteSearch): void {
    if (!this.#waiting.delete(search) && !this.#asking.delete(search)) return
    search.deadline.cancel()
    for (const link of search.links) link.release()
    search.done(search.writers)
    this.#askNext()
  }
}
