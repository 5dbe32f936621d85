/** The check of the harness's write load, against a server whose tree the test changes. */
import assert from 'node:assert/strict'
import { after, describe, test, type TestContext } from 'node:test'
import { ZooKeeper, ZooKeeperError } from '@quorate/client'
import { startServer } from '@quorate/testkit'
import { RawSession } from '../../../harness/raw-session.ts'
import { WriteLoad, type WriteLoadOptions } from '../../../harness/write-load.ts'

const server = await startServer()
const address = `127.0.0.1:${server.port}`
const zk = new ZooKeeper(address)
after(async () => {
  await zk.close()
  await server[Symbol.asyncDispose]()
})

const entry = (path: string, number: number): string => `${path}/entries/n-000000000${number}`

async function threeWrites(client: ZooKeeper | RawSession, options: WriteLoadOptions = {}) {
  const path = `/${crypto.randomUUID()}`
  const load = new WriteLoad(path, options)
  await load.write(client, 3)
  return { path, load }
}

/** The next create fails with ConnectionLoss. */
function interruptCreate(t: TestContext, lost: 'request' | 'reply'): void {
  const create = zk.create.bind(zk)
  const interrupted = async (path: string, value: string): Promise<never> => {
    if (lost === 'reply') await create(path, value)
    throw new ZooKeeperError('ConnectionLoss', { applied: 'unknown' })
  }
  t.mock.method(zk, 'create', interrupted, { times: 1 })
}

async function createAgain(path: string): Promise<void> {
  const value = await zk.get(path)
  await zk.delete(path)
  await zk.create(path, value)
}

type Fault = readonly [name: string, message: RegExp, inject: (path: string) => Promise<unknown>]

const faults: readonly Fault[] = [
  ['a lost last write', /2 is lost/, (path) => zk.delete(entry(path, 2))],
  ['a lost earlier write', /0 is lost/, (path) => zk.delete(entry(path, 0))],
  ['a lost parent', /is missing/, (path) => zk.delete(path, { recursive: true })],
  ['a wrong value', /1 has a wrong value/, (path) => zk.set(entry(path, 1), 'other')],
  ['an invented node', /3 was never sent/, (path) => zk.create(entry(path, 3), '')],
  ['a wrong order', /out of order/, (path) => createAgain(entry(path, 1))],
  ['a set that was applied twice', /has version 4/, (path) => zk.set(`${path}/entries`, '2')],
]

for (const [kind, connect] of [
  ['Quorate’s client', async () => new ZooKeeper(address)],
  ['a raw session', () => RawSession.open(server.port)],
] as const)
  describe(`on ${kind}`, () => {
    for (const [name, message, inject] of faults)
      test(`the check finds ${name}`, async () => {
        await using client = await connect()
        const { path, load } = await threeWrites(client)
        await load.verify(client)
        await inject(path)
        await assert.rejects(load.verify(client), { name: 'AssertionError', message })
      })
  })

for (const lost of ['request', 'reply'] as const) {
  test(`the check accepts a write whose ${lost} was lost`, async (t) => {
    const { load } = await threeWrites(zk, { isPlain: true })
    interruptCreate(t, lost)
    await assert.rejects(load.write(zk, 1), { code: 'ConnectionLoss' })
    assert.equal((await load.verify(zk)).length, lost === 'reply' ? 4 : 3)
  })

  test(`a write is applied once if it is repeated after a lost ${lost}`, async (t) => {
    const { load } = await threeWrites(zk, { isPlain: true, isRetried: (it) => it.retryable })
    interruptCreate(t, lost)
    await load.write(zk, 2)
    assert.equal((await load.verify(zk)).length, 5)
  })
}

test('an unacknowledged write must stay once a check has found it', async (t) => {
  const { path, load } = await threeWrites(zk, { isPlain: true })
  interruptCreate(t, 'reply')
  await assert.rejects(load.write(zk, 1))
  await load.verify(zk)
  await zk.delete(entry(path, 3))
  await assert.rejects(load.verify(zk), /3 is lost/)
})

test('the check fails if nothing was acknowledged', () =>
  assert.rejects(new WriteLoad('/idle').verify(zk), /no write/))

test('the check finds a lost session', async () => {
  await using writer = new ZooKeeper(address)
  const load = new WriteLoad('/session')
  load.start(writer)
  await load.awaitProgress()
  await load.stop()
  await load.verify(zk)
  await writer.close()
  await assert.rejects(load.verify(zk), /owner is missing/)
})

test('a failure in the background is reported', async () => {
  const { path, load } = await threeWrites(zk)
  await zk.set(`${path}/entries`, '')
  load.start(zk)
  await assert.rejects(load.awaitProgress(), { code: 'BadVersion' })
  await assert.rejects(load.stop(), { code: 'BadVersion' })
})
