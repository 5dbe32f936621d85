/** Writers that must never pause, and the work that uses `dataDir`, which may wait or fail while the disk stalls. */
import assert from 'node:assert/strict'
import { setTimeout as delay } from 'node:timers/promises'
import type { ZooKeeper } from '@quorate/client'
import { adminRequest } from '../../harness/admin-api.ts'
import { fourLetterWord } from '../../harness/four-letter-words.ts'
import type { ServerProcess } from '../../harness/server-process.ts'
import { until } from '../../harness/wait.ts'
import type { StalledServers } from './stalled-servers.ts'

const unit = '/tenants/a'
const monitoredPaths = [
  '/metrics',
  '/v1/ensemble',
  '/commands/srvr',
  '/commands/dirs',
  '/commands/lsnp',
]

export class Workload implements AsyncDisposable {
  slowestWriteMs = 0
  /** Failed writes, and changes of any client's state. */
  readonly incidents: string[] = []
  readonly #servers: StalledServers
  readonly #stopping = new AbortController()
  readonly #loops: Promise<void>[] = []
  /** `done`, or why the task has not been done lately. */
  readonly #outcomeByTask = new Map<string, string>()

  constructor(servers: StalledServers) {
    this.#servers = servers
  }

  /** Fills the journal beyond its cache, and has the servers load their HTTP code. */
  async prepare(): Promise<void> {
    const zk = this.#servers.connect(this.#servers.stalled[0]!)
    await zk.create(`${unit}/quiet`, '', { createParents: true })
    for (let count = 0; count < 60; count++) await zk.set(unit, 'x'.repeat(100_000))
    for (const server of this.#servers.stalled) await adminRequest(server, '/v1/whoami')
  }

  async start(): Promise<void> {
    const { stalled, spare, hasKeeperApi } = this.#servers
    const words = ['conf', 'dirs', 'mntr', ...(hasKeeperApi ? ['lgif'] : [])]
    for (const server of stalled) {
      const writer = await this.#connect(server)
      const reader = await this.#connect(server)
      const { name } = server
      const value = 'x'.repeat(40_000 / stalled.length)
      this.#repeat(`write on ${name}`, 250, () => this.#write(writer, value))
      this.#repeat(`write beside reads on ${name}`, 500, () => this.#write(reader, ''))
      this.#repeat(`history on ${name}`, 5_000, async () => {
        // The search starts at the node's last change, and passes through the whole journal.
        await reader.set(`${unit}/quiet`, '')
        await reader.history(`${unit}/quiet`, { limit: 1_000 })
      })
      this.#repeat(`stream on ${name}`, 3_000, async () => {
        for await (const { type } of reader.changes(unit)) if (type === 'changed') break
      })
      this.#repeat(`snapshot on ${name}`, 3_000, () => adminRequest(server, '/commands/snapshot'))
      this.#repeat(`monitoring of ${name}`, 4_000, () => monitor(server, words))
    }
    const zk = await this.#connect(stalled[0]!)
    if (spare !== undefined) this.#repeat('catch-up', 15_000, () => fallBehind(spare, zk))
  }

  /** Waits until every task has succeeded once more. */
  async untilAllDone(): Promise<void> {
    const outcomes = this.#outcomeByTask
    for (const task of outcomes.keys()) outcomes.set(task, 'waiting')
    const open = () => [...outcomes].filter(([, outcome]) => outcome !== 'done')
    await until(() => open().length === 0, { what: 'all tasks', explain: () => open().join('\n') })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopping.abort()
    // A stream waits for one more change.
    const zk = this.#servers.connect(this.#servers.stalled[0]!)
    const nudge = setInterval(() => void zk.set(unit, '').catch(() => {}), 250)
    await Promise.race([Promise.all(this.#loops), delay(30_000, undefined, { ref: false })])
    clearInterval(nudge)
  }

  async #connect(server: ServerProcess): Promise<ZooKeeper> {
    const zk = this.#servers.connect(server)
    await zk.sync(unit)
    zk.on('state', ({ state }) => this.incidents.push(`${state} on ${server.name}`))
    return zk
  }

  async #write(zk: ZooKeeper, value: string): Promise<void> {
    const startMs = performance.now()
    await zk.set(unit, value).catch((error: Error) => this.incidents.push(error.message))
    this.slowestWriteMs = Math.max(this.slowestWriteMs, Math.round(performance.now() - startMs))
  }

  #repeat(task: string, pauseMs: number, run: () => Promise<unknown>): void {
    const { signal } = this.#stopping
    const outcomes = this.#outcomeByTask.set(task, 'waiting')
    const loop = async (): Promise<void> => {
      while (!signal.aborted) {
        const outcome = await run().then(() => 'done', String)
        if (outcomes.get(task) !== 'done') outcomes.set(task, outcome)
        await delay(pauseMs, undefined, { signal }).catch(() => {})
      }
    }
    this.#loops.push(loop())
  }
}

async function monitor(server: ServerProcess, words: readonly string[]): Promise<void> {
  await Promise.all([
    ...words.map(async (word) => assert.match(await fourLetterWord(server.port, word), /[1-9]/)),
    ...monitoredPaths.map((path) => adminRequest(server, path)),
  ])
}

/** The follower misses more transactions than the leader keeps in memory. */
async function fallBehind(follower: ServerProcess, zk: ZooKeeper): Promise<void> {
  await follower.kill()
  await Promise.all(Array.from({ length: 600 }, () => zk.set(unit, '')))
  await follower.start()
  await follower.awaitServing()
}
