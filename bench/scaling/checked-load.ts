/** Sessions that read and write at a fixed pace, and measure the pauses between their writes. */
import { setTimeout as elapsed } from 'node:timers/promises'
import { ZooKeeper } from '@quorate/client'
import type { ServerProcess } from '../../harness/server-process.ts'
import { WriteLoad } from '../../harness/write-load.ts'

const sessionCount = 140
const roundMs = 200
const readsPerRound = 4
export const value: string = 'x'.repeat(100)

const root = '/acknowledged'
const sessionTimeoutMs = 10_000

export type Pauses = {
  /** The longest time in which no session had a write acknowledged. */
  readonly ensembleMs: number
  /** The longest time that one session took for a write, including reconnections and retries. */
  readonly sessionMs: number
}

export class CheckedLoad {
  readonly #sessions: readonly ZooKeeper[]
  /** One for each session. */
  readonly #loads = Array.from(
    { length: sessionCount },
    (_, index) =>
      new WriteLoad(`${root}/${index}`, {
        valueBytes: value.length,
        isPlain: true,
        isRetried: ({ code }) => code === 'ConnectionLoss',
      }),
  )

  constructor(addresses: string) {
    const options = { followConfig: true, timeout: sessionTimeoutMs, deadlineMs: 60_000 }
    this.#sessions = Array.from({ length: sessionCount }, () => new ZooKeeper(addresses, options))
  }

  get acknowledgedCount(): number {
    return this.#loads.reduce((sum, load) => sum + load.acknowledgedCount, 0)
  }

  async open(): Promise<void> {
    await this.#sessions[0]!.create(root, '')
    // A load's first write also creates its parent nodes, which must not count as a pause.
    await Promise.all(this.#sessions.map((zk, index) => this.#loads[index]!.write(zk, 1)))
  }

  /** Applies the load from one round before `action` until two rounds after it. */
  async during(action: () => Promise<unknown>): Promise<Pauses> {
    const pauses = { ensembleMs: 0, sessionMs: 0 }
    const done = new AbortController()
    let lastAckMs = performance.now()
    const loops = this.#sessions.map(async (zk, index) => {
      let dueMs = performance.now() + (index * roundMs) / sessionCount
      while (!done.signal.aborted) {
        await elapsed(Math.max(0, dueMs - performance.now()))
        const startMs = performance.now()
        await this.#loads[index]!.write(zk, 1)
        const nowMs = performance.now()
        pauses.ensembleMs = Math.max(pauses.ensembleMs, nowMs - lastAckMs)
        pauses.sessionMs = Math.max(pauses.sessionMs, nowMs - startMs)
        lastAckMs = nowMs
        for (let i = 0; i < readsPerRound; i++) await zk.get(root)
        // Missed rounds are skipped, so that the sessions stay spread over the round.
        do dueMs += roundMs
        while (dueMs <= performance.now())
      }
    })
    const act = async (): Promise<void> => {
      await elapsed(roundMs)
      await action()
      await elapsed(2 * roundMs)
    }
    await Promise.all([act().finally(() => done.abort()), ...loops])
    return pauses
  }

  /** @throws Error if a session has expired, or one of the servers lacks an acknowledged write */
  async verify(servers: readonly ServerProcess[]): Promise<void> {
    // These sessions are never renewed, so a call fails if one has expired.
    await Promise.all(this.#sessions.map((zk) => zk.sync()))
    for (const { address } of servers) {
      await using zk = new ZooKeeper(address, { deadlineMs: 60_000 })
      for (const load of this.#loads) await load.verify(zk)
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.allSettled(this.#sessions.map((zk) => zk.close({ deadlineMs: 2_000 })))
  }
}
