/**
 * Keeps a server apart from its rivals: the peers whose ledger lacks transactions that it has committed, and has gone on without them
 * (ADR 95). The side that has a quorum serves. The other one keeps its files, and waits for an operator.
 *
 * 1. Nothing is stored. Each message of a peer decides again, so the conflict ends when either side gets other data.
 * 2. A refusal looks like a lost connection, so the safety of an engine does not depend on it.
 *
 * Compatibility: an Apache ZooKeeper server takes the ledger of any leader whose epoch is not below its own, and so may lose its commits
 * or join two ledgers together.
 */
import { formatZxid, type Zxid } from '@quorate/protocol/txn/zxid'
import type { Lineage } from '@quorate/protocol/peer/lineage'
import type { LedgerConflict, LedgerSummary } from '../../engine/engine.ts'
import type { EngineOptions } from '../../engine/engine-options.ts'
import type { EnginePorts, LogStore } from '../../engine/engine-ports.ts'
import { ReportLimiter } from '../report-limiter.ts'
import { haveForked, lacksStartOf, mayReplace, wouldLoseCommits } from './compare-lineages.ts'
import { isMember } from './peer-limits.ts'

type GatePorts = Pick<EnginePorts, 'clock' | 'report' | 'memberships'>

export const rivalReason = 'its history lacks transactions that this server has committed'
/** At this limit, the lineages of all servers are forgotten. */
const serverCountMax = 1_024
/** The longest pause before a refused leader is tried again. It may have to send a snapshot each time. */
const pauseTicksMax = 4
/** A leader that has not been refused again for so long after its pause no longer leads. */
const refusalLifeTicks = 10

interface Rival {
  readonly sinceMs: number
  /** Undefined if an Apache ZooKeeper server has not shown it. */
  readonly lastZxid: Zxid | undefined
  /** How often it has been refused as a leader. 0 if the lineages show a fork. */
  readonly refusalCount: number
  readonly pausedUntilMs: number
}

export class RivalGate {
  readonly #options: Pick<EngineOptions, 'serverId' | 'tickTimeMs'>
  readonly #ports: GatePorts
  readonly #log: Pick<LogStore, 'lineage' | 'learnLineage'>
  readonly #reports: ReportLimiter
  readonly #lineageById = new Map<number, Lineage>()
  readonly #rivalById = new Map<number, Rival>()
  #isInTerm = false
  #termEndedAtMs = -Infinity

  constructor(
    options: Pick<EngineOptions, 'serverId' | 'tickTimeMs'>,
    ports: GatePorts,
    log: Pick<LogStore, 'lineage' | 'learnLineage'>,
  ) {
    this.#options = options
    this.#ports = ports
    this.#log = log
    this.#reports = new ReportLimiter(ports)
  }

  /** Set while this server has had rivals and no term for a tick. A deposed or lagging leader looks like a rival for less than that. */
  get conflict(): LedgerConflict | undefined {
    if (this.#isInTerm || this.#rivalById.size === 0) return undefined
    const { serverId, tickTimeMs } = this.#options
    const { clock, memberships } = this.#ports
    const rivals = [...this.#rivalById].filter(
      ([id, { sinceMs, refusalCount, pausedUntilMs }]) =>
        refusalCount !== 1 &&
        (refusalCount === 0 || clock.nowMs < pausedUntilMs + refusalLifeTicks * tickTimeMs) &&
        clock.nowMs - Math.max(sinceMs, this.#termEndedAtMs) >= tickTimeMs &&
        isMember(memberships, id),
    )
    if (rivals.length === 0) return undefined
    const [latestId] = rivals.toSorted(([, a], [, b]) => (b.lastZxid ?? 0) - (a.lastZxid ?? 0))[0]!
    const serverIds = rivals.map(([id]) => id).toSorted((a, b) => a - b)
    return {
      own: summaryOf([serverId], this.#log.lineage),
      other: this.#summary(latestId, serverIds),
    }
  }

  /**
   * Takes what a peer says about its ledger.
   * @param hasOtherId whether its consensus ID already shows that it has another ledger
   * @returns whether that ledger has forked from this server's. If so, that is logged.
   */
  heard(serverId: number, lineage: Lineage | undefined, hasOtherId = false): boolean {
    if (this.#lineageById.size >= serverCountMax) this.#lineageById.clear()
    if (lineage === undefined) this.#lineageById.delete(serverId)
    else this.#lineageById.set(serverId, lineage)
    const own = this.#log.lineage
    const hasForked =
      own !== undefined && (hasOtherId || (lineage !== undefined && haveForked(own, lineage)))
    const lastZxid = lineage?.lastZxid
    const rival = this.#rivalById.get(serverId)
    // A server whose ledger was discarded must get an answer at once, or it founds a new ensemble with the other emptied ones.
    const isEmptied = lastZxid === 0 && (rival?.lastZxid ?? 0) > 0
    if (hasForked) this.#record(serverId, { lastZxid, refusalCount: 0, pausedUntilMs: 0 })
    else if (rival?.refusalCount === 0 || isEmptied) this.#rivalById.delete(serverId)
    return hasForked
  }

  /** Whether that server gets neither a hearing nor a vote: its ledger has forked, or it has just been refused as a leader again. */
  excludes(serverId: number): boolean {
    const rival = this.#rivalById.get(serverId)
    if (rival === undefined) return false
    return rival.refusalCount === 0 || this.#ports.clock.nowMs < rival.pausedUntilMs
  }

  /**
   * Whether this server must not take the ledger of that one, as it was last {@link heard}.
   * @param keptZxid where the peer wants this server's ledger to end, if it asks for a truncation or sends a snapshot
   */
  refusesSource(serverId: number, keptZxid?: Zxid): boolean {
    const own = this.#log.lineage
    if (own === undefined || !wouldLoseCommits(own, this.#lineageById.get(serverId), keptZxid))
      return false
    this.refused(serverId, keptZxid)
    return true
  }

  /** Whether this observer would wait in vain for that master, which is in sync in this epoch, to catch up with it. */
  refusesMaster(serverId: number, epoch: number): boolean {
    const own = this.#log.lineage
    const master = this.#lineageById.get(serverId)
    if (own === undefined || master === undefined || !lacksStartOf(epoch, master, own)) return false
    this.refused(serverId)
    return true
  }

  /** Records a refused leader. The first refusal has no effect, because an Apache leader does not show a commit until it has applied it. */
  refused(serverId: number, shownZxid?: Zxid): void {
    const before = this.#rivalById.get(serverId)?.refusalCount ?? 0
    const pauseTicks = before === 0 ? 0 : Math.min(2 ** (before - 2), pauseTicksMax)
    this.#record(serverId, {
      lastZxid: this.#lineageById.get(serverId)?.lastZxid ?? shownZxid,
      refusalCount: before + 1,
      pausedUntilMs: this.#ports.clock.nowMs + pauseTicks * this.#options.tickTimeMs,
    })
  }

  /** Whether there is evidence that this server loses nothing if that one leads. */
  mayYieldTo(serverId: number): boolean {
    const own = this.#log.lineage
    const other = this.#lineageById.get(serverId)
    return (
      own === undefined || own.lastZxid === 0 || (other !== undefined && mayReplace(other, own))
    )
  }

  /** This server's log is now a prefix of that server's, so what that one knows about its ledger holds here too. */
  matched(serverId: number): void {
    const lineage = this.#lineageById.get(serverId)
    if (lineage !== undefined) this.#log.learnLineage(lineage)
  }

  termStarted(): void {
    this.#isInTerm = true
    this.#learnChoices()
    this.#rivalById.clear()
  }

  termEnded(): void {
    this.#isInTerm = false
    this.#termEndedAtMs = this.#ports.clock.nowMs
  }

  /** An operator who accepts a loss on one server accepts the ledger that it then serves, which may be that of another leader. */
  #learnChoices(): void {
    for (const [serverId, { chosenEpoch }] of this.#lineageById) {
      const own = this.#log.lineage
      const isPartner =
        !this.#rivalById.has(serverId) && isMember(this.#ports.memberships, serverId)
      if (own !== undefined && own.lastZxid > 0 && isPartner && chosenEpoch > own.chosenEpoch)
        this.#log.learnLineage({ ...own, chosenEpoch })
    }
  }

  #record(serverId: number, rival: Omit<Rival, 'sinceMs'>): void {
    if (this.#rivalById.size >= serverCountMax) this.#rivalById.clear()
    const sinceMs = this.#rivalById.get(serverId)?.sinceMs ?? this.#ports.clock.nowMs
    this.#rivalById.set(serverId, { ...rival, sinceMs })
    if (rival.refusalCount === 1 || !isMember(this.#ports.memberships, serverId)) return
    const own = summaryOf([this.#options.serverId], this.#log.lineage)
    const other = this.#summary(serverId, [serverId])
    // The last zxid of a side that serves is left out, because every new text would be logged again.
    const waiting = this.#isInTerm
      ? `That server's ends at zxid 0x${formatZxid(other.lastZxid ?? 0)}`
      : `This server's ends at zxid 0x${formatZxid(own.lastZxid ?? 0)}`
    this.#reports.report({
      level: 'error',
      code: 'HISTORY_CONFLICT',
      message: `This server and server ${serverId} have different histories, because servers have lost or rolled back their data. ${waiting}. Both keep their files, and only the side with a quorum serves. Run "quorate status", and choose which history to keep.`,
      fields: { serverId, lastZxid: own.lastZxid, peerLastZxid: other.lastZxid },
    })
  }

  #summary(serverId: number, serverIds: readonly number[]): LedgerSummary {
    const { lastZxid } = this.#rivalById.get(serverId)!
    return { ...summaryOf(serverIds, this.#lineageById.get(serverId)), lastZxid }
  }
}

function summaryOf(serverIds: readonly number[], lineage: Lineage | undefined): LedgerSummary {
  const sinceMs = lineage?.runs.find(({ timeMs }) => timeMs !== 0)?.timeMs
  return { serverIds, lastZxid: lineage?.lastZxid, sinceMs }
}
