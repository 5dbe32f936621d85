import type { Scan } from '@quorate/admin/v1/contract/search'
import { formatPlural } from '../format/format.ts'

/** Says how much of the tree a scan has covered, so that a partial result is not mistaken for a complete one. */
export function ScanNote({
  scan: { visitedCount, deniedCount, stoppedBy },
  unit = 'node',
}: {
  readonly scan: Scan
  readonly unit?: string
}) {
  const visited = formatPlural(visitedCount, unit)
  return (
    <p class="muted">
      {stoppedBy === null
        ? `Searched ${visited}.`
        : `Stopped after ${visited}, so there may be more. Search a smaller subtree.`}
      {deniedCount > 0 && ` Skipped ${formatPlural(deniedCount, 'subtree')} that you may not read.`}
    </p>
  )
}
