/** The command line of `.ci/run`. */
import { spawnSync } from 'node:child_process'
import { setMaxListeners } from 'node:events'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { scratchDirectory } from '../harness/scratch.ts'
import { gatesOf, phasesOf, plannedSeconds, suitesNamed } from './plan.ts'
import { Rotation } from './rotation.ts'
import { type Result, runPhase } from './runner.ts'
import type { Suite } from './suite.ts'
import { allSuites } from './suites.ts'

const usage = `Usage: .ci/run [--full | --only NAME,... | --failed] [--rotation KEY] [--list]

Without options, runs the gate, which takes at most 20 minutes.

  --full          run every suite
  --only NAME     build, and run this suite, or a group such as "interop"
  --failed        build, and run what the last run failed or did not finish, with the same seeds
  --rotation KEY  use the seeds and suites of the run that printed this key
  --list          print the suites and their commands, and run nothing`

const logDirectory = 'node_modules/.cache/ci'
const lastRunFile = join(logDirectory, 'last-run.json')

interface LastRun {
  readonly key: string
  readonly unfinished: readonly string[]
}

async function main(): Promise<boolean> {
  const flag = { type: 'boolean', default: false } as const
  const only = { type: 'string', multiple: true } as const
  const { values } = parseArgs({
    options: {
      full: flag,
      failed: flag,
      list: flag,
      help: flag,
      only,
      rotation: { type: 'string' },
    },
  })
  if (values.help) {
    console.log(usage)
    return true
  }
  if ([values.full, values.failed, values.only].filter(Boolean).length > 1)
    throw new Error('Use only one of --full, --only and --failed.')
  if (values.failed && !existsSync(lastRunFile))
    throw new Error('--failed needs an earlier run in this clone.')
  const last = values.failed
    ? (JSON.parse(readFileSync(lastRunFile, 'utf8')) as LastRun)
    : undefined
  const key = values.rotation ?? last?.key
  const rotation = key === undefined ? Rotation.ofCheckout('.') : new Rotation(key)
  const names = last?.unfinished ?? values.only?.flatMap((list) => list.split(','))
  let suites = allSuites(rotation)
  if (names !== undefined) suites = suitesNamed(suites, ['build', ...names])
  else if (!values.full) suites = rotation.pick('share', gatesOf(suites))

  const absent = suites.filter(({ needs }) => needs?.includes('shared') && !existsSync('../shared'))
  for (const { name } of absent) say(`${name} is left out, because ../shared does not exist`)
  suites = suites.filter((suite) => !absent.includes(suite))
  const threads = (process.env['TEST_PARTITION_THREADS'] ??= rotation.pick('threads', [
    'true',
    'false',
  ]))
  say(
    `rotation ${rotation.key}, TEST_PARTITION_THREADS=${threads}: ${suites.length} suites, about ${plannedSeconds(suites)} s`,
  )
  if (!values.list) return run(suites, rotation)
  for (const { name, stage, seconds, command } of suites)
    console.log(
      `${name.padEnd(25)} ${stage.padEnd(8)} ${String(seconds).padStart(4)} s  ${command}`,
    )
  return true
}

async function run(suites: readonly Suite[], { key }: Rotation): Promise<boolean> {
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
    await runPhase(phase, { logDirectory, scratch, stop, ended })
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
  if (status !== 0) throw new Error(`Cannot install what the suites need: ${needs.join(', ')}.`)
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
