// Runs in a process of its own, because it sets the clock.
/**
 * Seeded mixtures of backups and disasters. Set `PROPERTY_SEED` for other ones.
 *
 * 1. The last good backup of each history survives, and the history restores every write that any of its backups has had.
 * 2. A restore gives a state that existed, or refuses. Unless it warns, a time by a correct clock gives the state of that time.
 * 3. Only a change of the data begins a new history, and nothing is written to an empty mount point.
 */
import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { dirname } from 'node:path'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { BackedUpServer, partitioned, type Restored, type State } from './backed-up-server.ts'

const firstSeed = Number(process.env['PROPERTY_SEED'] ?? 1)
const stepCount = 40
const offsetsMs = [0, 0, 3_600_000, -3_600_000, 30 * 86_400_000, -400 * 86_400_000]

function startsWith(state: State, prefix: State): boolean {
  return prefix.every((each, i) => state[i] === each)
}

class Disasters {
  readonly #server: BackedUpServer
  readonly #states: State[] = [[]]
  readonly #lastByHistory = new Map<string, { readonly path: string; readonly state: State }>()
  readonly #marks: { time: string; history: string; state: State | undefined }[] = []
  readonly #rollbacks: (() => void)[] = []
  /** The history that the next backup must continue. */
  #history: string | undefined

  constructor(server: BackedUpServer) {
    this.#server = server
  }

  async write(choice: number): Promise<void> {
    await this.#server.write(1 + (choice % 9))
  }

  async backUp(): Promise<void> {
    const server = this.#server
    if (!server.isMounted) return await assert.rejects(server.backUp(), /are gone/)
    const { state } = server
    const time = await server.mark()
    const { path } = await server.backUp()
    const chain = dirname(path)
    assert.equal(chain, this.#history ?? chain)
    assert.ok(startsWith(state, this.#lastByHistory.get(chain)?.state ?? []), 'two pasts')
    this.#history = chain
    this.#lastByHistory.set(chain, { path, state })
    this.#marks.push({
      time,
      history: chain,
      state: server.clockOffsetMs === 0 ? state : undefined,
    })
  }

  async stepClock(choice: number): Promise<void> {
    this.#server.clockOffsetMs = offsetsMs[choice % offsetsMs.length]
    await this.write(choice)
  }

  toggleVolume(): Promise<void> {
    return this.#server.setMounted(!this.#server.isMounted)
  }

  purge(): Promise<void> {
    return this.#server.purge()
  }

  async restart(choice: number): Promise<void> {
    await this.stopAndCheck(choice)
    this.#rollbacks.push(this.#server.saveDisk())
    await this.#server.start()
  }

  wipe(choice: number): Promise<void> {
    return this.#replaceData(choice, () => this.#server.wipe())
  }

  rollBack(choice: number): Promise<void> {
    return this.#replaceData(choice, this.#rollbacks[choice % this.#rollbacks.length])
  }

  /** A restored or copied server knows of no earlier backups, so it needs the volume for its first one. */
  async restore(choice: number): Promise<void> {
    const server = this.#server
    await server.setMounted(true)
    await this.#replaceData(choice, () =>
      server.restoreInPlace(server.histories[choice % server.histories.length]),
    )
    await this.backUp()
  }

  async runCopy(choice: number): Promise<void> {
    const server = this.#server
    const { dataDir, state } = server
    const chain = this.#history
    await server.setMounted(true)
    await this.#replaceData(choice, () => void (server.dataDir = server.copyData()))
    await this.backUp()
    await this.#replaceData(choice, () => void Object.assign(server, { dataDir, state }))
    this.#history = chain
  }

  async stopAndCheck(choice: number): Promise<void> {
    const server = this.#server
    await server.stop({ archives: choice % 2 === 0 })
    this.#states.push(server.state)
    if (!server.isMounted) return
    for (const [chain, last] of this.#lastByHistory) {
      const { state, notices } = await this.#restore(chain)
      assert.ok(state !== undefined && startsWith(state, last.state), `${chain}: ${notices}`)
      const saved = server.log.lines.filter(({ code }) => code === 'BACKUP_SAVED')
      const isLast = saved.findLast((it) => it.message.includes(chain))!.message.includes(last.path)
      assert.ok(!isLast || existsSync(last.path), last.path)
    }
    const latest = await this.#restore(server.directory)
    if (server.histories.length > 1) assert.notDeepEqual(latest.state, [])
    for (const { time, history: chain, state } of this.#marks.slice(-3)) {
      await this.#restore(server.directory, '--to-time', time)
      const found = await this.#restore(chain, '--to-time', time)
      if (found.notices === '') assert.deepEqual(found.state, state ?? found.state, time)
    }
  }

  async #restore(from: string, ...args: string[]): Promise<Restored> {
    const { state, notices } = await this.#server.restore(from, ...args)
    if (state === undefined) assert.match(notices, /BACKUP_(AMBIGUOUS|POINT_UNREACHABLE)/)
    else
      assert.ok(
        this.#states.some((each) => startsWith(each, state)),
        `${state.join()} never existed`,
      )
    return { state, notices }
  }

  async #replaceData(choice: number, replace: () => void | Promise<void>): Promise<void> {
    await this.stopAndCheck(choice)
    await replace()
    this.#history = undefined
    await this.#server.start()
    await this.write(choice)
  }
}

const common = [
  'write',
  'backUp',
  'backUp',
  'backUp',
  'stepClock',
  'stepClock',
  'toggleVolume',
  'restart',
  'rollBack',
  'restore',
  'runCopy',
] as const
const modes = [
  ['standalone', '', ['wipe', 'purge']],
  ['Zab', 'quorate.consensus=zab', ['wipe', 'purge']],
  ['Raft', 'quorate.consensus=raft', ['wipe', 'purge']],
  ['Paxos and RocksDB', 'quorate.consensus=paxos\nquorate.storage=rocksdb', []],
  ['partitioned', partitioned, ['purge']],
] as const

for (const [i, [mode, lines, more]] of modes.entries()) {
  const seed = firstSeed + i
  test(`backups survive disasters: ${mode}, seed ${seed}`, { timeout: 300_000 }, async (t) => {
    const server = await BackedUpServer.start(t, lines)
    server.comparesWithBucket = false
    const disasters = new Disasters(server)
    const step = fc.tuple(fc.constantFrom(...common, ...more), fc.nat(999))
    const steps = fc.sample(step, { seed, numRuns: stepCount, unbiased: true })
    await disasters.write(0)
    await disasters.restart(0)
    for (const [at, [name, choice]] of steps.entries())
      await disasters[name](choice).catch((cause: unknown) => {
        throw new Error(`After ${steps.slice(0, at + 1).join(' ')}`, { cause })
      })
    await server.setMounted(true)
    await disasters.backUp()
    await disasters.stopAndCheck(0)
  })
}
