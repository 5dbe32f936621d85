/** Measures both storage modes beside Apache ZooKeeper and etcd. bench/README.md describes the parts. */
import { count, counts, parseOptions, someOf } from '../runner/options.ts'
import { recordParts } from '../runner/record.ts'
import { warmOptions } from '../runner/warm-comparison.ts'
import { javaOptions } from '../servers/systems.ts'
import { limit } from './limit.ts'
import { cached } from './rates.ts'
import { restart } from './restart.ts'
import { type PartName, storageTables } from './storage-report.ts'

const parts = { cached, limit, restart }
const options = parseOptions({
  only: someOf(Object.keys(parts) as PartName[]),
  nodes: counts([1_000_000, 10_000_000]),
  cacheMb: count(256),
  limitMb: count(320),
  treeMb: count(0),
  valueBytes: count(4_096),
  keys: count(50_000),
  seconds: count(3),
  ...warmOptions,
  ...javaOptions,
  etcd: 'etcd',
})
const plan = { ...options, treeMb: options.treeMb || 4 * options.limitMb }
await recordParts(options, { folderPrefix: 'storage', tables: storageTables }, (name, reporter) =>
  parts[name](plan, reporter),
)
