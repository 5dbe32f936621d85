/** Measures partitioned ensembles beside unpartitioned ones. bench/README.md describes the parts. */
import { count, parseOptions, someOf } from '../runner/options.ts'
import { recordParts } from '../runner/record.ts'
import { warmOptions } from '../runner/warm-comparison.ts'
import { move } from './move.ts'
import { type PartName, partitionTables } from './partition-report.ts'
import { slowDisk, throughput } from './throughput.ts'

const parts = { throughput, 'slow-disk': slowDisk, move }
const options = parseOptions({
  only: someOf(Object.keys(parts) as PartName[]),
  seconds: count(2),
  ...warmOptions,
  nodes: count(100_000),
})
const recording = { folderPrefix: 'partitions', tables: partitionTables }
await recordParts(options, recording, (name, reporter) => parts[name](options, reporter))
