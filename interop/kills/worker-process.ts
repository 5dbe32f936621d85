/** A worker's process and journal, as the run sees them. */
import { join } from 'node:path'
import { ChildProgram } from '../../harness/child-program.ts'
import { Journal } from './journal.ts'
import { nowUs } from './events.ts'
import type { WorkerPlan } from './worker/main.ts'

const program = join(import.meta.dirname, 'worker/main.ts')

/** A period in which a process was suspended, on the machine's monotonic clock. */
export interface Pause {
  readonly fromUs: number
  readonly toUs: number
}

/** The client rightly warns when it starts while a majority of the servers is down. */
const unreachableWarning =
  /^.*ZooKeeperWarning: ConnectionLoss: No ZooKeeper server was reached.*(\n\(Use `node --trace-warnings.*)?/gm

export class WorkerProcess {
  readonly name: string
  readonly journal: Journal
  readonly pauses: Pause[] = []
  readonly #program: ChildProgram

  #stoppedAtUs: number | undefined
  #killedAtUs: number | undefined
  #isMeantToEnd = false

  static async start(
    directory: string,
    plan: Omit<WorkerPlan, 'journalFile'>,
  ): Promise<WorkerProcess> {
    const journalFile = join(directory, `${plan.name}.jsonl`)

    const full: WorkerPlan = { ...plan, journalFile }
    const child = await ChildProgram.start({
      command: process.execPath,
      args: ['--conditions=source', program, JSON.stringify(full)],
      logFile: join(directory, `${plan.name}.log`),
    })
    return new WorkerProcess(plan.name, child, new Journal(journalFile))
  }

  private constructor(name: string, child: ChildProgram, journal: Journal) {
    this.name = name
    this.#program = child
    this.journal = journal
  }

  get isRunning(): boolean {
    return this.#program.isRunning
  }

  /** Whether the worker was killed, so that its journal may be incomplete. */
  get wasKilled(): boolean {
    return this.#isMeantToEnd && this.journal.last('closed') === undefined
  }

  /** The output of a worker that ended by itself or printed an unexpected warning. */
  get problem(): string | undefined {
    const output = this.#program.output.trim()
    const { signalCode, exitCode } = this.#program.child
    if (!this.isRunning && !this.#isMeantToEnd)
      return `${this.name} ended by itself (${signalCode ?? exitCode}): ${output}`
    const unexpected = output.replaceAll(unreachableWarning, '').trim()
    return unexpected === '' ? undefined : `${this.name} says ${unexpected}`
  }

  /** A time by which the worker had exited, or undefined if it was not killed. */
  get killedAtUs(): number | undefined {
    return this.wasKilled ? this.#killedAtUs : undefined
  }

  async kill(): Promise<void> {
    this.#isMeantToEnd = true
    await this.#program.kill()
    this.#killedAtUs = nowUs()
  }

  suspend(): void {
    this.#program.signal('SIGSTOP')
    this.#stoppedAtUs = nowUs()
  }

  resume(): void {
    if (this.#stoppedAtUs === undefined) return
    this.pauses.push({ fromUs: this.#stoppedAtUs, toUs: nowUs() })
    this.#stoppedAtUs = undefined
    this.#program.signal('SIGCONT')
  }

  /** Tells the worker to start no new work. */
  rest(): void {
    this.#program.signal('SIGUSR2')
  }

  /** Tells the worker to close its recipes and its session. */
  leave(): void {
    this.#isMeantToEnd = true
    this.#program.signal('SIGTERM')
  }

  get ended(): Promise<unknown> {
    return this.#program.exited
  }
}
