/** Recipes and watches while every member of a real ensemble in this process is drained and restarted. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { startEnsemble, type StartEnsembleOptions } from '@quorate/testkit'
import { until } from '../../../harness/wait.ts'
import { cache, LeaderLatch, Mutex } from '../src/index.ts'

const sasl = { username: 'app', password: 'secret' }
const ensembles: Record<string, StartEnsembleOptions> = {
  'with SASL': { saslUsers: { [sasl.username]: sasl.password } },
  'with TLS and RocksDB': { tls: true, storage: 'rocksdb', consensus: 'paxos' },
  'that is partitioned': {
    consensus: 'raft',
    settings: { 'quorate.partitions': '/units/*', 'quorate.partitions.groups': '2' },
  },
}

for (const [kind, options] of Object.entries(ensembles))
  it(
    `a client does not notice the rolling restart of an ensemble ${kind}`,
    { timeout: 120_000 },
    async () => {
      // At the kit's short tick, elections time out on a busy machine, and a log that is then truncated disconnects its clients.
      const settings = { tickTime: 2_000, ...options.settings }
      await using ensemble = await startEnsemble(3, { ...options, settings })
      const login = options.saslUsers === undefined ? {} : { sasl }
      const zk = await ensemble.client(login)
      const writer = await ensemble.client(login)
      const states: string[] = []
      for (const client of [zk, writer])
        client.on('state', ({ state, cause }) => states.push(`${state}: ${String(cause)}`))
      await zk.addAuth('digest', 'owner:secret')
      const identities = await zk.whoAmI()
      await zk.create('/units/items', '', { createParents: true })
      await using held = await new Mutex(zk, '/units/lock').acquire()
      await using latch = new LeaderLatch(zk, '/units/latch')
      await latch.start()
      const leadership = await latch.untilLeader()
      await using items = cache(zk, '/units/items')
      await using stream = zk.watch('/units/items', { recursive: true })
      await items.ready()
      const changes: string[] = []
      void (async () => {
        for await (const { type, path } of stream) changes.push(type === 'gap' ? type : path)
      })()

      const created: string[] = []
      const restarted = new AbortController()
      const writing = (async () => {
        while (!restarted.signal.aborted)
          created.push(await writer.create(`/units/items/${created.length}`, 'item'))
      })()
      const ports = new Set([zk.server?.port])
      try {
        for (const member of ensemble.members) {
          await member.restart({ drain: true })
          await ensemble.settled()
          // In a partitioned ensemble, the member must have rejoined the unit's group too.
          await (await member.client(login)).set('/units/items', '')
          ports.add(zk.server?.port)
        }
      } finally {
        restarted.abort()
        await writing
      }
      await items.sync()
      assert.deepEqual(states, [])
      assert.ok(ports.size > 1)
      assert.deepEqual(await zk.whoAmI(), identities)
      assert.deepEqual([held.lost.aborted, leadership.lost.aborted], [false, false])
      assert.deepEqual(
        created.filter((path) => items.get(path) !== 'item'),
        [],
      )
      if (options.settings === undefined) {
        await until(() => changes.includes(created.at(-1)!))
        assert.deepEqual(
          changes.filter((path) => path !== '/units/items'),
          created,
        )
      } else assert.ok(changes.includes('gap'))
    },
  )
