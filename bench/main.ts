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
  admin: { script: 'admin/main.ts', summary: 'the cost of the admin server' },
  scaling: { script: 'scaling/main.ts', summary: 'from 3 to 7 servers and back' },
  storage: { script: 'storage/main.ts', summary: 'both storage modes' },
  partitions: { script: 'partitions/main.ts', summary: 'partitioned ensembles' },
  changes: { script: 'changes/main.ts', summary: "the change stream and etcd's watch" },
  floods: { script: 'floods/main.ts', summary: 'a quiet client beside a flood' },
  large: { script: 'large/main.ts', summary: 'the loads of large installations' },
  access: { script: 'access/main.ts', summary: 'the cost of grants, logins and revocations' },
  busy: { script: 'busy/main.ts', summary: 'write load on an overloaded machine' },
  idle: { script: 'idle/main.ts', summary: 'the CPU time of idle servers' },
  builds: { script: 'builds/main.ts', summary: 'this build against another checkout' },
  standalone: { script: 'apache/standalone.ts', summary: 'one server against ZooKeeper' },
  ensembles: { script: 'apache/ensembles.ts', summary: 'three servers against ZooKeeper' },
  clients: { script: 'client/clients.ts', summary: 'the client against other Node clients' },
  holder: { script: 'client/holder.ts', summary: 'a distant lock holder against Curator' },
  pending: { script: 'client/pending.ts', summary: 'memory per pending call', ...exposesGc },
  cache: { script: 'client/cache.ts', summary: 'a cache of a million nodes', ...exposesGc },
  consensus: { script: 'in-process/consensus.ts', summary: 'the Zab engine alone', ...exposesGc },
  outcomes: { script: 'in-process/outcomes.ts', summary: 'recording write outcomes', ...exposesGc },
  testkit: { script: 'in-process/testkit.ts', summary: 'starting the test kit', ...exposesGc },
  junit: { script: 'junit/main.ts', summary: "JUnit tests against Curator's TestingServer" },
  fsync: { script: 'fsync/main.ts', summary: 'the limit that disk and sockets set for writes' },
  snapshot: { script: 'in-process/snapshot.ts', summary: 'writing and reading a snapshot' },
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
const defaultName = 'standalone'

const usage = `Usage: npm run bench -- NAME [options]

${summariesOf(benchmarks)}

The default is ${defaultName}. "npm run bench -- NAME --help" lists the options of a benchmark.
`

const words = process.argv.slice(2)
const isNamed = words[0]?.startsWith('-') === false
const [name, ...args] = isNamed ? (words as [string, ...string[]]) : [defaultName, ...words]
const wantsHelp = args.includes('--help') || args.includes('-h')
if (wantsHelp && !isNamed) {
  process.stdout.write(usage)
} else if (!Object.hasOwn(benchmarks, name)) {
  process.stderr.write(`Unknown benchmark "${name}".\n\n${usage}`)
  process.exitCode = 2
} else {
  if (!wantsHelp) runOrExit('npm', ['run', '-s', 'build'])
  await runNamed(benchmarks[name]!, import.meta.dirname, args)
  if (!wantsHelp) runOrExit('npm', ['run', '-s', 'generate'])
}
