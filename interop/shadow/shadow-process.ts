/** `quorate shadow --json` as a child process. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import type { ChildProgram, Command } from '../../harness/child-program.ts'
import type { Ensemble } from '../../harness/ensemble.ts'
import { quorate, quorateFromSource, QuorateProgram } from '../../harness/quorate-server.ts'
import { scratchDirectory } from '../../harness/scratch.ts'
import type { ShadowReport } from '../../packages/cli/src/shadow/shadow-report.ts'

interface ShadowOptions {
  readonly args?: readonly string[]
  readonly kind?: QuorateProgram
  readonly environment?: Command['environment']
}

/** The command, with a module of this directory that is loaded first. */
export function preloading(name: string): QuorateProgram {
  const file = join(import.meta.dirname, name)
  return new QuorateProgram(quorateFromSource.prefix.toSpliced(1, 0, '--import', file))
}

export class ShadowProcess implements AsyncDisposable {
  readonly program: ChildProgram

  private constructor(program: ChildProgram) {
    this.program = program
  }

  /** The shadow is given one member, and discovers the others. */
  static async start(ensemble: Ensemble, options: ShadowOptions = {}): Promise<ShadowProcess> {
    const { args = [], kind = quorate, environment } = options
    const directory = join(scratchDirectory('shadow'), 'data')
    const line = [
      'shadow',
      '--json',
      '--server',
      ensemble.member(1).address,
      '--data-dir',
      directory,
    ]
    return new ShadowProcess(
      await kind.start([...line, '--sample-rate', '100', '--max-lag', '60s', ...args], {
        environment,
        isGroup: true,
      }),
    )
  }

  async awaitLine(pattern: RegExp, from = 0): Promise<void> {
    const { program } = this
    await program.eventually(
      String(pattern),
      () => pattern.exec(program.errors.slice(from)) ?? undefined,
      90_000,
    )
  }

  awaitComparisons(): Promise<void> {
    return this.awaitLine(/ and \d{3,} reads/)
  }

  /** Without a signal, waits for the shadow to end by itself. */
  async report(exitCode: number, signal?: NodeJS.Signals): Promise<ShadowReport> {
    if (signal !== undefined) this.program.signal(signal)
    const { code } = await this.program.exited
    assert.equal(code, exitCode, this.program.output + this.program.errors)
    return JSON.parse(this.program.output) as ShadowReport
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.program.kill()
  }
}
