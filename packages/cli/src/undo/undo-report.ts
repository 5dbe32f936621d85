/** What `quorate undo` prints. It never shows a value. */
import { counted, formatTime } from '@quorate/protocol/platform/message-parts'
import type { Deletion, UndoReport } from '@quorate/data-tools/undo/undo-report'
import type { UndoArguments } from './undo-arguments.ts'
import { undoCommandOf } from './undo-words.ts'

const linesPerListMax = 20

export function deletionLines(
  { deletion, otherDeletions }: UndoReport,
  { root, deleted, from, sharedWords }: UndoArguments,
): readonly string[] {
  if (deletion === undefined) return []
  const words = [...(from === undefined ? [] : ['--from', from]), ...sharedWords]
  const command = (it: Deletion): string =>
    undoCommandOf(deleted ? root : it.top!, it.target, words)
  return [
    `${deleted ? 'Found' : 'That point lies inside'} a delete of ${extentOf(deletion)}.`,
    ...deletion.clients.map(
      ({ session, address, identities }) =>
        `Deleted by session ${session}${address ? ` from ${address}` : ''}${identities.length > 0 ? ` as ${identities.join(', ')}` : ''}.`,
    ),
    `${deleted ? 'To select exactly this delete' : 'To undo all of it'}: ${command(deletion)}`,
    ...(deleted ? otherDeletions : []).map(
      (it) => `Another delete, of ${extentOf(it)}: ${command(it)}`,
    ),
  ]
}

function extentOf({ nodeCount, valueBytes, startMs, endMs }: Deletion): string {
  return `${counted(nodeCount, 'node')} (${counted(valueBytes, 'byte')}) from ${formatTime(startMs)} to ${formatTime(endMs)}`
}

export function planLines(report: UndoReport): readonly string[] {
  return [
    ...listed('create', report.create),
    ...listed(
      'change',
      report.change.map(({ path, fields }) => `${path} (${fields.join(', ')})`),
    ),
    ...listed('delete', report.delete),
    ...listed(
      'keep',
      report.keep.map((path) => `${path} (it holds ephemeral or new nodes)`),
    ),
    ...listed(
      'ephemeral',
      report.ephemerals.map(({ path, owner }) => `${path} (session ${owner} must register again)`),
    ),
  ]
}

export function outcomeLines(report: UndoReport, isApplied: boolean): readonly string[] {
  const created = counted(report.create.length, 'node')
  const changed = report.change.length
  const deleted = report.delete.length
  return [
    ...listed(
      'conflict',
      report.conflicts.map(({ path, reason }) => `${path}: ${reason}`),
    ),
    ...listed('lost', report.lost),
    isApplied
      ? `Created ${created}, changed ${changed} and deleted ${deleted}.`
      : `Would create ${created}, change ${changed} and delete ${deleted}. To do so, add --yes.`,
  ]
}

function listed(verb: string, texts: readonly string[]): readonly string[] {
  const lines = texts.slice(0, linesPerListMax).map((text) => `${verb} ${text}`)
  const rest = texts.length - lines.length
  return rest === 0 ? lines : [...lines, `... and ${rest} more, which --json lists`]
}
