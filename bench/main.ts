/**
 * The benchmark runner: `npm run bench -- NAME [options]`. It builds the repository, runs the benchmark in a process of its own, and
 * regenerates the figures in the docs.
 */
import { type ProgramTable, runNamed, runOrExit, summariesOf } from '../harness/named-programs.ts'

const benchmarks: ProgramTable = {
  peers: { script: 'peers/main.ts', summary: 'Quorate, ZooKeeper and etcd' },
  writes: { script: 'writes/main.ts', summary: 'writes on slow disks and long links' },
  tls: { script: 'tls/main.ts', summary: 'Quorate and ZooKeeper with TLS' },
  interfaces: { script: 'interfaces/main.ts', summary: 'each feature as users call it' },
  builds: { script: 'builds/main.ts', summary: 'this build against another checkout' },
  holder: { script: 'client/holder.ts', summary: 'a distant lock holder against Curator' },
  outage: { script: 'outage/main.ts', summary: 'a service after an outage, against Curator' },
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
