import type { TreeUsageQuery } from '@quorate/admin/v1/contract/tree-usage'
import { formatBytes, formatCount } from '../../format/format.ts'

export interface Measure {
  readonly value: TreeUsageQuery['sort']
  readonly label: string
  readonly format: (amount: number) => string
}

export const measures: readonly Measure[] = [
  { value: 'nodes', label: 'Nodes', format: formatCount },
  { value: 'bytes', label: 'Bytes', format: formatBytes },
  { value: 'ephemerals', label: 'Ephemerals', format: formatCount },
  { value: 'watches', label: 'Watches', format: formatCount },
  { value: 'stale', label: 'Stale', format: formatCount },
]
