/**
 * Three servers whose memory is full stay within their budget, children included, through everything that an operator or a failure asks
 * of them. `INTEROP_MEMORY` selects other modes: the words of `ModeServers`, and `large` for large values, as in `paxos,tls,large`.
 */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { readdirSync, statSync, truncateSync } from 'node:fs'
import { join } from 'node:path'
import { it } from 'node:test'
import type { ZooKeeper } from '@quorate/client'
import { adminLogin, adminRequest } from '../../harness/admin-api.ts'
import { peakMebibytes } from '../../harness/memory-meter.ts'
import { quorate } from '../../harness/quorate-server.ts'
import type { ServerProcess } from '../../harness/server-process.ts'
import { until } from '../../harness/wait.ts'
import { ModeServers } from '../mode-servers.ts'

const budgetMebibytes = 384
const modes = process.env['INTEROP_MEMORY']?.split(' ') ?? ['zab,large', 'raft']
const units = ['a', 'b', 'c', 'd'].map((name) => `/tenants/${name}`)

for (const mode of modes)
  it(`stays within a full memory budget at every stage: ${mode}`, async (t) => {
    await using servers = new ModeServers(mode, ['large'])
    const group = await servers.start([
      `quorate.memoryBytesMax=${budgetMebibytes * 2 ** 20}`,
      'quorate.backup.interval=1h',
      ...(servers.has('rocksdb') ? ['quorate.storage=rocksdb'] : []),
    ])
    const leader = await group.awaitLeader()
    const follower = group.members.find((member) => member !== leader)!
    const exceeded: string[] = []
    for (const [stage, work] of Object.entries(stagesOf(servers, { leader, follower }))) {
      const peaks = await peakMebibytes(group.members, work)
      const line = `${stage}: ${peaks.join(', ')} MiB`
      t.diagnostic(line)
      if (Math.max(...peaks) > budgetMebibytes) exceeded.push(line)
    }
    assert.deepEqual(exceeded, [])
  })

function stagesOf(
  servers: ModeServers,
  { leader, follower }: Readonly<Record<'leader' | 'follower', ServerProcess>>,
): Readonly<Record<string, () => Promise<unknown>>> {
  const load = new Load(servers, servers.connect({}, leader.address))
  const command = async (...args: string[]): Promise<void> => {
    const [user, password] = adminLogin.split(':')
    const login = ['--server', leader.address, '--digest-user', user!, ...servers.mode.commandFlags]
    const environment = { QUORATE_DIGEST_PASSWORD: password! }
    const result = await quorate.run([...args, ...login], { environment, timeoutMs: 300_000 })
    assert.equal(result.status, 0, result.errors)
  }
  const backUp = (): Promise<void> => command('backup', servers.group.directory)
  const restart = async (meanwhile?: () => unknown): Promise<void> => {
    await follower.kill()
    await meanwhile?.()
    await follower.restart()
    await servers.awaitSettled()
  }
  return {
    fill: () => load.fill(),
    'scheduled backup': () => adminRequest(leader, '/v1/backups', {}),
    'quorate backup': backUp,
    'catch-up from memory': () => restart(() => load.rewrite(14)),
    'catch-up by log': () => restart(() => load.rewrite(48)),
    'snapshot load and log replay': () => restart(),
    async 'stalled follower'() {
      await follower.suspend()
      await load.rewrite(128)
    },
    async 'restart of the majority'() {
      const others = servers.group.members.filter((member) => member !== follower)
      for (const member of others) member.configure('snapshotSizeFactor', '-1')
      await Promise.all(others.map((member) => member.kill()))
      await Promise.all(others.map((member) => member.restart()))
    },
    async 'catch-up by snapshot, with the old tree'() {
      follower.resume()
      await follower.program.awaitOutput(/using SNAP/)
      await follower.awaitServing()
      await servers.awaitSettled()
    },
    async repair() {
      await restart(() => damage(follower))
      await follower.program.awaitOutput(/(?:DATA|STORE)_REPAIRED/)
    },
    async 'runbook during a backup'() {
      await command('du', '/')
      const deletes = units.slice(2).map((unit) => command('delete', '--recursive', unit))
      await Promise.all([backUp(), ...deletes])
      await until(() => load.grow())
    },
  }
}

class Load {
  readonly #zk: ZooKeeper
  readonly #isStored: boolean
  readonly #value: string
  readonly #batchNodes: number
  readonly #rewritten = randomBytes(250_000).toString('hex')
  #batchCount = 0
  #snapshotBytes = 0

  constructor(servers: ModeServers, zk: ZooKeeper) {
    this.#zk = zk
    this.#isStored = servers.has('rocksdb')
    this.#value = randomBytes(servers.has('large') ? 450_000 : 150).toString('hex')
    this.#batchNodes = servers.has('large') ? 1 : 1_000
  }

  /** Until the refusals outlast a garbage collection. A stored tree is never refused, and only has to exceed its cache. */
  async fill(): Promise<void> {
    for (const path of ['/tenants', ...units]) await this.#zk.create(path, this.#rewritten)
    const bytesMax = this.#isStored ? budgetMebibytes * 2 ** 19 : Infinity
    let grownAtMs = 0
    const isFull = async (): Promise<boolean> => {
      while (this.#snapshotBytes < bytesMax && (await this.grow())) grownAtMs = performance.now()
      return performance.now() - grownAtMs > 2_000
    }
    await until(isFull, { timeoutMs: 300_000 })
  }

  /** @returns false if the server refuses new nodes */
  async grow(): Promise<boolean> {
    const parent = `${units[this.#batchCount % units.length]}/${this.#batchCount++}`
    const batch = this.#zk.transaction().create(parent)
    for (let i = 0; i < this.#batchNodes; i++) batch.create(`${parent}/${i}`, this.#value)
    try {
      await batch.commit()
    } catch (error) {
      assert.match(String((error as { code: unknown }).code), /SystemError|NoNode/)
      return false
    }
    this.#snapshotBytes += this.#batchNodes * (this.#value.length + 95)
    return true
  }

  /** Adds only to the log. A leader keeps up to 16 MiB of it in memory. */
  async rewrite(mebibytes: number): Promise<void> {
    const value = this.#rewritten
    for (let bytes = 0; bytes < mebibytes * 2 ** 20; bytes += units.length * value.length)
      await Promise.all(units.map((unit) => this.#zk.set(unit, value)))
  }
}

/** Cuts the end off each snapshot and table, so that the server loads most of its data before it finds the damage. */
function damage({ dataDirectory }: ServerProcess): void {
  for (const name of readdirSync(dataDirectory, { recursive: true, encoding: 'utf8' })) {
    const path = join(dataDirectory, name)
    if (/\/snapshot\.\w+$|\.sst$/.test(name))
      truncateSync(path, Math.floor(0.95 * statSync(path).size))
  }
}
