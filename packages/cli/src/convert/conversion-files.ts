/**
 * The two stored formats of a conversion. Both are JSON with `"format": 1`, and are replaced atomically.
 *
 *     <dataDir>/version-2/conversion.json   a ConversionRecord: how far the conversion of this server has come
 *     <exchange>/server-<id>.json           a ServerReport: what the other machines must know about a server
 */
import { basename, dirname } from 'node:path'
import { type Disk, rethrow, versionDirectory, writeFileAtomically } from '@quorate/log'
import type { Zxid } from '@quorate/protocol'
import {
  type ConsensusName,
  consensusNames,
  conversionFileName,
  readSmallFile,
} from '@quorate/server'
import { ConvertError, type ConvertErrorCode } from './convert-error.ts'

/** Server ids in ascending order. */
export interface Roster {
  readonly voters: readonly number[]
  readonly observers: readonly number[]
}

/** A server's state when the conversion blocked it from starting. The report never changes afterwards. */
export interface ServerReport extends Roster {
  readonly format: 1
  readonly serverId: number
  /** Random, so that each conversion gives another cluster ID. */
  readonly token: string
  /** The consensus engine that wrote the server's data. Null if the server has no data. */
  readonly from: ConsensusName | null
  readonly clusterId: string | null
  readonly to: ConsensusName
  readonly without: readonly number[]
  /** Histories are ranked by this epoch, then by `lastZxid`. */
  readonly historyEpoch: number
  /** The highest epoch that the server has stored anywhere. */
  readonly highestEpoch: number
  readonly lastZxid: Zxid
  /** The timestamp of that transaction; null if only a snapshot has it. */
  readonly lastTimeMs: number | null
  /** False for an empty or rejoining server, which may have lost writes that it acknowledged. */
  readonly isIntact: boolean
}

/** The outcome of a conversion. It depends only on the reports, so every machine computes the same one. */
export interface Decision {
  readonly sourceId: number
  readonly lastZxid: Zxid
  readonly epoch: number
  readonly clusterId: string
}

/**
 * - `frozen`: the server cannot start, and its data is unchanged.
 * - `decided`: the conversion can no longer be aborted.
 * - `cleared`: a history that differs from the chosen one has been moved aside.
 * - `installed`: the server has the chosen history and the new engine's state.
 */
export const phases = ['frozen', 'decided', 'cleared', 'installed'] as const

export interface ConversionRecord {
  readonly format: 1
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
  return readJson(disk, recordPath(dataDir), isRecord, 'CONVERT_SERVER_UNUSABLE')
}

/** @throws ConvertError CONVERT_EXCHANGE_UNUSABLE */
export function readReport(disk: Disk, path: string): ServerReport | undefined {
  return readJson(disk, path, isReport, 'CONVERT_EXCHANGE_UNUSABLE')
}

export function writeJson(disk: Disk, path: string, value: ConversionRecord | ServerReport): void {
  writeFileAtomically(disk, path, Buffer.from(`${JSON.stringify(value, undefined, 2)}\n`), rethrow)
}

function readJson<T>(
  disk: Disk,
  path: string,
  isValid: (value: unknown) => value is T,
  code: ConvertErrorCode,
): T | undefined {
  const text = readSmallFile(disk, dirname(path), basename(path))
  if (text === undefined) return undefined
  const value = parsed(text)
  if (isValid(value)) return value
  throw new ConvertError(
    code,
    `${path} is damaged, or was written by a newer version of Quorate. Restore the file, or use that version.`,
  )
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}

type Check = (value: unknown) => boolean

const isCount: Check = (value) => Number.isSafeInteger(value) && (value as number) >= 0
const isIdList: Check = (value) => Array.isArray(value) && value.every(isCount)
const isText: Check = (value) => typeof value === 'string'
const isId: Check = (value) => typeof value === 'string' && /^[0-9a-f]{16}$/.test(value)
const isEngine: Check = (value) => consensusNames.some((name) => name === value)

function orNull(check: Check): Check {
  return (value) => value === null || check(value)
}

function hasShape<T>(value: unknown, shape: Readonly<Record<keyof T, Check>>): value is T {
  if (typeof value !== 'object' || value === null) return false
  const fields = value as Readonly<Record<string, unknown>>
  return Object.entries<Check>(shape).every(([name, check]) => check(fields[name]))
}

function isReport(value: unknown): value is ServerReport {
  return hasShape<ServerReport>(value, {
    format: (format) => format === 1,
    serverId: isCount,
    token: isId,
    from: orNull(isEngine),
    clusterId: orNull(isId),
    to: isEngine,
    voters: isIdList,
    observers: isIdList,
    without: isIdList,
    historyEpoch: isCount,
    highestEpoch: isCount,
    lastZxid: isCount,
    lastTimeMs: orNull(Number.isFinite),
    isIntact: (flag) => typeof flag === 'boolean',
  })
}

function isDecision(value: unknown): value is Decision {
  const shape = { sourceId: isCount, lastZxid: isCount, epoch: isCount, clusterId: isId }
  return hasShape<Decision>(value, shape)
}

function isRecord(value: unknown): value is ConversionRecord {
  return (
    hasShape<ConversionRecord>(value, {
      format: (format) => format === 1,
      phase: (phase) => phases.some((each) => each === phase),
      command: isText,
      report: isReport,
      currentEpochBefore: orNull(isText),
      decision: orNull(isDecision),
    }) && (value.phase === 'frozen') === (value.decision === null)
  )
}
