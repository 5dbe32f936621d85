/** Compares the CPU time of servers that have served a load and are now idle. bench/README.md describes the method. */
import { resolve } from 'node:path'
import { setTimeout as elapsed } from 'node:timers/promises'
import { consensusLine } from '../../harness/consensus.ts'
import { zkbench } from '../load/zkbench.ts'
import { count, parseOptions, positive, zeroOrMore } from '../runner/options.ts'
import { watchCpus } from '../runner/process-usage.ts'
import { record, type Reporter } from '../runner/record.ts'
import { type Cluster, withClusters } from '../servers/cluster.ts'
import { javaOptions, quorate, type System, zooKeeper } from '../servers/systems.ts'
import { renderIdleTable } from './idle-report.ts'

const options = parseOptions({
  other: '',
  settings: '',
  load: zeroOrMore(30),
  // Both runtimes collect the garbage of the load, and Quorate checks the files that it has written.
  warmUp: zeroOrMore(300),
  repetitions: count(3),
  // Quorate's slowest periodic work runs once in this time.
  seconds: positive(60),
  ...javaOptions,
})

/** The harness turns off the admin server, which is on by default. */
const admin = ['admin.enableServer=true', 'admin.serverAddress=127.0.0.1', 'admin.serverPort=0']
const engines = { Zab: 'zab', Raft: 'raft', 'Multi-Paxos': 'paxos' } as const

/** The rows of the table in which each system appears. */
const casesBySystem = new Map<System, readonly string[]>()

function inCases(system: System, ...cases: readonly string[]): System {
  casesBySystem.set(system, cases)
  return system
}

function builds(name: string, ...lines: readonly string[]): System[] {
  const settings = [...admin, ...lines, ...options.settings.split(',').filter(Boolean)]
  const systems = [quorate('Quorate', { settings })]
  if (options.other !== '')
    systems.push(quorate('Other build', { settings, checkout: resolve(options.other) }))
  return systems.map((system) => inCases(system, name))
}

async function measure(clusters: readonly Cluster[], reporter: Reporter): Promise<void> {
  for (const cluster of clusters) {
    for (const member of cluster.members) await member.start()
    await cluster.awaitServing()
  }
  const versions = await Promise.all(clusters.map((cluster) => cluster.version()))
  for (const cluster of options.load > 0 ? clusters : [])
    await zkbench(cluster, 'load', { conns: 50, reads: 90, size: 1_024, secs: options.load })
  await elapsed(1_000 * options.warmUp)
  for (let repetition = 1; repetition <= options.repetitions; repetition++) {
    const meters = clusters.map(({ members }) => watchCpus(members.map(({ pid }) => pid)))
    await elapsed(1_000 * options.seconds)
    for (const [i, { system, members }] of clusters.entries()) {
      const figures = { version: versions[i]!, cpuPercent: (100 * meters[i]!()) / members.length }
      for (const name of casesBySystem.get(system)!)
        reporter(system.name, repetition)(name, figures)
    }
  }
}

const replicated = [
  ...Object.entries(engines).flatMap(([name, engine]) => builds(name, consensusLine(engine))),
  inCases(zooKeeper(options), ...Object.keys(engines)),
]
const standalone = [...builds('Standalone'), inCases(zooKeeper(options), 'Standalone')]
await record(
  { ...options, save: options.other === '' && options.settings === '' },
  { folder: 'idle', render: renderIdleTable },
  (reporter) =>
    withClusters(options, replicated, 3, (ensembles) =>
      withClusters(options, standalone, 1, (servers) =>
        measure([...ensembles, ...servers], reporter),
      ),
    ),
)
