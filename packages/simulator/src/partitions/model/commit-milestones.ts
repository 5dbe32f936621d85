/** Names what a commit achieves, for the event log and the summary of runs. */
import type { UnitRecord } from '@quorate/partition/model/records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { formatSessionId } from '@quorate/protocol/txn/zxid'
import type { CombinedChronicle, Commit } from './combined-chronicle.ts'

/** Call this before the history applies the commit. */
export function milestonesOf(chronicle: CombinedChronicle, { control }: Commit): readonly string[] {
  if (control === undefined) return []
  const milestones = control.units.map(([unit, record]) =>
    moveMilestone(chronicle.unitRecords.get(unit), record),
  )
  for (const [session, record] of control.sessions)
    if (record?.closingAt !== undefined && !chronicle.closingSessions.has(session))
      milestones.push('stepwise closes')
  for (const [id, record] of control.groups) {
    const before = chronicle.groupRecords.get(id)
    if (record === undefined) milestones.push('groups removed')
    else if (before === undefined) milestones.push('groups added')
    else if (record.hosts.length > before.hosts.length) milestones.push('replicas added')
  }
  return milestones.filter((milestone) => milestone !== undefined)
}

function moveMilestone(
  before: UnitRecord | undefined,
  after: UnitRecord | undefined,
): string | undefined {
  const move = after?.move
  if (move === undefined || move.phase === before?.move?.phase) return undefined
  if (move.phase === 'copying') return undefined
  if (move.phase === 'aborted') return 'aborted moves'
  return move.to === 0 ? 'moves to the root' : 'moves'
}

/** A commit in the event log. It becomes text only if the log is read. */
export class CommitText {
  readonly mark = ''
  readonly #commit: Commit

  constructor(commit: Commit) {
    this.#commit = commit
  }

  toString(): string {
    const { header, writes, control } = this.#commit
    const parts = writes.map(({ type, path }) => `op ${type} ${path}`)
    if (header.type !== OpCode.partition)
      parts.push(`(type ${header.type}, ${formatSessionId(header.clientId)} xid ${header.cxid})`)
    if (control === undefined) return parts.join(' ')
    const sessions = control.sessions.map(([id, record]) => [formatSessionId(id), record] as const)
    const entriesByKind = { group: control.groups, unit: control.units, copy: control.copies }
    for (const [kind, entries] of Object.entries({ ...entriesByKind, session: sessions }))
      for (const [key, record] of entries)
        parts.push(`${kind} ${key} = ${record === undefined ? 'none' : JSON.stringify(record)}`)
    return parts.join(' ') || 'other control records'
  }
}
