/** What a conversion must know about one replica of a stopped server. Nothing is written. */
import type { Disk } from '@quorate/log/disk/disk'
import { counterOf, epochOf } from '@quorate/protocol/txn/zxid'
import type { Membership } from '@quorate/consensus/quorum/membership'
import { membershipInNode } from '@quorate/consensus/quorum/parse-membership'
import { readStoredEngine } from '@quorate/server/storage/data-engine'
import type { Directories } from '@quorate/server/storage/log-marker'
import { examineStopped } from '@quorate/server/storage/stopped-verdict'
import { epochsOf, surveyTransactions } from '../history/ledger-survey.ts'
import type { MembershipTrace } from '../history/membership-trace.ts'
import type { Memberships } from '../servers/stored-config.ts'
import type { LedgerReport } from './conversion-files.ts'

export interface ReplicaSurvey {
  readonly report: LedgerReport
  /** The last reconfiguration in the ledger, if it is newer than the committed configuration. */
  readonly logged: Membership | undefined
  /** Findings about the files that the operator should see. */
  readonly notices: readonly string[]
}

/** Whether a reconfiguration has proposed the membership, and `committed` does not include it yet. */
export function isPending({ version }: Membership, committed: Membership): boolean {
  return version > committed.version && counterOf(version) !== 0
}

/** Reads the whole ledger. @throws Error if a server would not start from it */
export function surveyReplica(
  disk: Disk,
  places: Directories,
  { committed, lastSeen }: Memberships,
  trace?: MembershipTrace,
): ReplicaSurvey {
  const ledger = surveyTransactions(disk, places, trace)
  if (ledger.problem !== undefined) throw new Error(ledger.problem)
  const { lastZxid } = ledger
  const found = readStoredEngine(disk, places)
  examineStopped(disk, places)
  const { engine, hardState } = found
  const epochs = epochsOf(disk, places, found, lastZxid)
  const logged = membershipInNode(ledger.membershipText)
  return {
    report: {
      from: engine ?? null,
      clusterId: hardState?.standing === 'member' ? hardState.clusterId : null,
      // A server that was catching up has transactions of a later epoch than it has stored, and all committed ones before them.
      historyEpoch: Math.max(epochs.currentEpoch, epochOf(lastZxid)),
      highestEpoch: Math.max(epochs.acceptedEpoch, epochOf(lastSeen.version)),
      lastZxid,
      lastTimeMs: ledger.lastTimeMs ?? null,
      isIntact: engine !== undefined && hardState?.standing !== 'joining',
    },
    logged: logged && isPending(logged, committed) ? logged : undefined,
    notices: lastZxid === 0 ? [] : ledger.notices,
  }
}
