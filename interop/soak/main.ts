/** `npm run interop -- soak [--minutes 60] [--report]`: see docs/reference/soak.md. `--report` only judges and draws the latest run. */
import { appendFileSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { installCurator } from '../../harness/install.ts'
import { repositoryRoot } from '../../harness/repository.ts'
import { until } from '../../harness/wait.ts'
import { shell, version } from '../install/servers/releases.ts'
import { printCounts, wholeNumber } from '../long-run.ts'
import { renderChart } from './chart.ts'
import { type Fault, type FaultKind, quantile, readEvidence } from './judgement/evidence.ts'
import { levels, omissions, unexplainedWarnings } from './judgement/judgement.ts'
import { Load } from './load.ts'
import { Servers } from './servers.ts'

/** Server 1 leads at the start of each cycle, and never when the leader is stopped or killed. */
// prettier-ignore
const cycle: readonly FaultKind[] = ['stop follower', 'kill follower', 'transfer away', 'kill leader', 'transfer away', 'stop leader', 'transfer away', 'transfer back']
const cycleMinutes = 20
const directory = join(repositoryRoot, 'node_modules/.cache/soak')
const file = (name: string): string => join(directory, name)
const record = (name: string, value: object): void =>
  appendFileSync(file(name), `${JSON.stringify(value)}\n`)

const { values } = parseArgs({
  options: { minutes: { type: 'string', default: '60' }, report: { type: 'boolean' } },
})
if (values.report !== true) await soak(wholeNumber('minutes', values.minutes, 1))
if (!report()) process.exitCode = 1
else await shell('rm -rf archive release backups server?/data', directory)

async function soak(minutes: number): Promise<void> {
  installCurator()
  rmSync(directory, { recursive: true, force: true })
  mkdirSync(directory, { recursive: true })
  console.log(`The samples, logs and chart are in ${directory}`)
  const commit = (await shell('git describe --always --dirty', repositoryRoot)).trim()
  record('run.json', { minutes, build: `Quorate ${version} (${commit})` })
  const servers = new Servers(directory)
  await recordFault('setup', () => servers.start())
  const load = new Load(servers, directory)
  await load.start()
  const sample = async (): Promise<void> => {
    const latenciesMs = load.latenciesMs.splice(0)
    const [median, slowest] = [0.5, 1].map((share) => quantile(latenciesMs, share))
    record('samples.jsonl', { ...(await servers.sample()), ...load.counts, median, slowest })
  }
  const sampler = setInterval(() => void sample(), 5_000)

  const startMs = performance.now()
  const reach = (share: number): Promise<void> =>
    delay(Math.max(0, startMs + share * minutes * 60_000 - performance.now()))
  const faultCount = cycle.length * Math.ceil(minutes / cycleMinutes)
  for (let at = 0; at < faultCount; at++) {
    const kind = cycle[at % cycle.length]!
    await reach((at + 0.5) / faultCount)
    await load.withWriteLoad(() => recordFault(kind, () => servers.inflict(kind)))
  }
  await reach(1)
  clearInterval(sampler)
  await load.finish()

  for (const at of servers.members.keys())
    for (const name of [
      'global_sessions',
      'ephemerals_count',
      'watch_count',
      'num_alive_connections',
    ]) {
      // In a short run, the admin server still has the session that added the grants. It closes that after 5 idle minutes.
      const wait = { what: `${name} of server ${at + 1} to return to 0`, timeoutMs: 330_000 }
      await until(async () => (await servers.metrics(at))(name) === 0, wait)
    }
  console.log(await servers.administer('status'))
  await Promise.all(servers.members.map((member) => member.suspend()))
  await Promise.all(servers.members.map((member) => member.kill()))
  console.log(await servers.administer('restore backups restored --dry-run'))
  writeFileSync(file('finished'), '')
}

async function recordFault(kind: Fault['kind'], inflict: () => Promise<void>): Promise<void> {
  const time = Date.now()
  console.log(new Date(time).toISOString(), kind)
  await inflict()
  record('faults.jsonl', { kind, time, endTime: Date.now() })
}

/** @returns whether the run has passed */
function report(): boolean {
  const run = JSON.parse(readFileSync(file('run.json'), 'utf8')) as {
    minutes: number
    build: string
  }
  const evidence = readEvidence(directory)
  const problems = unexplainedWarnings(evidence).map((it) => `unexplained: ${JSON.stringify(it)}`)
  const rows = levels(evidence.samples)
  const rising = rows.filter((it) => !it.isLevel).map((it) => `not level: ${it.series}`)
  console.table(rows)
  if (run.minutes >= 3 * cycleMinutes) problems.push(...rising, ...omissions(evidence))
  else console.log('The levels are not judged, because the run is shorter than an hour.')
  if (!existsSync(file('finished'))) problems.push('the run has not reached its end')
  const eventsByCode = Map.groupBy(
    evidence.events,
    (it) => it.code + (it.level < 40 ? '' : ' (warning)'),
  )
  printCounts([...eventsByCode].map(([code, { length }]) => [code, length]))
  const verdict = `${run.build}, soak of ${run.minutes} minutes: ${problems.length === 0 ? 'passed' : 'failed'}`
  writeFileSync(file('soak.svg'), renderChart(evidence, verdict))
  console.log([...problems, verdict].join('\n'))
  return problems.length === 0
}
