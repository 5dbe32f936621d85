/** What a replica's journal needs from the other members of its group, and gives to them: missing entries, and who made a change. */
import type { PeerLink, PeerLinkListener } from '@quorate/consensus/engine/peer-link'
import type { PeerDriver, ServerDriver } from '../../composition/server-driver.ts'
import type { ChangeJournal } from '../../change-journal/change-journal.ts'
import { chunksBefore, exportChunks, GapFiller } from './gap-filler.ts'
import { type Answerer, answererOf, MemberLink, ServedLink } from './member-link.ts'
import type { SessionChange, Writer } from './writer-notes.ts'
import { type FoundWriters, WriterSearch, writersOf } from './writer-search.ts'

/** The members of `TermHost` that are needed here. */
interface Host {
  readonly driver: ServerDriver
  readonly options: { readonly serverId: number; readonly tickTimeMs: number }
  readonly isInTerm: boolean
  readonly apacheLeaderId: number | undefined
  readonly digests: { readonly answerer: Answerer } | undefined
  entered(): void
}

/** At this limit, the oldest link that another server has opened is closed. */
const servedLinksMax = 256
const unknownWriter: Writer = { address: '', identities: [] }

/** Members repeat their questions while the disk stalls. */
const readingCountMax = 16

export class ChangePeers {
  readonly #host: Host
  readonly #peers: PeerDriver | undefined
  /** Undefined if there are no members to ask. The journal then gives up its gaps by itself. */
  readonly #filler: GapFiller | undefined
  readonly #search: WriterSearch | undefined
  readonly #answerers: readonly Answerer[] = []
  readonly #served = new Set<ServedLink>()
  readonly #released = new Set<MemberLink>()
  #isStopped = false

  /**
   * @param journal undefined if it is turned off. The server then answers that it has nothing, so that the others stop asking.
   * @param peers undefined on a standalone server
   */
  constructor(host: Host, journal: ChangeJournal | undefined, peers: PeerDriver | undefined) {
    this.#host = host
    this.#peers = peers
    if (journal === undefined) return
    const { driver, options } = host
    const parts = { journal, driver, linkMembers: () => this.linkMembers() }
    const search = (this.#search = new WriterSearch(parts))
    if (peers?.dialChanges !== undefined) {
      const { serverId, tickTimeMs } = options
      const { memberships } = peers
      this.#filler = new GapFiller({ ...parts, serverId, tickTimeMs, memberships })
      journal.keepsGaps = true
    }
    let readingCount = 0
    this.#answerers = [
      answererOf(chunksBefore, (until, done) => {
        if (readingCount === readingCountMax) return done('unavailable')
        readingCount++
        exportChunks(journal, until, host, (answer) => {
          readingCount--
          done(answer)
        })
      }),
      answererOf(writersOf, (changes, done) =>
        search.findHere(changes, (found) => done(found.map((it) => it ?? unknownWriter))),
      ),
    ]
  }

  /** Whether the entries before the journal's gap may still arrive soon. */
  get isFilling(): boolean {
    return this.#filler?.isFilling === true
  }

  /** Calls `done` once, possibly at once. Members that do not answer delay it by at most 1.5 s. */
  findWriters(changes: readonly SessionChange[], done: (writers: FoundWriters) => void): void {
    if (this.#search === undefined) return done(changes.map(() => undefined))
    this.#search.find(changes, (writers) => {
      this.#host.entered()
      done(writers)
    })
  }

  accept(link: PeerLink, extra: readonly Answerer[] = []): PeerLinkListener {
    if (this.#served.size === servedLinksMax) this.#served.values().next().value!.close()
    const served = new ServedLink(link, {
      driver: this.#host.driver,
      answerers: this.#answerers.concat(this.#host.digests?.answerer ?? [], extra),
      isMember: (serverId) => this.#isMember(serverId),
      ended: (it) => this.#served.delete(it),
    })
    this.#served.add(served)
    return served
  }

  termStarted(): void {
    if (!this.#isStopped) this.#filler?.termStarted()
  }

  termEnded(): void {
    this.#filler?.termEnded()
  }

  ticked(): void {
    this.#filler?.review()
  }

  stop(): void {
    this.#isStopped = true
    this.#filler?.termEnded()
    this.#search?.stop()
    for (const link of [...this.#served, ...this.#released]) link.close()
  }

  /** A server that is being added may ask before this one has seen the commit. */
  #isMember(serverId: number): boolean {
    const { committed, lastSeen } = this.#peers?.memberships ?? {}
    return [committed, lastSeen].some((it) => it?.memberById.has(serverId) === true)
  }

  /** A leader that runs Apache ZooKeeper has no journal, and would log an error for each connection. */
  linkMembers(): readonly MemberLink[] {
    const { driver, options, apacheLeaderId } = this.#host
    const { serverId } = options
    const { memberships, dialChanges: dial } = this.#peers ?? {}
    if (dial === undefined || this.#isStopped) return []
    return [...memberships!.committed.memberById.keys()]
      .filter((id) => id !== serverId && id !== apacheLeaderId)
      .map((id) => new MemberLink({ serverId, driver, dial, released: this.#released }, id))
  }
}
