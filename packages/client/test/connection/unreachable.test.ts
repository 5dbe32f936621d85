/** What a client reports when its first connection takes too long. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { beforeEach, it } from 'node:test'
import { ZooKeeper } from '../../src/index.ts'
import { nodeWorld } from '../../src/node/node-world.ts'
import { FakeWorld } from '../support/fake-world.ts'

let world: FakeWorld & { warn?: (error: Error) => void }
let warnings: string[]

beforeEach(() => {
  world = new FakeWorld()
  warnings = []
  world.warn = ({ message }) => warnings.push(message)
})

it('says once that no server is reached, and why', async () => {
  const zk = new ZooKeeper('a,b', { timeout: 30_000 }, world)
  const told: unknown[] = []
  zk.on('unreachable', ({ code, message }) => told.push([code, message]))
  zk.connect()
  for (let dial = 0; dial < 20; dial++) {
    world.lastLink.break(new Error('connect ECONNREFUSED 127.0.0.1:2181'))
    await world.advance(1_000)
  }
  assert.deepEqual(told, [
    [
      'ConnectionLoss',
      'ConnectionLoss: No ZooKeeper server was reached within 2 s. The client keeps trying. Cause: connect ECONNREFUSED 127.0.0.1:2181.',
    ],
  ])
  assert.deepEqual(warnings, [])
})

it('says what it may be that a server takes connections and gives no session', async () => {
  const zk = new ZooKeeper('a', {}, world)
  zk.connect()
  world.lastLink.open()
  world.lastLink.break(new Error('the server closed the connection'))
  await world.advance(2_000)
  assert.match(
    String(warnings),
    /Cause: a:2181 .*not establish a session\. It may have no leader, .*, or not be a ZooKeeper/,
  )
})

it('warns whoever runs the process where nobody listens', async () => {
  const zk = new ZooKeeper('a', {}, world)
  zk.connect()
  await world.advance(1_999)
  assert.deepEqual(warnings, [])
  await world.advance(1)
  assert.match(String(warnings), /Cause: a:2181 has not accepted the session yet\.$/)
})

it('says nothing of a client that is connected, or was, or is closed', async () => {
  const zk = new ZooKeeper('a', {}, world)
  zk.connect()
  world.lastLink.accept()
  await world.advance(3_000)
  await world.dropConnection(3_000)
  const closed = new ZooKeeper('a', {}, world)
  closed.connect()
  await closed.close()
  await world.advance(3_000)
  assert.deepEqual(warnings, [])
})

it('is a warning of the process on Node', async () => {
  const warned = once(process, 'warning')
  nodeWorld.warn?.(new Error('no server'))
  const [{ name, message }] = (await warned) as [Error]
  assert.deepEqual([name, message], ['ZooKeeperWarning', 'no server'])
})
