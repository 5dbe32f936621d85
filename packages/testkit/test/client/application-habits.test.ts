/** What Node programs expect of any library, checked with a real server. */
import assert from 'node:assert/strict'
import { AsyncLocalStorage } from 'node:async_hooks'
import { after, describe, it } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { until } from '../../../../harness/wait.ts'
import { startServer } from '../../src/index.ts'

const server = await startServer()
after(() => server.close())

describe('JSON.stringify', () => {
  it('writes the owner in the Stat of every call as decimal text', async () => {
    const zk = await server.client()
    const { stat } = await zk.createWithStat('/json', '', { ephemeral: true })
    await using changes = zk.changes('/json', { initial: true })
    const results = [
      stat,
      await zk.exists('/json'),
      await zk.getWithStat('/json'),
      await zk.getAcl('/json'),
      await zk.childrenPage('/json'),
      await zk.multiRead([{ get: '/json' }]),
      await zk.transaction().set('/json', 'a').commit(),
      await zk.history('/json'),
      (await changes.next()).value,
    ]
    for (const result of results)
      assert.ok(JSON.stringify(result).includes(`"ephemeralOwner":"${stat.ephemeralOwner}"`))
  })

  it('leaves a Stat equal to a plain object', async () => {
    const stat = await (await server.client()).exists('/')
    assert.deepEqual(stat, { ...stat })
    assert.deepEqual(structuredClone(stat), stat)
  })
})

it('runs each listener in the context of the call that added it', async () => {
  const storage = new AsyncLocalStorage<string>()
  await using zk = new ZooKeeper(server.connectString)
  await storage.run('opener', () => Promise.all([zk.create('/a'), zk.create('/b')]))
  const seen: string[] = []
  const listener = ({ path }: { path: string }) => void seen.push(`${path} ${storage.getStore()}`)
  await storage.run('reader of a', () => zk.get('/a', { watch: listener }))
  await storage.run('reader of b', () => zk.addWatch('/b', { listener }))
  zk.on('change', listener)

  await storage.run('writer', () => Promise.all([zk.set('/a', ''), zk.set('/b', '')]))

  await until(() => seen.length === 4)
  assert.deepEqual(seen, ['/a undefined', '/a reader of a', '/b undefined', '/b reader of b'])
})

it("warns of an unknown option, as an application's client does", async (t) => {
  const emitWarning = t.mock.method(process, 'emitWarning', () => {})
  await (await server.client()).create('/misspelt', '', { sequence: true } as never)
  assert.match(String(emitWarning.mock.calls[0].arguments[0]), /Use "sequential"/)
})
