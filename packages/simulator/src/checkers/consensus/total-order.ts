import type { ConsensusName } from '@quorate/consensus/engine/engine'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { Txn } from '@quorate/protocol/txn/txn-records'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type {
  Applied,
  LedgerTruncated,
  Loaded,
  Observation,
  Proposed,
  Recovered,
  Synchronised,
  SyncPlanned,
  TermStarted,
} from '../../history/observation.ts'
import {
  epochOf,
  formatZxid,
  type ChronicleEntry,
  isEpochStart,
  isSuccessor,
  lastCommittedIn,
  type TxnChronicle,
} from '../../history/txn-chronicle.ts'
import type { Checker } from '../checker.ts'

/** Synchronisation plans kept per leader and learner. After a reconnect, a leader may run an older plan after the latest one. */
const plansMax = 4

/** What is known about one server. `logged` and `applied` are undefined until its current process reports something. */
interface ServerLog {
  logged: ChronicleEntry | undefined
  applied: ChronicleEntry | undefined
  durableZxid: Zxid
  /** Files were damaged since the last load. */
  isDamaged?: boolean
  term: TermStarted | undefined
  /** The server that last told this one how it will be synchronised. */
  synchronisedBy: string | undefined
  /** The end of the log when the server was told to truncate it. Cleared when the server reports a load. */
  cutFrom: ChronicleEntry | undefined
  /** The server was told to install a snapshot. Cleared when it reports a load, or gets another instruction. */
  isReplacing: boolean
  /** For each leader, the histories that it planned to synchronise this server to. */
  plans: Map<string, readonly ChronicleEntry[]>
  /** Whether the server has reported an observation that only ensemble members report. */
  isMember: boolean
}

/**
 * All servers deliver the same history. This checker also builds that history for the other checkers.
 *
 * 1. The transaction that servers log or apply at a zxid is identical everywhere, byte for byte, and has the same predecessor. (After a
 *    crash, a standalone server may log a different transaction at a zxid that it never delivered.)
 * 2. Zxids are consecutive, or restart at 1 in a later epoch. A leader proposes only in its own epoch.
 * 3. Each server applies transactions in order. While it serves, it applies only committed ones.
 * 4. A leader starts with every transaction committed in an earlier epoch, and everything that it starts with is committed. A learner
 *    starts with committed transactions only, including all that its leader started with. A standalone server recovers every committed
 *    transaction.
 * 5. Loading a state loses no committed transaction, and adds none that no server logged.
 * 6. A log is truncated exactly where it diverges from what the leader had committed when it planned the synchronisation, and a snapshot
 *    from the leader contains all of that. Anything that the leader commits in the meantime is committed without this server and sent
 *    again, which commit-quorum checks. If a server crashes while truncating its log or installing a snapshot, it may restart with or
 *    without that change.
 * 7. Raft and Paxos compare with the leader's whole log instead: a server keeps every entry that it shares with that log, whether it
 *    truncates its own or receives a snapshot. A Raft leader starts with the no-op of its term, and with nothing else of that term.
 */
export class TotalOrder implements Checker {
  readonly name = 'total-order'
  readonly #chronicle: TxnChronicle
  readonly #consensus: ConsensusName
  readonly #servers = new Map<string, ServerLog>()
  readonly #startByEpoch = new Map<number, ChronicleEntry>()

  constructor(chronicle: TxnChronicle, consensus: ConsensusName = 'zab') {
    this.#chronicle = chronicle
    this.#consensus = consensus
  }

  observe(observation: Observation): string | undefined {
    switch (observation.type) {
      case 'proposed':
        return told(observation.server, this.#proposed(observation))
      case 'synced':
        this.#server(observation.server).durableZxid = observation.zxid
        return undefined
      case 'applied':
        return told(observation.server, this.#applied(observation))
      case 'recovered':
        return told(observation.server, this.#recovered(observation))
      case 'loaded':
        return told(observation.server, this.#loaded(observation))
      case 'ledgerTruncated':
        return told(observation.server, this.#ledgerTruncated(observation))
      case 'syncPlanned':
        this.#planned(observation)
        return undefined
      case 'synchronised':
        this.#synchronised(observation)
        return undefined
      case 'termStarted':
        return told(observation.server, this.#termStarted(observation))
      case 'ledgerDistrusted':
        // A repair that a crash has interrupted starts again.
        this.#server(observation.server).isDamaged = true
        return undefined
      case 'termEnded':
        this.#server(observation.server).term = undefined
        return undefined
      case 'serverEnded': {
        const server = this.#server(observation.server)
        server.logged = undefined
        server.applied = undefined
        server.term = undefined
        if (observation.isDamaged === true) server.isDamaged = true
        else if (observation.losesDisk) server.durableZxid = 0
        return undefined
      }
      default:
        return undefined
    }
  }

  #proposed({ server: name, zxid, txn, bytes }: Proposed): string | undefined {
    const server = this.#server(name)
    const { term } = server
    if (term?.role === 'leading' && epochOf(zxid) !== term.epoch)
      return `proposes ${formatZxid(zxid)} while it leads epoch ${term.epoch}`
    const parent = server.logged ?? server.applied ?? this.#chronicle.lastCommitted
    const entry = this.#entry(parent, server, { txn, bytes })
    if (typeof entry === 'string') return entry
    if (entry.parent !== parent)
      return `logs ${formatZxid(zxid)} after ${formatZxid(parent.zxid)}; its predecessor is ${formatZxid(entry.parent?.zxid ?? 0)}`
    server.logged = entry
    return undefined
  }

  #applied({ server: name, zxid, txn, bytes, isReplay }: Applied): string | undefined {
    const server = this.#server(name)
    const before = server.applied
    const isDelivered = server.isMember ? server.term !== undefined : !isReplay
    const parent = before ?? (isDelivered ? this.#chronicle.lastCommitted : undefined)
    const entry = this.#entry(parent, server, { txn, bytes })
    if (typeof entry === 'string') return entry
    // A new load has begun, replaying from a snapshot that is older than what was applied before.
    if (isReplay && before !== undefined && zxid <= before.zxid) return undefined
    if (parent !== undefined && entry.parent !== parent)
      return `applies ${formatZxid(zxid)} after ${formatZxid(parent.zxid)}; its predecessor is ${formatZxid(entry.parent?.zxid ?? 0)}`
    server.applied = entry
    return isDelivered ? this.#chronicle.commit(entry) : undefined
  }

  /** A standalone server is its own leader, so everything that it recovers is committed. */
  #recovered({ server: name, view }: Recovered): string | undefined {
    const server = this.#server(name)
    const entry = this.#chronicle.entryOf(view.lastZxid)
    if (entry === undefined)
      return `recovered with ${formatZxid(view.lastZxid)}, which no server logged`
    server.logged = entry
    server.applied = entry
    const last = this.#chronicle.lastCommitted
    const problem = this.#chronicle.commit(entry)
    if (problem !== undefined) return `recovered a wrong state: ${problem}`
    if (entry.position >= last.position) return undefined
    return `recovered with ${formatZxid(entry.zxid)} and lacks the committed ${formatZxid(last.zxid)}`
  }

  #synchronised({ server: name, by, kind }: Synchronised): void {
    const server = this.#server(name)
    server.synchronisedBy = by
    server.cutFrom = kind === 'TRUNC' ? server.logged : undefined
    server.isReplacing = kind === 'SNAP'
  }

  #loaded({ server: name, cause, view }: Loaded): string | undefined {
    const server = this.#server(name)
    server.isMember = true
    const entry = this.#chronicle.entryOf(view.lastZxid)
    if (entry === undefined) return `loads ${formatZxid(view.lastZxid)}, which no server logged`
    const isStart = server.logged === undefined
    server.logged = entry
    server.applied = entry
    // `held` means that the server loaded the state into memory only, so its disk is unchanged.
    if (cause === 'held') return undefined
    if (server.isDamaged === true && cause === 'replaced') server.durableZxid = 0
    server.isDamaged = false
    const { durableZxid, cutFrom, isReplacing } = server
    server.isReplacing = false
    server.cutFrom = undefined
    if (durableZxid <= entry.zxid) return undefined
    server.durableZxid = entry.zxid
    if (cutFrom !== undefined) return this.#cutProblem(server, entry, cutFrom, isStart)
    // A leader's snapshot may drop a branch that was never committed, or transactions committed only after the snapshot was planned.
    const isReplaced = cause === 'replaced' || (isStart && isReplacing)
    if (isReplaced && this.#consensus !== 'zab')
      return this.#erasureProblem(server, entry, durableZxid)
    const isNoOlder = isReplaced && this.#hasAllOfAPlan(server, entry)
    return this.#chronicle.isCommitted(durableZxid) && !isNoOlder
      ? `loads ${formatZxid(entry.zxid)} after making the committed ${formatZxid(durableZxid)} durable`
      : undefined
  }

  #erasureProblem(server: ServerLog, entry: ChronicleEntry, durableZxid: Zxid): string | undefined {
    const before = this.#chronicle.entryOf(durableZxid) ?? this.#chronicle.root
    const plans = server.plans.get(server.synchronisedBy ?? '') ?? [lastCommittedIn(before)]
    const common = plans.map((plan) => this.#chronicle.lastCommon(plan, before))
    return common.some((last) => this.#chronicle.isPrefix(last, entry))
      ? undefined
      : `replaces its log with a snapshot at ${formatZxid(entry.zxid)}, although it matches its leader's history up to ${formatZxid(common.at(-1)!.zxid)}`
  }

  #ledgerTruncated({ server: name, zxid }: LedgerTruncated): string | undefined {
    const server = this.#server(name)
    server.isMember = true
    const entry = this.#chronicle.entryOf(zxid)
    if (entry === undefined)
      return `truncates its log at ${formatZxid(zxid)}, which no server logged`
    const before = server.logged
    server.logged = entry
    server.cutFrom = undefined
    server.durableZxid = Math.min(server.durableZxid, zxid)
    // A server that finds that it cannot truncate loads its unchanged history again, and asks for a snapshot.
    if (before === undefined || before === entry) return undefined
    return this.#cutProblem(server, entry, before, false)
  }

  /** @param mayBeHalfDone the server crashed during the truncation, and may have removed only the later files */
  #cutProblem(
    server: ServerLog,
    entry: ChronicleEntry,
    before: ChronicleEntry,
    mayBeHalfDone: boolean,
  ): string | undefined {
    const { zxid } = entry
    if (!this.#chronicle.isPrefix(entry, before))
      return `truncates its log at ${formatZxid(zxid)}, which is not in it`
    const plans = server.plans.get(server.synchronisedBy ?? '') ?? [lastCommittedIn(before)]
    const common = plans.map((plan) => this.#chronicle.lastCommon(plan, before))
    const isDone = (last: ChronicleEntry): boolean =>
      last === entry || (mayBeHalfDone && this.#chronicle.isPrefix(last, entry))
    return common.some(isDone)
      ? undefined
      : `truncates its log at ${formatZxid(zxid)}, although it matches its leader's history up to ${formatZxid(common.at(-1)!.zxid)}`
  }

  /** Whether `entry` includes everything that the server's leader had committed when it planned a synchronisation. */
  #hasAllOfAPlan(server: ServerLog, entry: ChronicleEntry): boolean {
    const plans = server.plans.get(server.synchronisedBy ?? '') ?? []
    return plans.some((plan) => this.#chronicle.isPrefix(plan, entry))
  }

  #planned({ server, learner, committedZxid }: SyncPlanned): void {
    const entry =
      this.#consensus === 'zab'
        ? this.#chronicle.entryOf(committedZxid)
        : this.#server(server).logged
    if (entry === undefined) return
    const { plans } = this.#server(learner)
    // What a learner shares with a Raft or Paxos leader's log is the same for all of its connections, so the last plan is exact.
    const earlier = this.#consensus === 'zab' ? (plans.get(server) ?? []) : []
    plans.set(server, [...earlier, entry].slice(-plansMax))
  }

  #termStarted(term: TermStarted): string | undefined {
    const server = this.#server(term.server)
    const entry = this.#chronicle.entryOf(term.lastZxid)
    server.isMember = true
    if (entry === undefined || (server.applied !== undefined && server.applied !== entry))
      return `is ${term.role} from ${formatZxid(term.lastZxid)}, but has applied ${formatZxid(server.applied?.zxid ?? 0)}`
    server.term = term
    server.applied = entry
    server.logged ??= entry
    return term.role === 'leading'
      ? this.#leaderStarted(term, entry)
      : this.#learnerStarted(term, entry)
  }

  #leaderStarted({ epoch }: TermStarted, entry: ChronicleEntry): string | undefined {
    // The leader of an earlier epoch may start late, after later epochs have committed transactions. It need not have those.
    let required = this.#chronicle.lastCommitted
    while (epochOf(required.zxid) >= epoch && required.parent !== undefined)
      required = required.parent
    const problem = this.#chronicle.commit(entry)
    if (problem !== undefined) return `starts to lead epoch ${epoch}: ${problem}`
    this.#startByEpoch.set(epoch, entry)
    if (epochOf(entry.zxid) >= epoch && !(this.#consensus === 'raft' && isNoOpOf(epoch, entry)))
      return `starts to lead epoch ${epoch} with ${formatZxid(entry.zxid)} in its history`
    return entry.position >= required.position
      ? undefined
      : `starts to lead epoch ${epoch} from ${formatZxid(entry.zxid)} and lacks the committed ${formatZxid(required.zxid)}`
  }

  #learnerStarted({ epoch, role }: TermStarted, entry: ChronicleEntry): string | undefined {
    const start = this.#startByEpoch.get(epoch)
    if (start === undefined) return `is ${role} in epoch ${epoch}, which has no leader`
    if (entry.position < 0)
      return `is ${role} in epoch ${epoch} from ${formatZxid(entry.zxid)}, which is not committed`
    return entry.position >= start.position
      ? undefined
      : `is ${role} in epoch ${epoch} from ${formatZxid(entry.zxid)}; its leader began with ${formatZxid(start.zxid)}`
  }

  /** Finds or adds the entry for this transaction. Returns a violation if the transaction conflicts with the history. */
  #entry(
    parent: ChronicleEntry | undefined,
    { isMember }: ServerLog,
    { txn, bytes }: { readonly txn: Txn; readonly bytes: Uint8Array | undefined },
  ): ChronicleEntry | string {
    const { zxid } = txn.header
    const known = this.#chronicle.entryOf(zxid)
    if (known !== undefined) {
      if (isSame(known, txn, bytes)) {
        known.bytes ??= bytes
        return known
      }
      if (isMember || known.position >= 0)
        return `has a second, different transaction ${formatZxid(zxid)}`
    }
    const before = parent ?? this.#chronicle.entryOf(zxid - 1)
    if (before === undefined) return `has ${formatZxid(zxid)} but no server had its predecessor`
    if (!isSuccessor(zxid, before.zxid))
      return `has ${formatZxid(zxid)} after ${formatZxid(before.zxid)}`
    return this.#chronicle.add(before, txn, bytes)
  }

  #server(name: string): ServerLog {
    const known = this.#servers.get(name)
    if (known !== undefined) return known
    const server: ServerLog = {
      logged: undefined,
      applied: undefined,
      durableZxid: 0,
      term: undefined,
      synchronisedBy: undefined,
      cutFrom: undefined,
      isReplacing: false,
      plans: new Map(),
      isMember: false,
    }
    this.#servers.set(name, server)
    return server
  }
}

function isNoOpOf(epoch: number, { zxid, txn }: ChronicleEntry): boolean {
  const isFirst = epochOf(zxid) === epoch && isEpochStart(zxid - 1)
  return isFirst && txn?.body.type === OpCode.error && txn.header.clientId === 0n
}

function told(server: string, problem: string | undefined): string | undefined {
  return problem === undefined ? undefined : `${server} ${problem}`
}

function isSame(known: ChronicleEntry, txn: Txn, bytes: Uint8Array | undefined): boolean {
  if (known.bytes !== undefined && bytes !== undefined)
    return known.bytes === bytes || isEqual(known.bytes, bytes)
  const { clientId, cxid, type, time } = txn.header
  const header = known.txn?.header
  return (
    header?.clientId === clientId &&
    header.cxid === cxid &&
    header.type === type &&
    header.time === time
  )
}

function isEqual(a: Uint8Array, b: Uint8Array): boolean {
  if (a.length !== b.length) return false
  for (let at = 0; at < a.length; at++) if (a[at] !== b[at]) return false
  return true
}
