/**
 * Compares Quorate's consensus engines with each other and with etcd, and rewrites docs/engine-comparison.md.
 *
 *     npm run bench:engines -- --etcd PROGRAM
 */
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { compare } from '../peers/comparison.ts'
import { etcd, quorate } from '../peers/contenders.ts'
import { Medians } from '../peers/medians.ts'
import { ResultsFile, resultsDirectory } from '../results.ts'
import { renderEngineTables } from './engine-report.ts'
import { recovery, speed } from './measurements.ts'

const { values } = parseArgs({
  options: {
    repetitions: { type: 'string', default: '3' },
    seconds: { type: 'string', default: '3' },
    'warm-up': { type: 'string', default: '4' },
    nodes: { type: 'string', default: '100000' },
    only: { type: 'string', default: 'Zab,Raft,Paxos,etcd' },
    scratch: { type: 'string', default: tmpdir() },
    output: { type: 'string' },
    etcd: { type: 'string', default: 'etcd' },
  },
})

const engines = ['Zab', 'Raft', 'Paxos'].map((name) => ({
  ...quorate(name, [`quorate.consensus=${name.toLowerCase()}`]),
  version: () => Promise.resolve(''),
}))
const chosen = values.only.toLowerCase().split(',')
const results = ResultsFile.create(join(resultsDirectory, 'engines'), values.output)
await compare(
  {
    contenders: [...engines, etcd(values.etcd)].filter(({ name }) =>
      chosen.includes(name.toLowerCase()),
    ),
    measures: [speed, recovery],
    repetitions: Number(values.repetitions),
    seconds: Number(values.seconds),
    warmUpSeconds: Number(values['warm-up']),
    nodeCount: Number(values.nodes),
    scratch: values.scratch,
  },
  results,
)
process.stdout.write(`${renderEngineTables(new Medians(results.lines()))}\n`)
