/** Measures partitioned ensembles beside unpartitioned ones. bench/README.md describes the parts. */
import { count, counts, parseOptions, someOf } from '../runner/options.ts'
import { recordParts } from '../runner/record.ts'
import { warmOptions } from '../runner/warm-comparison.ts'
import { balancer } from './balancer.ts'
import { move } from './move.ts'
import { type PartName, partitionTables } from './partition-report.ts'
import { simulation } from './simulation.ts'
import { slowDisk, throughput } from './throughput.ts'

const parts = { throughput, 'slow-disk': slowDisk, move, balancer, simulation }
const options = parseOptions({
  only: someOf(Object.keys(parts) as PartName[]),
  seconds: count(2),
  ...warmOptions,
  nodes: count(100_000),
  groups: counts([1, 4, 16, 64]),
})
const plan = { ...options, simulatedGroupCounts: options.groups }
const recording = { folderPrefix: 'partitions', tables: partitionTables }
await recordParts(options, recording, (name, reporter) => parts[name](plan, reporter))
