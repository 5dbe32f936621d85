/**
 * Collects what a server knows about the origin of its ledger: from the transactions that it logs, from its files, and from its leaders
 * (ADR 95).
 *
 * 1. Every run belongs to the ledger that the server has now. One that is unknown is only less evidence.
 * 2. Only committed runs are stored, because Apache ZooKeeper may truncate the others and leave the mark unchanged.
 */
import type { Proposal } from '@quorate/consensus/engine/terms'
import { readAcceptedLoss } from '@quorate/log/damage/accepted-loss'
import type { DurableMark } from '@quorate/log/damage/durable-mark'
import { loggedRuns } from '@quorate/log/txn-log/logged-runs'
import { versionDirectory } from '@quorate/log/disk/data-directories'
import { counterOf, epochOf, type Zxid } from '@quorate/protocol/txn/zxid'
import {
  type LedgerRun,
  type Lineage,
  oldestRunCount,
  runCountMax,
} from '@quorate/protocol/peer/lineage'
import { txnTimeMs } from '@quorate/protocol/txn/txn-records'
import { rootNode } from '@quorate/tree/store/node-store'
import type { Tree } from '@quorate/tree/tree'
import type { DiskLedgerOptions } from '../disk-ledger-options.ts'

/** The root, `/zookeeper`, and its children `quota` and `config`. */
const systemNodeCount = 4

export interface LoadedLedger {
  readonly tree: Tree
  /** The end of the log. */
  readonly recent: readonly Proposal[]
  /** Whether the server has never accepted a leader's epoch. */
  readonly isFromStandalone: boolean
}

export class LineageTracker {
  /** Whether a Zab member has loaded the ledger of a standalone server in which clients have only opened and closed sessions. */
  isUnused = false
  readonly #options: DiskLedgerOptions
  #runs: readonly LedgerRun[] = []
  #chosenEpoch = 0
  /** What the loaded files show to be committed, if the mark does not. */
  #inferred = { zxid: 0, hasCommits: false }
  /** The transaction after this one begins a run although it begins no epoch, because a standalone server has started. */
  #startedAtZxid: Zxid = -1
  /** This transaction gives the last run its time, because the run's first has none. */
  #timedZxid: Zxid = -1

  constructor(options: DiskLedgerOptions) {
    this.#options = options
  }

  /** @param committedZxid that of the mark */
  lineage(lastZxid: Zxid, committedZxid: Zxid): Lineage {
    const committed = Math.max(committedZxid, this.#inferred.zxid)
    return {
      // A damaged ledger has no log, but its mark still knows what it had.
      lastZxid: Math.max(lastZxid, committed),
      committedZxid: committed,
      hasCommits: committed > 0 || this.#inferred.hasCommits,
      chosenEpoch: this.#chosenEpoch,
      runs: this.#runs,
    }
  }

  /** The part of the mark that this class keeps. */
  stored(committedZxid: Zxid): Pick<DurableMark, 'runs' | 'chosenEpoch'> {
    const runs = this.#runs.filter(({ firstZxid }) => firstZxid <= committedZxid)
    return {
      chosenEpoch: this.#chosenEpoch,
      runs: runs.map(({ firstZxid, previousZxid, timeMs }) => [firstZxid, previousZxid, timeMs]),
    }
  }

  /** Continues from the files that are found at startup. */
  start(mark: DurableMark | undefined): void {
    const { disk, dataDirectory } = this.#options
    const accepted = readAcceptedLoss(disk, versionDirectory(dataDirectory))
    this.#chosenEpoch = Math.max(accepted, mark?.chosenEpoch ?? 0)
    this.#runs = (mark?.runs ?? []).map(([firstZxid, previousZxid, timeMs]) => ({
      firstZxid,
      previousZxid,
      timeMs,
    }))
  }

  /** The ledger has been loaded at startup. */
  recovered({ tree, recent, isFromStandalone }: LoadedLedger): void {
    const { disk, logDirectory, consensus, commitsSessions } = this.#options
    const { lastZxid } = tree
    if (this.#runs.length === 0)
      this.#add(loggedRuns(disk, versionDirectory(logDirectory)), lastZxid)
    for (const [at, proposal] of recent.entries())
      this.appended(proposal, recent[at - 1]?.zxid ?? -1)
    this.#inferred = {
      zxid: isFromStandalone && epochOf(lastZxid) === 0 ? lastZxid : 0,
      // A client sends no write until its session is committed.
      hasCommits: commitsSessions === true && tree.znodes.count > systemNodeCount,
    }
    this.isUnused = consensus === 'zab' && this.#inferred.zxid > 0 && hasNeverChanged(tree)
    if (consensus === undefined) this.#startedAtZxid = lastZxid
  }

  /** @param previousZxid −1 if it is unknown */
  appended({ zxid, bytes }: Proposal, previousZxid: Zxid): void {
    if (zxid === this.#timedZxid)
      return this.#add([{ firstZxid: zxid - 1, previousZxid: -1, timeMs: txnTimeMs(bytes) }], zxid)
    if (counterOf(zxid) !== 1 && zxid !== this.#startedAtZxid + 1) return
    const timeMs = txnTimeMs(bytes)
    this.#timedZxid = timeMs === 0 ? zxid + 1 : -1
    this.#add([{ firstZxid: zxid, previousZxid, timeMs }], zxid)
  }

  /** The log, which ends at `lastZxid`, is a prefix of the ledger that this lineage describes. */
  learn({ runs, chosenEpoch }: Lineage, lastZxid: Zxid): void {
    this.#chosenEpoch = Math.max(this.#chosenEpoch, chosenEpoch)
    this.#add(runs, lastZxid)
  }

  truncated(zxid: Zxid): void {
    this.#runs = this.#runs.filter(({ firstZxid }) => firstZxid <= zxid)
    this.#timedZxid = -1
    if (zxid < this.#inferred.zxid || zxid === 0) this.#inferred = { zxid: 0, hasCommits: false }
  }

  /** A snapshot has replaced the ledger. */
  replaced(): void {
    this.truncated(0)
  }

  #add(added: readonly LedgerRun[], lastZxid: Zxid): void {
    const runByZxid = new Map(this.#runs.map((run) => [run.firstZxid, run]))
    for (const { firstZxid, previousZxid, timeMs } of added) {
      if (firstZxid > lastZxid) continue
      const known = runByZxid.get(firstZxid)
      runByZxid.set(firstZxid, {
        firstZxid,
        previousZxid: Math.max(previousZxid, known?.previousZxid ?? -1),
        timeMs: known?.timeMs || timeMs,
      })
    }
    const runs = [...runByZxid.values()].toSorted((a, b) => a.firstZxid - b.firstZxid)
    this.#runs = runs.toSpliced(oldestRunCount, Math.max(0, runs.length - runCountMax))
  }
}

function hasNeverChanged({ znodes, timeoutMsBySession }: Tree): boolean {
  if (znodes.count !== systemNodeCount || timeoutMsBySession.size > 0) return false
  return (
    znodes.pzxid(rootNode) === 0 && znodes.mzxid(rootNode) === 0 && znodes.aversion(rootNode) === 0
  )
}
