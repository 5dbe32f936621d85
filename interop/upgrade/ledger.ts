/** One session of Quorate's client that appends numbered entries to a node, and owns an ephemeral child of it. No call may fail. */
import assert from 'node:assert/strict'
import { setTimeout as delay } from 'node:timers/promises'
import type { ZooKeeper } from '@quorate/client'
import { until } from '../../harness/wait.ts'

export class Ledger {
  count = 0
  readonly #zk: ZooKeeper
  readonly #path: string
  readonly #loop: Promise<void>
  #isStopped = false

  /** It writes until {@link finish}, or until the client is closed. */
  constructor(zk: ZooKeeper, path: string) {
    this.#zk = zk
    this.#path = path
    this.#loop = this.#write()
    this.#loop.catch(() => (this.#isStopped = true))
  }

  async awaitProgress(): Promise<void> {
    const goal = this.count + 5
    await until(() => this.#isStopped || this.count >= goal)
    if (this.#isStopped) await this.#loop
  }

  finish(): Promise<void> {
    this.#isStopped = true
    return this.#loop
  }

  /** The reader's server must have every entry, and the ephemeral node. */
  async assertComplete(reader: ZooKeeper): Promise<void> {
    const path = this.#path
    await reader.sync(path)
    const { version, numChildren } = (await reader.exists(path))!
    assert.deepEqual([version, numChildren], [this.count, this.count + 1])
    assert.equal((await reader.exists(`${path}/owner`))?.ephemeralOwner, this.#zk.sessionId)
    await Promise.all(
      Array.from({ length: this.count }, async (_, at) =>
        assert.equal(await reader.get(`${path}/${at}`), valueOf(at)),
      ),
    )
  }

  async #write(): Promise<void> {
    const [zk, path] = [this.#zk, this.#path]
    await zk.create(`${path}/owner`, '', { ephemeral: true, createParents: true })
    for (; !this.#isStopped; await delay(20)) {
      const version = this.count
      await zk
        .transaction()
        .set(path, '', { version })
        .create(`${path}/${version}`, valueOf(version))
        .commit()
      this.count++
    }
  }
}

/** Every tenth value is too long for a store to keep it with its node. */
function valueOf(number: number): string {
  return `${number}`.padEnd(number % 10 === 0 ? 700 : 50)
}
