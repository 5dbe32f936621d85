/**
 * The two stored formats of a conversion. Both are JSON, and are replaced atomically. They have `"format": 1`, or 2 if they describe
 * partitioned data.
 *
 *     <dataDir>/version-2/conversion.json   a ConversionRecord: how far the conversion of this server has come
 *     <exchange>/server-<id>.json           a ServerReport: what the other machines must know about a server
 */
import { basename, dirname } from 'node:path'
import { versionDirectory } from '@quorate/log/disk/data-directories'
import type { Disk } from '@quorate/log/disk/disk'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { type ConsensusName, consensusNames } from '@quorate/consensus/engine/engine'
import { membershipInNode } from '@quorate/consensus/quorum/parse-membership'
import { conversionFileName, readSmallFile } from '@quorate/server/storage/data-engine'
import { parseJson } from '@quorate/protocol/platform/json'
import * as v from 'valibot'
import { count } from '@quorate/cluster/json-schemas'
import { ConvertError, type ConvertErrorCode } from './convert-error.ts'

/** Server ids in ascending order. */
export interface Roster {
  readonly voters: readonly number[]
  readonly observers: readonly number[]
}

/** The ledger of one replica. */
export interface LedgerReport {
  /** The consensus engine that wrote it. Null if there is no data. */
  readonly from: ConsensusName | null
  readonly clusterId: string | null
  /** Ledgers are ranked by this epoch, then by `lastZxid`. */
  readonly historyEpoch: number
  /** The highest epoch that the replica has stored anywhere. */
  readonly highestEpoch: number
  readonly lastZxid: Zxid
  /** The timestamp of that transaction; null if only a snapshot has it. */
  readonly lastTimeMs: number | null
  /** False for an empty or rejoining replica, which may have lost writes that it acknowledged. */
  readonly isIntact: boolean
}

/** A server's state when the conversion blocked it from starting. The report never changes afterwards. */
export interface ServerReport extends Roster, LedgerReport {
  readonly format: 1 | 2
  readonly serverId: number
  /** Random, so that each conversion gives another consensus ID. */
  readonly token: string
  readonly to: ConsensusName
  readonly without: readonly number[]
  /** Present if the server's data is partitioned. The other fields then describe the root group. */
  readonly partitions?: PartitionReport | undefined
}

export interface PartitionReport {
  readonly patterns: readonly string[]
  /** As in the root group's ledger; null until its first leader has partitioned the tree. */
  readonly layoutId: number | null
  /** The data groups that have had a leader, according to that ledger. */
  readonly foundedGroups: readonly number[]
  readonly replicas: readonly ReplicaReport[]
}

/** A server's replica of a data group. */
export interface ReplicaReport extends LedgerReport {
  readonly group: number
  readonly layoutId: number
  /** The text of the last membership in its ledger, committed or not. */
  readonly membership: string
}

/** The ledger that all replicas of one group get. */
export interface LedgerDecision {
  readonly sourceId: number
  readonly lastZxid: Zxid
  readonly epoch: number
  readonly clusterId: string
}

/** The outcome of a conversion. It depends only on the reports, so every machine computes the same one. */
export interface Decision extends LedgerDecision {
  readonly partitions?: PartitionDecision | undefined
}

export interface PartitionDecision {
  readonly patterns: readonly string[]
  readonly layoutId: number
  /** Without the groups that have never had a leader or a transaction. Their founders start them again. */
  readonly groups: readonly GroupDecision[]
}

export interface GroupDecision extends LedgerDecision {
  readonly group: number
  /** The text of the membership. Only its members keep or get a replica. */
  readonly membership: string
}

/**
 * - `frozen`: the server cannot start, and its data is unchanged.
 * - `decided`: the conversion can no longer be aborted.
 * - `cleared`: a ledger that differs from the chosen one has been moved aside.
 * - `installed`: the server has the chosen ledger and the new engine's state.
 */
export const phases = ['frozen', 'decided', 'cleared', 'installed'] as const

export interface ConversionRecord {
  readonly format: 1 | 2
  readonly phase: (typeof phases)[number]
  /** The command that resumes the conversion. The server prints it when it refuses to start. */
  readonly command: string
  readonly report: ServerReport
  /** The content of `currentEpoch` before the conversion overwrote it with `converting`; null if there was no such file. */
  readonly currentEpochBefore: string | null
  /** Null while the phase is `frozen`. */
  readonly decision: Decision | null
}

export function recordPath(dataDir: string): string {
  return `${versionDirectory(dataDir)}/${conversionFileName}`
}

/** @throws ConvertError CONVERT_SERVER_UNUSABLE */
export function readRecord(disk: Disk, dataDir: string): ConversionRecord | undefined {
  return readJson(disk, recordPath(dataDir), recordSchema, 'CONVERT_SERVER_UNUSABLE')
}

/** @throws ConvertError CONVERT_EXCHANGE_UNUSABLE */
export function readReport(disk: Disk, path: string): ServerReport | undefined {
  return readJson(disk, path, reportSchema, 'CONVERT_EXCHANGE_UNUSABLE')
}

function readJson<T>(
  disk: Disk,
  path: string,
  schema: v.GenericSchema<T>,
  code: ConvertErrorCode,
): T | undefined {
  const text = readSmallFile(disk, dirname(path), basename(path))
  if (text === undefined) return undefined
  const value = parseJson(text)
  if (v.is(schema, value)) return value
  throw new ConvertError(
    code,
    `${path} is damaged, or was written by a newer version of Quorate. Restore the file, or use that version.`,
  )
}

const serverIds = v.array(count)
const hexId = v.pipe(v.string(), v.regex(/^[0-9a-f]{16}$/))
const formatSchema = v.picklist([1, 2])
const engineSchema = v.picklist(consensusNames)
const membershipText = v.pipe(
  v.string(),
  v.check((text) => membershipInNode(text) !== undefined),
)

const ledgerEntries = {
  from: v.nullable(engineSchema),
  clusterId: v.nullable(hexId),
  historyEpoch: count,
  highestEpoch: count,
  lastZxid: count,
  lastTimeMs: v.nullable(v.pipe(v.number(), v.finite())),
  isIntact: v.boolean(),
}

const reportSchema: v.GenericSchema<ServerReport> = v.object({
  ...ledgerEntries,
  format: formatSchema,
  serverId: count,
  token: hexId,
  to: engineSchema,
  voters: serverIds,
  observers: serverIds,
  without: serverIds,
  partitions: v.exactOptional(
    v.object({
      patterns: v.array(v.string()),
      layoutId: v.nullable(count),
      foundedGroups: v.array(count),
      replicas: v.array(
        v.object({ ...ledgerEntries, group: count, layoutId: count, membership: membershipText }),
      ),
    }),
  ),
})

const decisionEntries = { sourceId: count, lastZxid: count, epoch: count, clusterId: hexId }

const decisionSchema: v.GenericSchema<Decision> = v.object({
  ...decisionEntries,
  partitions: v.exactOptional(
    v.object({
      patterns: v.array(v.string()),
      layoutId: count,
      groups: v.array(v.object({ ...decisionEntries, group: count, membership: membershipText })),
    }),
  ),
})

const recordSchema: v.GenericSchema<ConversionRecord> = v.pipe(
  v.object({
    format: formatSchema,
    phase: v.picklist(phases),
    command: v.string(),
    report: reportSchema,
    currentEpochBefore: v.nullable(v.string()),
    decision: v.nullable(decisionSchema),
  }),
  v.check(({ phase, decision }) => (phase === 'frozen') === (decision === null)),
)
