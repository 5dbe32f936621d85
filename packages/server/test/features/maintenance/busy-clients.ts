/** Quorate clients that write without a pause, and check that they notice nothing. */
import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { until } from '../../../../../harness/wait.ts'

export class BusyClients {
  readonly #counts: number[] = []
  readonly #runs: Promise<void>[] = []
  readonly #problems: unknown[] = []
  #isRunning = true

  /** Starts one client for each path, which it creates. Each also owns an ephemeral node. */
  static async start(
    t: TestContext,
    ports: readonly number[],
    paths: readonly string[],
  ): Promise<BusyClients> {
    const clients = new BusyClients()
    const servers = ports.map((port) => `127.0.0.1:${port}`).join(',')
    for (const [index, path] of paths.entries()) {
      const client = new ZooKeeper(servers, { timeout: 30_000, deadlineMs: 60_000 })
      t.after(() => client.close())
      await client.create(path)
      await client.create(`${path}/owner`, '', { ephemeral: true })
      client.on('state', (state) => clients.#isRunning && clients.#problems.push(state))
      clients.#counts.push(0)
      clients.#runs.push(clients.#write(client, path, index))
    }
    return clients
  }

  /** Waits until every client has written again. */
  async progress(): Promise<void> {
    const before = [...this.#counts]
    await until(() => {
      assert.deepEqual(this.#problems, [])
      return this.#counts.every((count, index) => count > before.at(index)! + 1)
    })
  }

  /** Checks that no call failed, no state changed, and each write was applied once. */
  async finish(): Promise<void> {
    await this.progress()
    this.#isRunning = false
    await Promise.all(this.#runs)
    assert.deepEqual(this.#problems, [])
  }

  async #write(client: ZooKeeper, path: string, index: number): Promise<void> {
    try {
      for (let version = 0; this.#isRunning; version++) {
        this.#counts[index] = version + 1
        await client.set(path, 'x', { version })
      }
      assert.ok(await client.exists(`${path}/owner`))
    } catch (error) {
      this.#problems.push(error)
    }
    await client.close()
  }
}
