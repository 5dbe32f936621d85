/** What `quorate undo` prints. It never shows a value. */
import { counted } from '@quorate/data-tools/reporting'
import type { UndoReport } from '@quorate/data-tools/undo'

const linesPerListMax = 20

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
  ]
}

export function outcomeLines(report: UndoReport, isApplied: boolean): readonly string[] {
  const [created, changed, deleted] = [
    counted(report.create.length, 'node'),
    report.change.length,
    report.delete.length,
  ]
  return [
    ...listed(
      'conflict',
      report.conflicts.map(({ path, reason }) => `${path}: ${reason}`),
    ),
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
