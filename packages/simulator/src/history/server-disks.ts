/** What each Raft or Paxos server would find on its disk if the power failed now, derived from observations. */
import type { HardState } from '@quorate/consensus/engine/hard-state'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { type Electorate, electorateOf, reconfigurationIn } from './electorate.ts'
import type { HardStateOnDisk, Observation } from './observation.ts'
import type { ChronicleEntry, TxnChronicle } from './txn-chronicle.ts'

export interface ServerDisk {
  /** The last durable entry of the log. */
  last: ChronicleEntry
  hardState: HardState | undefined
  /** The machine that this server has durably voted for. */
  candidate?: string
  /** The disk was wiped or damaged, and the server has not served from a sound one since. */
  isLost: boolean
  /** The server runs without its disk, which stays as it was. */
  isDiskless: boolean
}

export function candidateOf({ candidate, state }: HardStateOnDisk): string {
  return candidate ?? `server${state.votedFor}`
}

export class ServerDisks {
  /** The observations that {@link observe} needs. */
  static readonly reads: readonly Observation['type'][] = [
    'synced',
    'loaded',
    'ledgerTruncated',
    'hardStateOnDisk',
    'serverEnded',
    'termStarted',
    'membershipChanged',
  ]

  readonly #chronicle: TxnChronicle
  readonly #diskByServer = new Map<string, ServerDisk>()
  readonly #electorateByEntry = new Map<ChronicleEntry, Electorate>()

  constructor(chronicle: TxnChronicle) {
    this.#chronicle = chronicle
  }

  get all(): ReadonlyMap<string, Readonly<ServerDisk>> {
    return this.#diskByServer
  }

  of(server: string): ServerDisk {
    let disk = this.#diskByServer.get(server)
    if (disk === undefined) {
      disk = { last: this.#chronicle.root, hardState: undefined, isLost: false, isDiskless: false }
      this.#diskByServer.set(server, disk)
    }
    return disk
  }

  /** Whether the entry itself is in the server's durable log; a higher zxid alone proves nothing. */
  holds(server: string, entry: ChronicleEntry): boolean {
    return this.#chronicle.isPrefix(entry, this.of(server).last)
  }

  /** The latest configuration in the log that ends with this entry, committed or not. */
  electorateAt(entry: ChronicleEntry): Electorate | undefined {
    const passed: ChronicleEntry[] = []
    let found: Electorate | undefined
    for (let at: ChronicleEntry | undefined = entry; at && !found; at = at.parent) {
      found = this.#electorateByEntry.get(at) ?? (at.txn && reconfigurationIn(at.txn))
      passed.push(at)
    }
    if (found !== undefined) for (const at of passed) this.#electorateByEntry.set(at, found)
    return found
  }

  observe(observation: Observation): void {
    switch (observation.type) {
      case 'synced':
      case 'ledgerTruncated':
        return this.#endsAt(observation.server, observation.zxid)
      case 'loaded': {
        const { server, cause, view } = observation
        this.of(server).isDiskless = cause === 'held'
        return this.#endsAt(server, view.lastZxid)
      }
      case 'hardStateOnDisk':
        this.of(observation.server).hardState = observation.state
        this.of(observation.server).candidate = candidateOf(observation)
        return
      case 'serverEnded':
        if (observation.losesDisk)
          Object.assign(this.of(observation.server), { hardState: undefined, isLost: true })
        return
      case 'termStarted':
        this.of(observation.server).isLost &&= this.of(observation.server).isDiskless
        return
      case 'membershipChanged':
        // Spare servers start with different observers, but all have the same voters.
        if (!this.#electorateByEntry.has(this.#chronicle.root))
          this.#electorateByEntry.set(this.#chronicle.root, electorateOf(observation.text))
        return
      default:
    }
  }

  #endsAt(server: string, zxid: Zxid): void {
    const disk = this.of(server)
    if (!disk.isDiskless) disk.last = this.#chronicle.entryOf(zxid) ?? disk.last
  }
}
