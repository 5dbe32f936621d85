/**
 * The command that runs under a lock, together with the processes that it starts.
 *
 * Node can give a child its own process group only by starting a session, which takes the controlling terminal away. So the command
 * gets a session only if there is no terminal. Its processes are then the members of that session and their descendants. On a terminal
 * it shares this process's group, and its orphans are recognised by a variable that they have inherited.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { closeSync, constants as fileConstants, openSync } from 'node:fs'
import { constants } from 'node:os'
import { setTimeout as delay } from 'node:timers/promises'
import { stopSignals } from '../../terminal/signals.ts'
import { ScriptError } from '../script-error.ts'
import { hasVariable, type ProcessEntry, processTable } from './process-table.ts'

const pollMs = 50
/** A process of another user, or one that waits for a disk, may survive SIGKILL. */
const killRoundsMax = 40
const markerName = 'QUORATE_JOB_ID'

/** Kills process $1, its descendants and their groups if its input ends without a line, which means that this process has died. */
const guardScript = `end() {
  kill -s STOP "$1"
  for child in $(cat /proc/"$1"/task/*/children || pgrep -P "$1"); do end "$child"; done
  kill -s KILL -- "-$1" "$1"
}
read -r line || end "$1"`

/** Node resets ignored signals in its children, which would undo nohup. */
const ignoringHangUp = ['/bin/sh', '-c', 'trap "" HUP; exec "$@"', 'quorate']

/** The exit code that a shell reports for a process that this signal has ended. */
export function signalExitCode(signal: NodeJS.Signals): number {
  return 128 + constants.signals[signal]
}

export class Job implements Disposable {
  /** The command's exit code. Rejects with a ScriptError if the command cannot be started. */
  readonly exited: Promise<number>
  readonly #child: ChildProcess
  readonly #guard: ChildProcess | undefined
  readonly #id = randomUUID()
  readonly #isOnTerminal = hasTerminal()
  /** The processes that were found before. They still belong to the job after their parents have exited. */
  #identities = new Set<string>()
  #isTerminated = false

  constructor(command: readonly string[], variables: Readonly<Record<string, string>>) {
    const isUnderNohup = this.#isOnTerminal && !stopSignals.includes('SIGHUP')
    const [program, ...args] = isUnderNohup ? [...ignoringHangUp, ...command] : command
    try {
      this.#child = spawn(program!, args, {
        stdio: 'inherit',
        env: { ...process.env, ...variables, [markerName]: this.#id },
        detached: !this.#isOnTerminal && process.platform !== 'win32',
      })
    } catch (cause) {
      throw startError(program!, cause)
    }
    this.exited = once(this.#child, 'exit').then(
      ([code, signal]) => (code as number | null) ?? signalExitCode(signal as NodeJS.Signals),
      (cause: unknown) => Promise.reject(startError(program!, cause)),
    )
    if (this.#child.pid !== undefined) this.#guard = startGuard(this.#child.pid)
  }

  /** Sends a signal to the command alone. */
  notify(signal: NodeJS.Signals): void {
    if (this.#isRunning) sendSignal(this.#child.pid!, signal)
  }

  /** Sends a signal to all of the job's processes, unless the terminal has presumably done so. */
  forward(signal: NodeJS.Signals): void {
    const table = processTable()
    const pids = this.#pids(table)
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
    this.#guard?.stdin?.end('\n')
    this.#child.unref()
  }

  get #isRunning(): boolean {
    const { pid, exitCode, signalCode } = this.#child
    return pid !== undefined && exitCode === null && signalCode === null
  }

  /** The job's running processes, parents first, so that a shell does not continue with its next command. */
  #pids(table = processTable()): readonly number[] {
    const pids = new Set(this.#isRunning ? [this.#child.pid!] : [])
    const ownSession = table.find(({ pid }) => pid === process.pid)?.session
    const isMember = ({ pid, session, identity }: ProcessEntry): boolean =>
      this.#identities.has(identity) ||
      (this.#isOnTerminal
        ? session === ownSession && hasVariable(pid, `${markerName}=${this.#id}`)
        : session === this.#child.pid)
    for (const entry of table) if (isMember(entry)) pids.add(entry.pid)
    const childrenByParent = Map.groupBy(table, ({ parent }) => parent)
    for (const parent of pids)
      for (const { pid } of childrenByParent.get(parent) ?? []) pids.add(pid)
    this.#identities = new Set(
      table.flatMap(({ pid, identity }) => (pids.has(pid) ? identity : [])),
    )
    return [...pids]
  }
}

function hasTerminal(): boolean {
  try {
    closeSync(openSync('/dev/tty', fileConstants.O_RDONLY | fileConstants.O_NONBLOCK))
    return true
  } catch {
    return false
  }
}

/** A system without a shell gets no guard. */
function startGuard(pid: number): ChildProcess {
  const guard = spawn('/bin/sh', ['-c', guardScript, 'quorate-guard', String(pid)], {
    stdio: ['pipe', 'ignore', 'ignore'],
    detached: true,
  })
  guard.on('error', () => {}).unref()
  guard.stdin?.on('error', () => {})
  return guard
}

function sendSignal(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal)
  } catch {
    // The process has exited, or belongs to another user. `stop` reports the latter.
  }
}

function startError(program: string, cause: unknown): ScriptError {
  const { code } = cause as NodeJS.ErrnoException
  if (code === 'ENOENT') {
    const message = `The command "${program}" was not found. For shell syntax, use: -- sh -c '...'`
    return new ScriptError('COMMAND_NOT_FOUND', message, { cause })
  }
  const message = `Cannot execute "${program}". Check that it is a file with the execute permission.`
  return new ScriptError('COMMAND_NOT_EXECUTABLE', message, { cause })
}
