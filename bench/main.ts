/**
 * The benchmark runner: `npm run bench -- NAME [options]`. It builds the repository, runs the benchmark in a process of its own with the
 * Node flags that it needs, and regenerates the figures in the docs.
 */
import { type ProgramTable, runNamed, runOrExit, summariesOf } from '../harness/named-programs.ts'

const exposesGc = { nodeFlags: ['--expose-gc'] }

const benchmarks: ProgramTable = {
  peers: { script: 'peers/main.ts', summary: 'Quorate, ZooKeeper and etcd' },
  recovery: { script: 'peers/recovery.ts', summary: 'long cuts and slow elections' },
  writes: { script: 'writes/main.ts', summary: 'writes on slow disks and long links' },
  engines: { script: 'engines/main.ts', summary: 'Zab, Raft, Multi-Paxos and etcd' },
  tls: { script: 'tls/main.ts', summary: 'Quorate and ZooKeeper with TLS' },
  storage: { script: 'storage/main.ts', summary: 'both storage modes' },
  partitions: { script: 'partitions/main.ts', summary: 'partitioned ensembles' },
  changes: { script: 'changes/main.ts', summary: "the change stream and etcd's watch" },
  floods: { script: 'floods/main.ts', summary: 'a quiet client beside a flood' },
  large: { script: 'large/main.ts', summary: 'the loads of large installations' },
  interfaces: { script: 'interfaces/main.ts', summary: 'each feature as users call it' },
  idle: { script: 'idle/main.ts', summary: 'the CPU time of idle servers' },
  builds: { script: 'builds/main.ts', summary: 'this build against another checkout' },
  holder: { script: 'client/holder.ts', summary: 'a distant lock holder against Curator' },
  outage: { script: 'outage/main.ts', summary: 'a service after an outage, against Curator' },
  pending: { script: 'client/pending.ts', summary: 'memory per pending call', ...exposesGc },
  cache: { script: 'client/cache.ts', summary: 'a cache of a million nodes', ...exposesGc },
  testkit: { script: 'in-process/testkit.ts', summary: 'starting the test kit', ...exposesGc },
  junit: { script: 'junit/main.ts', summary: "JUnit tests against Curator's TestingServer" },
  simulator: {
    script: 'in-process/simulator.ts',
    summary: 'the speed of the simulator',
    // The flags of the workers of `quorate simulate --jobs`.
    nodeFlags: [
      '--single-threaded-gc',
      '--min-semi-space-size=64',
      '--max-semi-space-size=64',
      '--initial-old-space-size=256',
    ],
  },
}

const usage = `Usage: npm run bench -- NAME [options]

${summariesOf(benchmarks)}

"npm run bench -- NAME --help" lists the options of a benchmark.
`

const [name = '--help', ...args] = process.argv.slice(2)
const wantsHelp = args.includes('--help') || args.includes('-h')
if (name === '--help' || name === '-h') {
  process.stdout.write(usage)
} else if (!Object.hasOwn(benchmarks, name)) {
  process.stderr.write(`Unknown benchmark "${name}".\n\n${usage}`)
  process.exitCode = 2
} else {
  if (!wantsHelp) runOrExit('npm', ['run', '-s', 'build'])
  await runNamed(benchmarks[name]!, import.meta.dirname, args)
  if (!wantsHelp) runOrExit('npm', ['run', '-s', 'generate'])
}
