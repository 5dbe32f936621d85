/** Runs suites as processes with a time limit, and leaves nothing running. */
import { spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { closeSync, openSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { stopsRun, takeNext } from './plan.ts'
import type { Suite } from './suite.ts'

export interface Result {
  readonly suite: Suite
  readonly seconds: number
  readonly logFile: string
  /** Undefined if the suite passed. */
  readonly failure: string | undefined
}

export interface RunOptions {
  readonly logDirectory: string
  /** Ends the running suites, which then have no result. The runner aborts it when a failure stops the run. */
  readonly stop: AbortController
  ended(result: Result): void
}

const exitGraceMs = 5_000

export async function runPhase(suites: readonly Suite[], options: RunOptions): Promise<void> {
  const { stop } = options
  const waiting = [...suites]
  const running = new Map<Suite, Promise<Result>>()
  for (;;) {
    const next = stop.signal.aborted ? undefined : takeNext(waiting, [...running.keys()])
    if (next !== undefined) running.set(next, runSuite(next, options))
    else if (running.size === 0) return
    else {
      const result = await Promise.race(running.values())
      running.delete(result.suite)
      if (!stop.signal.aborted) options.ended(result)
      if (result.failure !== undefined && stopsRun(result.suite)) stop.abort()
    }
  }
}

async function runSuite(suite: Suite, options: RunOptions): Promise<Result> {
  const fileName = suite.name.replaceAll('/', '-')
  const logFile = join(options.logDirectory, `${fileName}.log`)
  // Every descendant inherits the mark, even one that starts its own session.
  const mark = randomUUID()
  const startMs = performance.now()
  const log = openSync(logFile, 'w')
  const child = spawn('bash', ['-c', suite.command], {
    env: { ...process.env, QUORATE_CI_RUN: mark },
    stdio: ['ignore', log, log],
  })
  closeSync(log)
  const secondsMax = 300 + 4 * suite.seconds
  const { signal } = options.stop
  let failure = await Promise.race([
    once(child, 'exit').then(([code, by]) => (code === 0 ? undefined : `exit ${code ?? by}`)),
    delay(secondsMax * 1_000, `no result after ${secondsMax} s`, { ref: false, signal }).catch(
      () => 'stopped',
    ),
  ])
  // SIGTERM lets tests remove their mounts and network namespaces.
  if (failure !== undefined) signalAll(mark, 'SIGTERM')
  for (let ms = 0; ms < exitGraceMs && processesWith(mark).length > 0; ms += 100) await delay(100)
  const left = processesWith(mark).map((pid) => readProcess(pid, 'cmdline').join(' '))
  signalAll(mark, 'SIGKILL')
  if (left.length > 0) failure ??= `left running: ${left.join('; ')}`
  return { suite, seconds: Math.round((performance.now() - startMs) / 1_000), logFile, failure }
}

function processesWith(mark: string): readonly string[] {
  return readdirSync('/proc').filter(
    (pid) => /^\d+$/.test(pid) && readProcess(pid, 'environ').includes(`QUORATE_CI_RUN=${mark}`),
  )
}

function signalAll(mark: string, signal: NodeJS.Signals): void {
  for (const pid of processesWith(mark))
    try {
      process.kill(Number(pid), signal)
    } catch {
      // The process has just exited.
    }
}

/** Empty if the process has exited or belongs to another user. */
function readProcess(pid: string, file: 'cmdline' | 'environ'): readonly string[] {
  try {
    return readFileSync(`/proc/${pid}/${file}`, 'utf8').split('\0')
  } catch {
    return []
  }
}
