/**
 * The engine's files for a replica that continues with the intact part of its ledger.
 *
 * 1. The promised epoch is the highest that any file shows, so that no epoch is used twice.
 * 2. Zab's currentEpoch and the accepted Paxos ballot rank a ledger before its zxid does. After a loss they are at most the epoch of the
 *    last kept transaction, so that every peer with more data wins an election.
 */
import { randomBytes } from 'node:crypto'
import { versionDirectory } from '@quorate/log/disk/data-directories'
import type { Disk } from '@quorate/log/disk/disk'
import { type EpochName, readEpoch } from '@quorate/log/disk/epoch-files'
import { readAcceptedLoss } from '@quorate/log/damage/accepted-loss'
import { type DurableMark, readDurableMark } from '@quorate/log/damage/durable-mark'
import { epochOf, type Zxid } from '@quorate/protocol/txn/zxid'
import { type ConsensusName, consensusNames } from '@quorate/consensus/engine/engine'
import {
  epochLimit,
  formatHardState,
  type HardState,
  hardStateFileName,
  parseHardState,
} from '@quorate/consensus/engine/hard-state'
import { readEngineMarker } from '@quorate/server/storage/data-engine'
import type { Directories } from '@quorate/server/storage/log-marker'
import { ReplicaFiles } from '../commit/replica-files.ts'
import { AcceptLossError } from './accept-loss-error.ts'
import { unlessDamaged } from './prefix-bases.ts'

export interface Replica extends Directories {
  /** 0 is the root group, or the only one. */
  readonly group: number
  /** Undefined on a standalone server. */
  readonly member:
    | {
        readonly serverId: number
        /** Used only if no file names the engine. */
        readonly engine: ConsensusName
        readonly clusterId: string | undefined
        readonly isOnlyMember: boolean
      }
    | undefined
}

export interface KeptLedger {
  readonly lastZxid: Zxid
  readonly highestZxid: Zxid
  readonly mayHaveLost: boolean
}

export type EngineFile = readonly [name: string, text: string]

/** What the engine's files say, as far as they are readable. */
export interface FoundEngine {
  /** Undefined on a standalone server that has never been a member. */
  readonly engine: ConsensusName | undefined
  /** The highest that any file shows. */
  readonly epoch: number
  readonly state: HardState | undefined
  readonly current: number | undefined
  readonly accepted: number | undefined
  /** Undefined if another engine has written it. */
  readonly mark: DurableMark | undefined
}

/** Only reads. */
export function findEngine(disk: Disk, replica: Replica, highestZxid: Zxid): FoundEngine {
  const files = new ReplicaFiles(disk, replica)
  const epochIn = (name: EpochName): number | undefined => {
    const epoch = unlessDamaged(() => readEpoch(disk, files.directory, name)) ?? -1
    return epoch >= 0 && epoch < epochLimit ? epoch : undefined
  }
  const found = readDurableMark(disk, files.directory)
  const state = unlessDamaged(() => parseHardState(files.read(hardStateFileName) ?? ''))
  const current = epochIn('currentEpoch')
  const accepted = epochIn('acceptedEpoch')
  const named = [
    state?.engine,
    unlessDamaged(() => readEngineMarker(disk, replica.dataDir)),
    (current ?? accepted) === undefined ? found?.engine : 'zab',
    replica.member?.engine,
  ]
  const [engine] = named.flatMap((name) => consensusNames.filter((each) => each === name))
  const mark = found?.engine === engine ? found : undefined
  const epoch = Math.max(state?.epoch ?? accepted ?? 0, mark?.epoch ?? 0, epochOf(highestZxid))
  return { engine, epoch, state, current, accepted, mark }
}

/** The epoch for `acceptedLoss.json`. It is above every epoch that the files show, and not below that of an earlier choice. */
export function chosenEpochOf(disk: Disk, replica: Replica, { highestZxid }: KeptLedger): number {
  const { epoch, mark } = findEngine(disk, replica, highestZxid)
  const earlier = readAcceptedLoss(disk, versionDirectory(replica.dataDir))
  return Math.max(epoch + 1, earlier, mark?.chosenEpoch ?? 0)
}

/**
 * The files that must change, in the order in which to write them. Only reads.
 * @throws AcceptLossError ACCEPT_LOSS_ID_UNKNOWN
 */
export function engineChanges(
  disk: Disk,
  replica: Replica,
  kept: KeptLedger,
): readonly EngineFile[] {
  const files = new ReplicaFiles(disk, replica)
  const textOf = (name: string): string => unlessDamaged(() => files.read(name)) ?? ''
  const { engine, epoch, state, current, accepted, mark } = findEngine(
    disk,
    replica,
    kept.highestZxid,
  )
  const hasFiles = files.has(engine === 'zab' ? 'currentEpoch' : hardStateFileName)
  if (engine === undefined || (!hasFiles && mark === undefined && kept.highestZxid === 0)) return []
  const wanted: readonly EngineFile[] =
    engine === 'zab'
      ? zabFiles({ current, accepted, epoch }, mark, kept)
      : [
          [hardStateFileName, formatHardState(hardState(replica, { engine, epoch, state }, kept))],
          ['currentEpoch', `quorate/1 ${engine}\n`],
        ]
  return wanted.filter(([name, text]) => textOf(name).trimEnd() !== text.trimEnd())
}

function zabFiles(
  {
    current = -1,
    accepted = Infinity,
    epoch,
  }: { current: number | undefined; accepted: number | undefined; epoch: number },
  mark: DurableMark | undefined,
  { lastZxid, mayHaveLost }: KeptLedger,
): readonly EngineFile[] {
  const marked = mark?.currentEpoch ?? 0
  const isPlausible = marked <= current && current <= accepted
  const before = isPlausible ? current : Math.max(marked, epochOf(lastZxid))
  return [
    ['acceptedEpoch', String(Math.max(epoch, before))],
    ['currentEpoch', String(mayHaveLost ? Math.min(before, epochOf(lastZxid)) : before)],
  ]
}

function hardState(
  replica: Replica,
  { engine, epoch, state }: Pick<HardState, 'engine' | 'epoch'> & { state: HardState | undefined },
  { lastZxid, mayHaveLost }: KeptLedger,
): HardState {
  const isFounding = state?.standing === 'founding'
  const ballot = state?.acceptedEpoch ?? Infinity
  const isRankKept = state !== undefined && state.standing !== 'joining' && !mayHaveLost
  return {
    engine,
    clusterId: isFounding ? state.clusterId : state?.clusterId || clusterIdOf(replica),
    standing: isFounding ? 'founding' : 'member',
    epoch,
    // A forgotten vote must not be given again.
    votedFor: state?.epoch === epoch ? state.votedFor : (replica.member?.serverId ?? 0),
    acceptedEpoch:
      engine === 'raft' ? 0 : isRankKept ? ballot : Math.min(ballot, epochOf(lastZxid)),
  }
}

function clusterIdOf({ member, group, dataDir }: Replica): string {
  if (member?.clusterId !== undefined) return member.clusterId
  if (member?.isOnlyMember !== false) return randomBytes(8).toString('hex')
  const [folder, value] = group === 0 ? ['', 'ID'] : [`groups/${group}/`, `${group}=ID`]
  throw new AcceptLossError(
    'ACCEPT_LOSS_ID_UNKNOWN',
    `${dataDir} has lost its consensus ID. Pass --consensus-id ${value}, with the clusterId in ${folder}version-2/${hardStateFileName} of another member. If no member has one, pass the same 16 hexadecimal digits on all of them.`,
  )
}
