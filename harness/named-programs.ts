/** The command line that `npm run bench` and `npm run interop` share: a name selects a program, which gets the other arguments. */
import { spawnSync } from 'node:child_process'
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

/** Runs the program from source, in a process of its own. */
export function runNamed(program: NamedProgram, folder: string, args: readonly string[]): void {
  const { script, nodeFlags = [] } = program
  runOrExit(process.execPath, [...nodeFlags, '--conditions=source', `${folder}/${script}`, ...args])
}

/** Exits with the command's status if it fails. */
export function runOrExit(command: string, args: readonly string[]): void {
  const { status, error } = spawnSync(command, args, { cwd: repositoryRoot, stdio: 'inherit' })
  if (error !== undefined) throw error
  if (status !== 0) process.exit(status ?? 1)
}
