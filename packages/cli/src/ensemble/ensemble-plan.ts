/**
 * The members of a local ensemble and their ports. The plan is stored in the ensemble's folder, so that a restart brings back the same
 * ensemble. It is validated when read, because users may edit it.
 */
import { createHash } from 'node:crypto'
import { dirname } from 'node:path'
import type { StorageMode } from '@quorate/config/keys/storage-keys'
import { type ConsensusName, consensusNames } from '@quorate/consensus/engine/engine'
import { EnsembleError } from './ensemble-error.ts'
import { memberTlsLines } from './ensemble-tls.ts'
import { loopback } from './port-choice.ts'

export interface MemberPlan {
  /** The server id (`myid`), starting at 1. */
  readonly id: number
  readonly role: 'participant' | 'observer'
  readonly clientPort: number
  readonly quorumPort: number
  readonly electionPort: number
}

export interface EnsemblePlan {
  readonly members: readonly MemberPlan[]
  /** Absent for Zab, so that its folders stay as earlier versions wrote them. */
  readonly consensus?: Exclude<ConsensusName, 'zab'>
  /** Whether the client ports and the peer ports accept only TLS. */
  readonly tls?: true
  /** Absent for the in-memory mode. */
  readonly storage?: 'rocksdb'
  /** Absent unless the tree is partitioned. */
  readonly partitions?: PartitionPlan
}

/** The values of `quorate.partitions` and `quorate.partitions.groups`. */
export interface PartitionPlan {
  readonly patterns: string
  readonly groups: string
}

export function planOf(
  members: readonly MemberPlan[],
  consensus: ConsensusName,
  tls = false,
  storage: StorageMode = 'memory',
  partitions?: PartitionPlan,
): EnsemblePlan {
  return {
    members,
    ...(consensus !== 'zab' && { consensus }),
    ...(tls && { tls }),
    ...(storage !== 'memory' && { storage }),
    ...(partitions && { partitions }),
  }
}

export function connectString({ members }: EnsemblePlan): string {
  return members.map(({ clientPort }) => `${loopback}:${clientPort}`).join(',')
}

export function voterCount({ members }: EnsemblePlan): number {
  return members.filter(({ role }) => role === 'participant').length
}

/** The text of a member's zoo.cfg. A single server gets no `server.N` line, because it would run standalone anyway. */
export function zooCfg(
  plan: EnsemblePlan,
  member: MemberPlan,
  dataDirectory: string,
  sessionSecretFile?: string,
): string {
  const portKey = plan.tls ? 'secureClientPort' : 'clientPort'
  const folder = dirname(dirname(dataDirectory))
  const lines = [
    'tickTime=2000',
    `dataDir=${writtenDirectory(dataDirectory)}`,
    `${portKey}=${member.clientPort}`,
    `${portKey}Address=${loopback}`,
    ...(plan.members.length === 1 ? [] : ensembleLines(plan)),
    ...(plan.consensus === undefined ? [] : [`quorate.consensus=${plan.consensus}`]),
    ...storageLines(plan),
    ...(sessionSecretFile === undefined
      ? []
      : [`quorate.sessionSecretFile=${escaped(sessionSecretFile)}`]),
    ...(plan.tls ? memberTlsLines(folder, member.id, plan.members.length > 1) : []),
  ]
  const text = lines.map((line) => `${line}\n`).join('')
  return signature(text) + text
}

/** The lines that say how the tree is stored and partitioned. */
export function storageLines({ storage, partitions }: EnsemblePlan): readonly string[] {
  const lines = storage === undefined ? [] : [`quorate.storage=${storage}`]
  if (partitions === undefined) return lines
  return [
    ...lines,
    `quorate.partitions=${escaped(partitions.patterns)}`,
    `quorate.partitions.groups=${escaped(partitions.groups)}`,
  ]
}

/** A backslash starts an escape in zoo.cfg. Outside Windows the path stays as it is, because existing data is where that text leads. */
export function writtenDirectory(path: string): string {
  return process.platform === 'win32' ? path.replaceAll('\\', '\\\\') : path
}

/** A properties file holds only printable ASCII unchanged. */
function escaped(value: string): string {
  return value.replaceAll(
    /[^ -[\]-~]/g,
    (char) => `\\u${char.codePointAt(0)!.toString(16).padStart(4, '0')}`,
  )
}

/** Whether the text is unedited output of `zooCfg`, for any plan. */
export function isUnchangedZooCfg(text: string): boolean {
  const end = text.indexOf('\n') + 1
  return text.slice(0, end) === signature(text.slice(end))
}

/** Edits a zoo.cfg on behalf of `quorate ensemble`: a file that was unchanged still counts as unchanged. */
export function editOwnZooCfg(text: string, edit: (text: string) => string): string {
  if (!isUnchangedZooCfg(text)) return edit(text)
  const edited = edit(text.slice(text.indexOf('\n') + 1))
  return signature(edited) + edited
}

/** The wording is part of the stored format: existing files are recognized by this exact line. */
function signature(text: string): string {
  const digest = createHash('sha256').update(text).digest('hex').slice(0, 16)
  return `# Written by "quorate ensemble" (${digest}), which leaves it alone once it was changed.\n`
}

function ensembleLines({ members, tls }: EnsemblePlan): readonly string[] {
  return [
    'initLimit=10',
    'syncLimit=5',
    ...members.map((member) => serverLine(member, tls === true)),
  ]
}

/** The client address lets the other members ask this one for its role and zxid. */
function serverLine(member: MemberPlan, tls: boolean): string {
  const { id, role, quorumPort, electionPort, clientPort } = member
  const client = `${tls ? ';;' : ';'}${loopback}:${clientPort}`
  return `server.${id}=${loopback}:${quorumPort}:${electionPort}:${role}${client}`
}

/** @throws EnsembleError ENSEMBLE_FOLDER_UNUSABLE when the value is not a valid plan */
export function checkedPlan(value: unknown, origin: string): EnsemblePlan {
  const members = isRecord(value) ? value['members'] : undefined
  if (!Array.isArray(members) || members.length === 0 || !members.every(isMember)) {
    throw new EnsembleError(
      'ENSEMBLE_FOLDER_UNUSABLE',
      `${origin} is invalid: expected "members", each with an id, a role and three ports. Restore the file, or choose another directory with --data-dir.`,
    )
  }
  const record = value as Readonly<Record<string, unknown>>
  const stored = record['consensus'] ?? 'zab'
  const consensus = consensusNames.find((name) => name === stored)
  const storage = record['storage'] === 'rocksdb' ? 'rocksdb' : 'memory'
  const partitions = isPartitionPlan(record['partitions']) ? record['partitions'] : undefined
  if (consensus !== undefined)
    return planOf(members, consensus, Boolean(record['tls']), storage, partitions)
  throw new EnsembleError(
    'ENSEMBLE_FOLDER_UNUSABLE',
    `${origin} names the unknown consensus engine ${JSON.stringify(stored)}. Restore the file, or use the version of Quorate that wrote it.`,
  )
}

function isMember(value: unknown): value is MemberPlan {
  if (!isRecord(value)) return false
  const { id, role, clientPort, quorumPort, electionPort } = value
  const isRole = role === 'participant' || role === 'observer'
  return isRole && isWithin(id, 255) && [clientPort, quorumPort, electionPort].every(isPort)
}

function isPartitionPlan(value: unknown): value is PartitionPlan {
  return (
    isRecord(value) && typeof value['patterns'] === 'string' && typeof value['groups'] === 'string'
  )
}

function isPort(value: unknown): boolean {
  return isWithin(value, 65_535)
}

function isWithin(value: unknown, max: number): boolean {
  return Number.isInteger(value) && (value as number) >= 1 && (value as number) <= max
}

function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null
}
