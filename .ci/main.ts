/** The command line of `.ci/run`. */
import { spawnSync } from 'node:child_process'
import { setMaxListeners } from 'node:events'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { scratchDirectory } from '../harness/scratch.ts'
import { affectedSuites, changedFiles } from './affected.ts'
import { fixedSuites, phasesOf, plannedSeconds, suitesNamed } from './plan.ts'
import { Draw } from './draw.ts'
import { type Result, runPhase } from './runner.ts'
import type { Suite } from './suite.ts'
import { allSuites } from './suites.ts'

const usage = `Usage: .ci/run [--since COMMIT | --full | --only NAME,... | --failed] [options]

Without options, runs the fixed suites, which take at most 15 minutes on two cores.

  --since COMMIT   also run every suite that the changes since COMMIT can affect
  --full           run every suite
  --only NAME      build, and run this suite, or a group such as "interop"
  --failed         build, and run what the last run failed or did not finish, with the same seeds
  --exclude NAME   do not run this suite or group. Otherwise a suite that cannot run fails.
  --draw KEY       use the seeds and engines of the run that printed this key
  --list           print the suites and their commands, and run nothing`

const logDirectory = 'node_modules/.cache/ci'
const lastRunFile = join(logDirectory, 'last-run.json')

interface LastRun {
  readonly key: string
  readonly unfinished: readonly string[]
}

async function main(): Promise<boolean> {
  const flag = { type: 'boolean', default: false } as const
  const list = { type: 'string', multiple: true } as const
  const text = { type: 'string' } as const
  const { values } = parseArgs({
    options: {
      since: text,
      full: flag,
      only: list,
      failed: flag,
      exclude: list,
      draw: text,
      list: flag,
      help: flag,
    },
  })
  if (values.help) {
    console.log(usage)
    return true
  }
  if ([values.since, values.full, values.failed, values.only].filter(Boolean).length > 1)
    throw new Error('Use only one of --since, --full, --only and --failed.')
  if (values.failed && !existsSync(lastRunFile))
    throw new Error('--failed needs an earlier run in this clone.')
  const last = values.failed
    ? (JSON.parse(readFileSync(lastRunFile, 'utf8')) as LastRun)
    : undefined
  const key = values.draw ?? last?.key
  const draw = key === undefined ? Draw.ofCheckout('.') : new Draw(key)
  const all = allSuites(draw)
  const names = last?.unfinished ?? values.only
  let suites = values.full ? all : fixedSuites(all)
  if (names !== undefined) suites = suitesNamed(all, ['build', ...splitNames(names)])
  if (values.since !== undefined) {
    const others = all.filter((suite) => !suites.includes(suite))
    suites = [...suites, ...affectedSuites(others, changedFiles(values.since))]
  }
  const excluded = suitesNamed(all, splitNames(values.exclude ?? []))
  for (const suite of suites) if (excluded.includes(suite)) say(`${suite.name} is excluded`)
  suites = suites.filter((suite) => !excluded.includes(suite))

  const threads = (process.env['TEST_PARTITION_THREADS'] ??= draw.pick('threads', [
    'true',
    'false',
  ]))
  say(
    `draw ${draw.key}, TEST_PARTITION_THREADS=${threads}: ${suites.length} suites, about ${plannedSeconds(suites)} s`,
  )
  if (!values.list) return run(suites, draw)
  for (const { name, stage, seconds, command } of phasesOf(suites).flat())
    console.log(
      `${name.padEnd(25)} ${stage.padEnd(8)} ${String(seconds).padStart(4)} s  ${command}`,
    )
  return true
}

function splitNames(lists: readonly string[]): readonly string[] {
  return lists.flatMap((list) => list.split(','))
}

async function run(suites: readonly Suite[], { key }: Draw): Promise<boolean> {
  const scratch = scratchDirectory('ci')
  const stop = new AbortController()
  setMaxListeners(suites.length, stop.signal)
  for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => stop.abort())
  const unfinished = new Set(suites.map(({ name }) => name))
  const failures: Result[] = []
  const save = (): void =>
    writeFileSync(
      lastRunFile,
      JSON.stringify({ key, unfinished: [...unfinished] } satisfies LastRun),
    )
  const ended = (result: Result): void => {
    const { suite, seconds, failure } = result
    if (failure === undefined) unfinished.delete(suite.name)
    else failures.push(result)
    save()
    say(
      `${failure === undefined ? 'passed' : 'FAILED'}: ${suite.name} in ${seconds} s (recorded: ${suite.seconds} s)`,
    )
  }
  mkdirSync(logDirectory, { recursive: true })
  save()
  let elapsedMs = 0
  for (const phase of phasesOf(suites)) {
    if (stop.signal.aborted) break
    install(phase, join(scratch, 'tools'))
    const startMs = performance.now()
    await runPhase(phase, { logDirectory, stop, ended })
    elapsedMs += performance.now() - startMs
  }
  for (const failure of failures) explain(failure)
  say(`${Math.round(elapsedMs / 1_000)} s without installation; the logs are in ${logDirectory}`)
  if (unfinished.size > 0) say(`.ci/run --failed runs: ${[...unfinished].join(', ')}`)
  console.log(`suites: ${suites.length - unfinished.size} passed, ${failures.length} failed`)
  return unfinished.size === 0
}

function install(suites: readonly Suite[], directory: string): void {
  const needs = [...new Set(suites.flatMap((suite) => suite.needs ?? []))]
  const { status } = spawnSync('.ci/install', [directory, ...needs], {
    stdio: ['ignore', 'inherit', 'inherit'],
    timeout: 1_200_000,
  })
  if (status !== 0)
    throw new Error(
      `Cannot install what the suites need: ${needs.join(', ')}. To do without a suite, pass --exclude.`,
    )
  if (existsSync(directory)) process.env['PATH'] += `:${directory}/bin`
}

function explain({ suite, failure, logFile }: Result): void {
  say(`FAILED: ${suite.name} (${failure}): ${suite.command}`)
  const lines = readFileSync(logFile, 'utf8').trimEnd().split('\n')
  const first = lines.findIndex((line) => /failing tests:|^FAILED/.test(line))
  const shown = lines.filter(
    (_, at) => at >= lines.length - 40 || (first >= 0 && at >= first && at < first + 100),
  )
  for (const line of shown) console.log(line.slice(0, 300))
}

function say(text: string): void {
  console.log(`== ${new Date().toTimeString().slice(0, 8)}  ${text}`)
}

try {
  process.exitCode = (await main()) ? 0 : 1
} catch (error) {
  console.error(`.ci/run: ${(error as Error).message}`)
  process.exitCode = 2
}
