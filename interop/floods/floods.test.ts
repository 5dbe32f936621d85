/** One client floods beside twenty ordinary ones. `quorate top` names it, a limit contains it, and every session survives. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Traffic } from '@quorate/admin/v1/contract/traffic'
import { ZooKeeper } from '@quorate/client'
import { adminSettings } from '../../harness/admin-api.ts'
import { Ensemble, threeServers } from '../../harness/ensemble.ts'
import { quorate } from '../../harness/quorate-server.ts'
import { scratchDirectory } from '../../harness/scratch.ts'
import { eventually } from '../../harness/wait.ts'

const passwordFile = join(scratchDirectory('floods'), 'password')
writeFileSync(passwordFile, 'harness', { mode: 0o600 })
const rate = 40
const value = (bytes: number): string => 'x'.repeat(bytes)

interface Flood {
  readonly depth: number
  readonly prepare?: (zk: ZooKeeper, path: string) => Promise<unknown>
  readonly send: (zk: ZooKeeper, path: string, connect: () => ZooKeeper) => Promise<unknown>
}

const floods: Record<string, Flood> = {
  writes: { depth: 40, send: (zk, path) => zk.set(path, value(10_000)) },
  reads: { depth: 40, send: (zk, path) => zk.get(path) },
  values: { depth: 8, send: (zk, path) => zk.set(path, value(200_000)) },
  listings: {
    depth: 20,
    prepare: (zk, path) =>
      Promise.all(Array.from({ length: 2_000 }, (_, at) => zk.create(`${path}/child-${at}`, ''))),
    send: (zk, path) => zk.children(path),
  },
  watches: {
    depth: 40,
    send: (zk, path) => zk.exists(`${path}/${Math.random()}`, { watch: true }),
  },
  connections: {
    depth: 8,
    async send(_, path, connect) {
      await using zk = connect()
      await zk.get(path)
    },
  },
}

const modes = { plain: {}, partitioned: { 'quorate.partitions': '/floods/*' } }

for (const [mode, settings] of Object.entries(modes))
  test(`floods of a ${mode} ensemble`, async (context) => {
    await using ensemble = await Ensemble.start({
      ...threeServers,
      configuration: Object.entries({
        ...adminSettings,
        'quorate.admin.requestsPerSecond': '0',
        ...settings,
      }).map((it) => it.join('=')),
    })
    await using clients = new AsyncDisposableStack()
    const addresses = ensemble.members.map((it) => `127.0.0.1:${it.port}`)
    const login = ['--digest-user', 'super', '--digest-password-file', passwordFile]
    const command = async (...args: string[]): Promise<string> => {
      const { status, output, errors } = await quorate.run([
        ...args,
        '--server',
        addresses[0]!,
        ...login,
      ])
      assert.equal(status, 0, errors)
      return output
    }
    const losses: string[] = []
    const connect = (name: string, at: number) =>
      new ZooKeeper(addresses[at % 3]!, { name, timeout: 10_000 })
    const watched = (name: string, at: number): ZooKeeper => {
      const zk = clients.use(connect(name, at))
      zk.on(
        'state',
        ({ state }) =>
          (/connect(ing|ed)$|closed/.test(state) && state !== 'disconnected') ||
          losses.push(`${name} ${state}`),
      )
      return zk
    }
    const ordinary = Array.from({ length: 20 }, (_, at) => watched(`ordinary-${at}`, at))
    await Promise.all(ordinary.map((zk, at) => zk.create(`/ordinary-${at}`, '')))
    await ordinary[0]!.create('/floods', '')
    const work = () => Promise.all(ordinary.map((zk, at) => zk.set(`/ordinary-${at}`, 'x')))

    for (const [index, [kind, { depth, prepare, send }]] of Object.entries(floods).entries())
      await context.test(kind, async () => {
        const path = `/floods/${kind}`
        const name = `noisy-${kind}`
        await ordinary[1]!.create(path, '')
        await prepare?.(ordinary[1]!, path)
        const noisy = watched(name, 1)
        const stopped = new AbortController()
        let count = 0
        const loops = Array.from({ length: depth }, async () => {
          for (; !stopped.signal.aborted; count++) await send(noisy, path, () => connect(name, 1))
        })
        const working = (async () => {
          while (!stopped.signal.aborted) await Promise.all([work(), sleep(200)])
        })()
        try {
          // The first call loads the admin application, which takes as long as the machine needs. The bound is on the traffic window.
          if (index === 0) await command('top', '--once')
          const beganMs = performance.now()
          await eventually({ what: `top to name ${name}`, timeoutMs: 5_000 }, async () => {
            const { clients: rows, paths } = JSON.parse(
              await command('top', '--once', '--json'),
            ) as Traffic
            const isNamed = rows.slice(0, 3).some((it) => it.name === name && it.path === path)
            return (isNamed && paths.some((it) => it.path === path)) || undefined
          })
          assert.ok(performance.now() - beganMs <= 5_000, 'top takes at most 5 s')
          await command('limits', 'set', '--path', path, '--requests', String(rate))
          // Requests that were in flight are answered first.
          await eventually(
            { what: 'the limit to contain the flood', timeoutMs: 10_000 },
            async () => {
              const before = count
              const startMs = performance.now()
              await sleep(1_000)
              const allowed = (rate * (performance.now() - startMs)) / 1_000
              return (count > before && count - before <= 1.3 * allowed) || undefined
            },
          )
          await command('limits', 'remove', '--path', path)
        } finally {
          stopped.abort()
          await Promise.all([...loops, working])
        }
        await noisy.close()
        assert.deepEqual(losses, [])
      })
  })
