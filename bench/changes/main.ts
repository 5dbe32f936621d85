/** Measures the change stream beside etcd's watch, and what retaining changes costs. bench/README.md describes the parts. */
import { count, parseOptions, positive, someOf } from '../runner/options.ts'
import { recordParts } from '../runner/record.ts'
import { warmOptions } from '../runner/warm-comparison.ts'
import { catchUp } from './catch-up.ts'
import { changeTables, type PartName } from './changes-report.ts'
import { delivery } from './delivery.ts'
import { overhead } from './overhead.ts'

const parts = { delivery, 'catch-up': catchUp, overhead }
const options = parseOptions({
  only: someOf(Object.keys(parts) as PartName[]),
  ...warmOptions,
  seconds: positive(2),
  size: count(100),
  rate: count(500),
  nodes: count(100_000),
  etcd: 'etcd',
})
await recordParts(options, { folderPrefix: 'changes', tables: changeTables }, (name, reporter) =>
  parts[name](options, reporter),
)
