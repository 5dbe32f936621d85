/** Runs load.py, and reads what it reports. */
import { join } from 'node:path'
import { ChildProgram } from '../../../harness/child-program.ts'
import { python } from '../../../harness/foreign-programs.ts'

const timeoutMs = 120_000

/** Writes that were acknowledged. */
export interface WriterRecord {
  readonly created: number
  readonly deleted: number
  readonly counted: number
  readonly multis: number
}

export interface LoadReport {
  /** By the writer's node. */
  readonly writers: Readonly<Record<string, WriterRecord>>
  readonly violations: readonly string[]
  readonly locks: number
  /** Changes of data, and of children, that were seen by watches. */
  readonly watched: number
  readonly visitsSeen: number
  readonly sessions: number
  /** Sessions that fell silent and expired. */
  readonly expired: number
  readonly containers: number
  readonly timesToLive: number
  /** The longest time that a call took, its repetitions included. */
  readonly longestGapMs: number
}

export class KazooLoad {
  readonly #program: ChildProgram

  private constructor(program: ChildProgram) {
    this.#program = program
  }

  /** Returns when all clients are about to run. */
  static async start(servers: string): Promise<KazooLoad> {
    const args = [join(import.meta.dirname, 'load.py'), servers]
    const program = await ChildProgram.start({ command: python, args })
    await program.awaitOutput(/\n/, timeoutMs)
    return new KazooLoad(program)
  }

  /** Lets the clients close their sessions. */
  async end(): Promise<LoadReport> {
    await using program = this.#program
    program.child.stdin!.end('stop\n')
    const [, report] = await program.awaitOutput(/\n(.*)\n/, timeoutMs)
    return JSON.parse(report!) as LoadReport
  }

  dispose(): Promise<void> {
    return this.#program.kill()
  }
}
