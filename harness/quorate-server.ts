/** Runs the `quorate` command, as a server or with any other arguments. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { ChildProgram, type Command, type ProgramOptions } from './child-program.ts'
import { propertyFlags } from './foreign-programs.ts'
import { repositoryRoot } from './repository.ts'
import { type ProgramResult, type ProgramRun, runProgram } from './run-program.ts'
import { type ServerKind, type ServerOptions, ServerProcess } from './server-process.ts'

/** One installation of the `quorate` command. */
export class QuorateProgram implements ServerKind {
  readonly name: string
  /** The executable, and the arguments that come before the subcommand. */
  readonly prefix: readonly string[]

  constructor(prefix: readonly string[], name = 'quorate') {
    this.prefix = prefix
    this.name = name
  }

  command(configurationFile: string, options: ServerOptions): Command {
    const command = this.commandLine(['server', configurationFile], options)
    return {
      ...command,
      environment: { ...command.environment, ...threadChoice(configurationFile) },
    }
  }

  commandLine(args: readonly string[], { properties }: ServerOptions = {}): Command {
    const [command, ...rest] = [...this.prefix, ...args]
    // Quorate reads system properties from the same variable as Apache's start scripts.
    const environment = { JVMFLAGS: propertyFlags(properties).join(' ') }
    return { command: command!, args: rest, environment }
  }

  /** Starts `quorate ARGS…`. */
  start(args: readonly string[], options: Partial<ProgramOptions> = {}): Promise<ChildProgram> {
    return ChildProgram.start({ ...this.commandLine(args), ...options })
  }

  /** Runs `quorate ARGS…` to completion, by default for at most 60 s. */
  run(args: readonly string[], options: Partial<ProgramRun> = {}): Promise<ProgramResult> {
    return runProgram({ ...this.commandLine(args), timeoutMs: 60_000, ...options })
  }
}

/** Applies `TEST_PARTITION_THREADS` to a partitioned server whose configuration leaves the choice open. */
function threadChoice(configurationFile: string): Command['environment'] {
  const choice = process.env['TEST_PARTITION_THREADS']
  if (choice === undefined || !existsSync(configurationFile)) return {}
  const text = readFileSync(configurationFile, 'utf8')
  const isOpen = /^quorate\.partitions=/m.test(text) && !text.includes('quorate.partitions.threads')
  return isOpen ? { SERVER_JVMFLAGS: `-Dquorate.partitions.threads=${choice}` } : {}
}

/** The built command of this checkout, as users run it. */
export const quorate: QuorateProgram = new QuorateProgram([
  join(repositoryRoot, 'node_modules/.bin/quorate'),
])

/** The command run from its TypeScript source, which needs no build. */
export const quorateFromSource: QuorateProgram = new QuorateProgram([
  process.execPath,
  '--conditions=source',
  join(repositoryRoot, 'packages/cli/src/main.ts'),
])

export function startQuorate(options: ServerOptions = {}): Promise<ServerProcess> {
  return ServerProcess.start(quorate, options)
}
