/**
 * Compares Quorate with Apache ZooKeeper and etcd. bench/README.md describes the method and the options.
 *
 *     npm run bench:peers -- --apache-classpath CLASSPATH --etcd PROGRAM
 */
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { ResultsFile, resultsDirectory } from '../results.ts'
import { compare } from './comparison.ts'
import { etcd, quorate, zooKeeper } from './contenders.ts'
import { failover, largeTree, startUp, throughput } from './measurements.ts'
import { Medians } from './medians.ts'
import { renderPeerTables } from './peer-report.ts'

const { values } = parseArgs({
  options: {
    repetitions: { type: 'string', default: '3' },
    seconds: { type: 'string', default: '3' },
    'warm-up': { type: 'string', default: '15' },
    nodes: { type: 'string', default: '1000000' },
    scratch: { type: 'string', default: tmpdir() },
    output: { type: 'string' },
    java: { type: 'string', default: 'java' },
    'apache-classpath': { type: 'string', default: '/usr/share/java/zookeeper.jar' },
    etcd: { type: 'string', default: 'etcd' },
  },
})

const results = ResultsFile.create(join(resultsDirectory, 'peers'), values.output)
await compare(
  {
    contenders: [
      quorate('Quorate'),
      zooKeeper(values.java, values['apache-classpath']),
      etcd(values.etcd),
    ],
    measures: [throughput, failover, startUp, largeTree],
    repetitions: Number(values.repetitions),
    seconds: Number(values.seconds),
    warmUpSeconds: Number(values['warm-up']),
    nodeCount: Number(values.nodes),
    scratch: values.scratch,
  },
  results,
)
process.stdout.write(`${renderPeerTables(new Medians(results.lines()))}\n`)
process.stderr.write(`Results are in ${results.path}. "npm run generate" updates the docs.\n`)
