/** Prints a snapshot's subtree totals, in the format of Apache ZooKeeper's SnapshotRecursiveSummary or as JSON lines. */
import { printableJson, printableText } from '@quorate/log'
import type { TextOutput } from '../terminal/text-output.ts'
import { NodeStream } from './node-stream.ts'
import type { SummaryRange } from './snapshot-arguments.ts'
import { readSnapshotFile } from './snapshot-file.ts'
import { type SubtreeRow, SubtreeSummary } from './subtree-summary.ts'

/** @throws Error when the file is damaged, because its totals would be wrong, or when it lacks the requested node */
export function summariseSnapshot(
  file: string,
  output: TextOutput,
  options: { readonly range: SummaryRange; readonly wantsJson: boolean },
): void {
  const { range, wantsJson } = options
  const summary = new SubtreeSummary(range)
  const read = (take: (path: string, dataBytes: number) => void): void => {
    readSnapshotFile(file, new NodeStream(({ path, data }) => take(path, data?.length ?? 0)))
  }
  read((path, dataBytes) => summary.add(path, dataBytes))
  summary.sumUp()
  const { rows } = summary
  if (rows.length === 0) throw new Error(`the snapshot has no node "${range.path}"`)
  read((path, dataBytes) => summary.addOwn(path, dataBytes))
  for (const row of rows) {
    output.line(wantsJson ? printableJson({ file, ...row }) : rowText(row))
  }
}

function rowText({ path, level, descendantCount, dataBytes }: SubtreeRow): string {
  const indent = '--'.repeat(level)
  return `${indent} ${printableText(path)}\n${indent}   children: ${descendantCount}\n${indent}   data: ${dataBytes}`
}
