/** `quorate watch` as a process that is killed, and then restarted with the cursor of the last line in the mirror. */
import assert from 'node:assert/strict'
import type { ChildProgram } from '../../harness/child-program.ts'
import { quorate } from '../../harness/quorate-server.ts'
import type { Mirror } from './mirror.ts'

export class Reader implements AsyncDisposable {
  readonly #mirror: Mirror
  readonly #args: readonly string[]
  #program: ChildProgram | undefined
  /** Of the present process's output. */
  #foldedLength = 0

  /** @param args the path and the options for the connection */
  constructor(mirror: Mirror, args: readonly string[]) {
    this.#mirror = mirror
    this.#args = ['watch', ...args, '--recursive', '--initial', '--json']
  }

  async start(): Promise<void> {
    const { cursor } = this.#mirror
    const from = cursor === undefined ? [] : ['--from', cursor]
    this.#program = await quorate.start([...this.#args, ...from])
    this.#foldedLength = 0
  }

  /** The command exits if a server rejects its cursor. */
  assertRunning(): void {
    const { isRunning, exitCode, errors } = this.#program!
    assert.ok(isRunning, `quorate watch has exited with ${exitCode}: ${errors}`)
  }

  get hasPrinted(): boolean {
    return this.#program!.output.includes('\n')
  }

  /** Folds the complete lines that are new, or only the first `countOf(their number)`. */
  fold(countOf: (lineCount: number) => number = (all) => all): void {
    const lines = this.#program!.output.slice(this.#foldedLength).split('\n').slice(0, -1)
    for (const line of lines.slice(0, countOf(lines.length))) {
      this.#mirror.fold(line)
      this.#foldedLength += line.length + 1
    }
  }

  async kill(): Promise<void> {
    await this.#program!.kill()
    const { signal } = await this.#program!.exited
    if (signal !== 'SIGKILL') this.assertRunning()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#program?.kill()
  }
}
