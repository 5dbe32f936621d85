/** Multi-step calls that are in flight when the client is closed, on a real server in this process. */
import assert from 'node:assert/strict'
import { after, before, it } from 'node:test'
import { startServer, type TestServer } from '@quorate/testkit'
import { ZooKeeper } from '../../src/node/index.ts'

let server: TestServer
let observer: ZooKeeper

before(async () => {
  server = await startServer()
  observer = new ZooKeeper(server.connectString)
  await observer.create('/old/a/b', '', { createParents: true })
  await observer.create('/count', '1')
})
after(async () => {
  await observer.close()
  await server.close()
})

it('a client that is closed right after its first calls carries them out, with all their steps', async () => {
  const zk = new ZooKeeper(server.connectString)
  const calls = [
    zk.create('/x', 'x'),
    zk.create('/deep/er/still', 'y', { createParents: true }),
    zk.update('/count', async (value) => Promise.resolve(`${value}0`)),
    zk.update('/new/one', () => 'z', { create: { createParents: true } }),
    zk.delete('/old', { recursive: true }),
  ]
  const values = zk.chroot('/').childrenWithValues('/')
  await zk.close()
  assert.equal(zk.state, 'closed')
  await Promise.all(calls)
  assert.ok((await values).length > 0)
  const paths = ['/x', '/deep/er/still', '/count', '/new/one']
  const read = await Promise.all(paths.map((path) => observer.get(path)))
  assert.deepEqual(read, ['x', 'y', '10', 'z'])
  assert.equal(await observer.exists('/old'), null)
})
