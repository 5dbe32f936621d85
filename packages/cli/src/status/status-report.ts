/** The output of `quorate status`. */
import type { Autopilot } from '@quorate/admin/v1/contract/autopilot'
import { printableJson, printableText } from '@quorate/log/tools/printable-text'
import { formatHostPort } from '@quorate/protocol/peer/host-port'
import { formatZxid } from '@quorate/protocol/txn/zxid'
import { listRisks, type OpenRisk } from '@quorate/server/monitoring/open-risks'
import { ledgerReportOf } from '@quorate/server/monitoring/two-ledgers'
import type { UndoReach } from '@quorate/server/monitoring/undo-reach'
import { formatAge } from '@quorate/protocol/platform/message-parts'
import type { AssessedMember, Assessment } from './assessment.ts'
import { autopilotLines } from './autopilot-lines.ts'
import { backupLines, backupNotes, backupsOf } from './backup-lines.ts'
import { alignedLines, type Cell } from './columns.ts'
import { conflictsOf } from './ledger-notes.ts'

const headings = ['ID', 'ADDRESS', 'ROLE', 'ENGINE', 'VERSION', 'ZXID', 'LAG', 'HEALTH']

export interface Status extends Assessment {
  readonly autopilot?: Autopilot | undefined
  readonly undoFromMs?: UndoReach
}

export function statusJson({
  health,
  failureTolerance,
  members,
  notes,
  autopilot,
  undoFromMs,
}: Status): string {
  return printableJson({
    health,
    failureTolerance: autopilot?.failureTolerance ?? failureTolerance ?? null,
    members: members.map(fieldsOf),
    notes: [...notes, ...backupNotes(backupsOf(members))],
    historyConflicts: conflictsOf(members).map(({ group, own, other }) => ({
      group,
      own: ledgerReportOf(own),
      other: ledgerReportOf(other),
    })),
    autopilot: autopilot ?? null,
    backups: backupsOf(members) ?? null,
    openRisks: risksOf(members),
    undoFromMs,
  })
}

export function statusLines(status: Status): readonly string[] {
  return [
    ...alignedLines([headings, ...status.members.map(cellsOf)]),
    '',
    ...(status.autopilot === undefined ? [] : autopilotLines(status.autopilot)),
    ...backupLines(backupsOf(status.members)),
    ...undoLines(status),
    ...(risksOf(status.members) ?? []).map((it) => `Open risk: ${printableText(it.message)}`),
    ...toleranceLines(status),
    verdictOf(status),
    ...status.notes.map((note) => printableText(note)),
    ...backupNotes(backupsOf(status.members)),
  ]
}

function undoLines({ undoFromMs }: Status): readonly string[] {
  if (undoFromMs === undefined) return []
  if (undoFromMs === null)
    return ['Undo: needs a backup, because the history is off (quorate.history.maxSizeMb=0).']
  const age = formatAge(Date.now() - undoFromMs)
  return [`Undo: reaches back ${age}, to ${new Date(undoFromMs).toISOString()}.`]
}

/** Undefined unless a member reports that it enforces grants. */
function risksOf(members: readonly AssessedMember[]): readonly OpenRisk[] | undefined {
  const reports = members.map(({ id, address, serving }) => ({
    id,
    address: address && formatHostPort(address),
    risks: serving?.openRisks,
  }))
  return reports.some(({ risks }) => risks !== undefined) ? listRisks(reports) : undefined
}

/** Every field is present, and null if it is not known. */
function fieldsOf({ id, isVoter, address, serving, lag, health, problem }: AssessedMember) {
  return {
    id: id ?? null,
    address: address === undefined ? null : formatHostPort(address),
    voter: isVoter ?? null,
    role: serving?.role ?? null,
    engine: serving?.engine ?? null,
    version: serving?.version ?? null,
    zxid: serving === undefined ? null : `0x${formatZxid(serving.zxid)}`,
    lag: lag ?? null,
    health,
    problem: problem ?? null,
  }
}

function cellsOf(member: AssessedMember): readonly Cell[] {
  const { id, address, role, engine, version, zxid, lag, health, problem } = fieldsOf(member)
  const product = version?.replace(/^.*-quorate-/, 'quorate-').replace(/-+[\da-f]{40}$/, '')
  const state = problem === null ? health : `${health} (${problem})`
  return [id, address, role, engine, product, zxid, lag, state]
}

/** The failure tolerance. It is omitted if the autopilot section lists members, because that section then shows it. */
function toleranceLines({ failureTolerance, autopilot }: Status): readonly string[] {
  const isShown = failureTolerance !== undefined && (autopilot?.members.length ?? 0) === 0
  return isShown ? [`Failure tolerance: ${failureTolerance}.`] : []
}

function verdictOf({ health, members, isAtRisk = false }: Assessment): string {
  const okCount = members.filter((member) => member.health === 'ok').length
  const share = `${okCount} of ${members.length} ${members.length === 1 ? 'server is' : 'servers are'} ok.`
  if (health === 'healthy') return `${isAtRisk ? 'At risk' : 'Healthy'}: ${share}`
  if (health === 'degraded') return `Degraded: ${share}`
  if (health === 'no-quorum') return 'No quorum: none of the servers that answered accepts writes.'
  return 'Unreachable: no server answered.'
}
