/** Clients that keep changing the nodes below some parents. No two writes have the same value, and many writes fail on purpose. */
import { setTimeout as delay } from 'node:timers/promises'
import { type ZooKeeper, ZooKeeperError } from '@quorate/client'
import { Random, seedOf } from '../differential/random.ts'

export interface WritersOptions {
  readonly seed: number
  readonly parents: readonly string[]
  connect(): ZooKeeper
  /** Whether a write that starts now belongs in `acknowledgedValues`. */
  isRecording(): boolean
}

const clientCount = 3
const loopsPerClient = 8
const namesPerParent = 20
/** Between two writes of a loop. It leaves the CPU to the processes that restart. */
const pauseMs = 120
const openAcl = [{ perms: 31, id: { scheme: 'world', id: 'anyone' } }]
const expectedCodes: ReadonlySet<string> = new Set([
  'NoNode',
  'NodeExists',
  'ConnectionLoss',
  'SessionExpired',
])

function ignoreExpected(error: unknown): void {
  if (!(error instanceof ZooKeeperError && expectedCodes.has(error.code))) throw error
}

export class Writers implements AsyncDisposable {
  readonly acknowledgedValues: string[] = []
  readonly #options: WritersOptions
  readonly #clients: readonly ZooKeeper[]
  readonly #loops: Promise<unknown>[] = []
  #valueCount = 0
  #isStopped = false
  #failure: unknown

  constructor(options: WritersOptions) {
    this.#options = options
    this.#clients = Array.from({ length: clientCount }, () => options.connect())
    for (const zk of this.#clients)
      for (let i = 0; i < loopsPerClient; i++)
        this.#repeat((random) => this.#write(zk, random.pick(options.parents), random))
    this.#repeat((random) => this.#visit(random))
  }

  /**
   * Makes `count` further writes at once. They share a parent, because a session's writes to different groups wait for each other.
   * @returns the number that succeeded
   */
  async burst(parent: string, count: number): Promise<number> {
    const random = new Random(seedOf(this.#options.seed, this.#valueCount))
    const write = () =>
      this.#write(random.pick(this.#clients), parent, random).then(() => true, ignoreExpected)
    return (await Promise.all(Array.from({ length: count }, write))).filter(Boolean).length
  }

  /** @throws the first unexpected error of a write */
  assertRunning(): void {
    if (this.#failure !== undefined) throw this.#failure
  }

  /** Waits for the writes in flight. */
  async finish(): Promise<void> {
    this.#isStopped = true
    await Promise.all(this.#loops)
    this.assertRunning()
    await this[Symbol.asyncDispose]()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopped = true
    await Promise.all(this.#clients.map((zk) => zk.close()))
  }

  #repeat(step: (random: Random) => Promise<unknown>): void {
    const random = new Random(seedOf(this.#options.seed, this.#loops.length))
    const loop = async (): Promise<void> => {
      while (!this.#isStopped) {
        await step(random).catch(ignoreExpected)
        await delay(random.below(2 * pauseMs))
      }
    }
    this.#loops.push(loop().catch((error: unknown) => (this.#failure ??= error)))
  }

  async #write(zk: ZooKeeper, parent: string, random: Random): Promise<void> {
    const path = `${parent}/n${random.below(namesPerParent)}`
    const isRecorded = this.#options.isRecording()
    const values: string[] = []
    const value = (): string => values[values.push(this.#newValue()) - 1]!
    const brief = `${parent}/brief`
    await random.pick<() => Promise<unknown>>([
      () => zk.create(path, value()),
      () => zk.create(path, value(), { ephemeral: true }),
      () => zk.set(path, value()),
      () => zk.set(parent, value()),
      () => zk.setAcl(path, openAcl),
      () => zk.delete(path),
      () => zk.transaction().set(parent, value()).delete(path).create(path, value()).commit(),
      () => zk.transaction().create(brief, value()).set(brief, value()).delete(brief).commit(),
    ])()
    if (isRecorded) this.acknowledgedValues.push(...values)
  }

  /** A short session, whose end deletes several nodes in one transaction. */
  async #visit(random: Random): Promise<void> {
    await using zk = this.#options.connect()
    for (let i = 0; i < 8; i++) {
      const path = `${random.pick(this.#options.parents)}/visitor-`
      await zk.create(path, this.#newValue(), { ephemeral: true, sequential: true })
    }
    await delay(random.below(200))
  }

  #newValue(): string {
    return `value ${this.#valueCount++}`
  }
}
