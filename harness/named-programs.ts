/** The command line that `npm run bench` and `npm run interop` share: a name selects a program, which gets the other arguments. */
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { repositoryRoot } from './repository.ts'

export interface NamedProgram {
  /** Relative to the folder of the table. */
  readonly script: string
  readonly summary: string
  readonly nodeFlags?: readonly string[]
}

export type ProgramTable = Readonly<Record<string, NamedProgram>>

/** One line for each program. */
export function summariesOf(table: ProgramTable): string {
  const width = Math.max(...Object.keys(table).map((name) => name.length)) + 2
  return Object.entries(table)
    .map(([name, { summary }]) => `  ${name.padEnd(width)}${summary}`)
    .join('\n')
}

/** Runs the program from source, in a process of its own that gets this one's signals. Exits with its status if it fails. */
export async function runNamed(
  program: NamedProgram,
  folder: string,
  args: readonly string[],
): Promise<void> {
  const { script, nodeFlags = [] } = program
  const words = [...nodeFlags, '--conditions=source', `${folder}/${script}`, ...args]
  const child = spawn(process.execPath, words, { cwd: repositoryRoot, stdio: 'inherit' })
  // A terminal sends SIGINT to both processes.
  const forward = (): void => void child.kill('SIGTERM')
  process.on('SIGTERM', forward)
  await once(child, 'exit')
  process.off('SIGTERM', forward)
  if (child.exitCode !== 0) process.exit(child.exitCode ?? 1)
}

/** Exits with the command's status if it fails. */
export function runOrExit(command: string, args: readonly string[]): void {
  const { status, error } = spawnSync(command, args, { cwd: repositoryRoot, stdio: 'inherit' })
  if (error !== undefined) throw error
  if (status !== 0) process.exit(status ?? 1)
}
