/**
 * A command that Quorate runs, together with the processes that it starts.
 *
 * Node can give a child its own process group only by starting a session, which takes the controlling terminal away. So the command
 * gets a session only if there is no terminal. Its processes are then the members of that session and their descendants. On a terminal
 * it shares this process's group, and its orphans are recognised by a variable that they have inherited.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { constants } from 'node:os'
import { setTimeout as delay } from 'node:timers/promises'
import { randomUuid } from '@quorate/client/nodes/create-calls'
import { Guard } from './guard.ts'
import { inheritance } from './inheritance.ts'
import { environmentOf, hasTerminal, type ProcessEntry, processTable } from './process-table.ts'
import { startError } from './program-check.ts'

/** For the processes that outlive an interrupted command. */
export const leftoverGraceMs = 10_000
const pollMs = 50
/** A process of another user, or one that waits for a disk, may survive SIGKILL. */
const killRoundsMax = 40
const markerName = 'QUORATE_JOB_ID'

/** The exit code that a shell reports for a process that this signal has ended. */
export function signalExitCode(signal: NodeJS.Signals): number {
  return 128 + constants.signals[signal]
}

export class Job implements Disposable {
  /** The command's exit code. Rejects with a ScriptError if the command cannot be started. */
  readonly exited: Promise<number>
  readonly #child: ChildProcess
  readonly #guard: Guard
  /** The ID need not be secret, and loading `node:crypto` would take 5 ms. */
  readonly #id = randomUuid({ next: Math.random })
  readonly #isOnTerminal = hasTerminal()
  readonly #sharedSession = this.#isOnTerminal
    ? processTable().find(({ pid }) => pid === process.pid)?.session
    : undefined
  /** The processes that were found before. They still belong to the job after their parents have exited. */
  #identities = new Set<string>()
  #isTerminated = false

  /** @param input replaces the standard input of this process */
  constructor(
    command: readonly string[],
    variables: Readonly<Record<string, string>>,
    input?: string,
  ) {
    const { prefix, stdio, env } = inheritance(this.#isOnTerminal)
    const [program, ...args] = [...prefix, ...command]
    // Under nested locks, a process belongs to several jobs.
    const marker = `${env[markerName] ?? ''} ${this.#id}`.trim()
    this.#guard = new Guard(this.#id, this.#sharedSession)
    try {
      this.#child = spawn(program!, args, {
        stdio: input === undefined ? stdio : ['pipe', ...stdio.slice(1)],
        env: { ...env, ...variables, [markerName]: marker },
        detached: !this.#isOnTerminal && process.platform !== 'win32',
      })
    } catch (cause) {
      this.#guard[Symbol.dispose]()
      throw startError(program!, cause)
    }
    this.exited = once(this.#child, 'exit').then(
      ([code, signal]) => (code as number | null) ?? signalExitCode(signal as NodeJS.Signals),
      (cause: unknown) => Promise.reject(startError(program!, cause)),
    )
    if (this.#child.pid !== undefined) this.#guard.watch(this.#child.pid)
    // A command need not read its input.
    this.#child.stdin?.on('error', () => {}).end(input)
  }

  /** Whether a signal has ended the command, which then had no chance to stop its children. */
  get wasKilled(): boolean {
    return this.#child.signalCode !== null
  }

  /** Sends a signal to the command alone. */
  notify(signal: NodeJS.Signals): void {
    if (this.#isRunning) sendSignal(this.#child.pid!, signal)
  }

  /** Sends a signal to all of the job's processes, unless the terminal has presumably done so. */
  forward(signal: NodeJS.Signals): void {
    const table = processTable()
    const pids = this.#pids(table)
    if (this.#child.pid !== undefined) this.#guard.watch(this.#child.pid, this.#identities)
    const isKey = signal === 'SIGINT' || signal === 'SIGQUIT'
    if (isKey && table.some(({ pid, isForeground }) => pid === process.pid && isForeground)) return
    this.#isTerminated ||= signal === 'SIGTERM'
    for (const pid of pids) sendSignal(pid, signal)
  }

  /**
   * Sends SIGTERM to the job's processes, and SIGKILL once `graceMs` has run out.
   * @returns the IDs of those that have survived
   */
  async stop(graceMs: () => number): Promise<readonly number[]> {
    if (!this.#isTerminated) this.forward('SIGTERM')
    while (graceMs() > 0 && this.#pids().length > 0)
      await delay(Math.max(0, Math.min(pollMs, graceMs())))
    for (let round = 0; ; round++) {
      const pids = this.#pids()
      if (pids.length === 0 || round === killRoundsMax) return pids
      for (const pid of pids) sendSignal(pid, 'SIGKILL')
      await delay(pollMs)
    }
  }

  [Symbol.dispose](): void {
    this.#guard[Symbol.dispose]()
    this.#child.unref()
  }

  get #isRunning(): boolean {
    const { pid, exitCode, signalCode } = this.#child
    return pid !== undefined && exitCode === null && signalCode === null
  }

  /** The job's running processes, parents first, so that a shell does not continue with its next command. */
  #pids(table = processTable()): readonly number[] {
    const pids = new Set(this.#isRunning ? [this.#child.pid!] : [])
    const isMember = ({ pid, session, identity }: ProcessEntry): boolean =>
      this.#identities.has(identity) ||
      (this.#isOnTerminal
        ? session === this.#sharedSession && environmentOf(pid).includes(this.#id)
        : session === this.#child.pid)
    for (const entry of table) if (isMember(entry)) pids.add(entry.pid)
    const childrenByParent = Map.groupBy(table, ({ parent }) => parent)
    const membersBySession = Map.groupBy(table, ({ session }) => session)
    for (const found of pids)
      for (const relatives of [childrenByParent, membersBySession])
        for (const { pid } of relatives.get(found) ?? []) pids.add(pid)
    this.#identities = new Set(
      table.flatMap(({ pid, identity }) => (pids.has(pid) ? identity : [])),
    )
    return [...pids]
  }
}

function sendSignal(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal)
  } catch {
    // The process has exited, or belongs to another user. `stop` reports the latter.
  }
}
