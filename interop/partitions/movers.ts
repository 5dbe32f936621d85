/** Moves units between all groups, including the root, without a pause: one by the command, and two more by the request behind it. */
import { quorate } from '../../harness/quorate-server.ts'
import type { PartitionOperator } from '../../harness/partition-operator.ts'
import { dataGroupCount } from './partitioned-ensemble.ts'

/** @returns whether the unit has arrived */
type Move = (unit: string, to: number) => Promise<boolean>

const commandTimeoutMs = 90_000
/** The command reports these when a server is killed at the wrong moment. */
const interrupted = /PARTITION_MOVE_ABANDONED|SERVER_UNREACHABLE/

export class Movers {
  /** Completed moves only. */
  readonly countByUnit: Map<string, number>
  commandCount = 0
  interruptedCount = 0
  readonly #operator: PartitionOperator
  readonly #connectString: string
  /** The units that no mover has at the moment. */
  readonly #waiting: string[]
  readonly #loops: Promise<unknown>
  #isStopped = false
  #failure: Error | undefined

  constructor(operator: PartitionOperator, connectString: string, units: readonly string[]) {
    this.#operator = operator
    this.#connectString = connectString
    this.#waiting = [...units]
    this.countByUnit = new Map(units.map((unit) => [unit, 0]))
    const byCommand: Move = (unit, to) => this.#moveByCommand(unit, to)
    const byRequest: Move = async (unit, to) => (await operator.move(unit, to)) === to
    this.#loops = Promise.all(
      [byCommand, byRequest, byRequest].map((move) =>
        this.#run(move).catch((error: Error) => (this.#failure ??= error)),
      ),
    )
  }

  /** @throws Error if a move has failed for another reason than a kill */
  assertRunning(): void {
    if (this.#failure !== undefined) throw this.#failure
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    await this.#loops
  }

  async #run(move: Move): Promise<void> {
    while (!this.#isStopped) {
      const unit = this.#waiting.shift()!
      const count = this.countByUnit.get(unit)!
      const { group } = await this.#operator.ask('unit', { unit })
      // The step varies, so that every pair of groups occurs.
      const to = (group + 1 + (count % dataGroupCount)) % (dataGroupCount + 1)
      if (await move(unit, to)) this.countByUnit.set(unit, count + 1)
      else this.interruptedCount++
      this.#waiting.push(unit)
    }
  }

  async #moveByCommand(unit: string, to: number): Promise<boolean> {
    const args = ['partitions', 'move', unit, String(to), '--server', this.#connectString]
    const { status, errors } = await quorate.run(args, { timeoutMs: commandTimeoutMs })
    if (status === 0) this.commandCount++
    else if (!interrupted.test(errors))
      throw new Error(`quorate ${args.join(' ')} exited with ${status}: ${errors}`)
    return status === 0
  }
}
