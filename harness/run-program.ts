/** Runs a program to completion, with a time limit. */
import { spawnSync } from 'node:child_process'
import { ChildProgram, type Command } from './child-program.ts'

export interface ProgramRun extends Command {
  readonly directory?: string | undefined
  /** Written to standard input, which is then closed. */
  readonly input?: string | undefined
  readonly timeoutMs: number
}

export interface ProgramResult {
  /** Null when a signal ended the program, as happens at the time limit. */
  readonly status: number | null
  readonly output: string
  readonly errors: string
}

const systemTimeoutMs = 30_000

export async function runProgram(run: ProgramRun): Promise<ProgramResult> {
  const program = await ChildProgram.start(run)
  program.child.stdin!.end(run.input ?? '')
  const timer = setTimeout(() => program.signal('SIGKILL'), run.timeoutMs)
  const { code } = await program.exited
  clearTimeout(timer)
  return { status: code, output: program.output, errors: program.errors }
}

/**
 * Runs a system command such as ip, nft or mount.
 * @returns its standard output
 * @throws Error with its standard error, if it fails
 */
export async function runChecked([command, ...args]: readonly string[]): Promise<string> {
  const run = await runProgram({ command: command!, args, timeoutMs: systemTimeoutMs })
  if (run.status === 0) return run.output
  const detail = run.errors.trim() || `exit code ${run.status}`
  throw new Error(`${command} ${args.join(' ')}: ${detail}`)
}

/**
 * Runs a system command synchronously, for probes and exit handlers.
 * @returns the first line of its error message, or undefined if it succeeded
 */
export function tryCommand([command, ...args]: readonly string[]): string | undefined {
  const options = { encoding: 'utf8', timeout: systemTimeoutMs } as const
  const { status, stderr, error } = spawnSync(command!, args, options)
  if (status === 0) return undefined
  return (stderr ?? '').trim().split('\n')[0] || error?.message || `exit code ${status}`
}
