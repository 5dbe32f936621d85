/** Restored watches and ACLs. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Acl, openAcl, Perms } from '@quorate/protocol/client/acl'
import {
  authPacket,
  setWatches2Request,
  type SetWatches2Request,
  watchTypeRequest,
} from '@quorate/protocol/client/client-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { WatcherType } from '@quorate/protocol/client/watch-event'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { withheldBytesMax, withheldMs } from '../../src/watches/withheld-events.ts'
import {
  authenticate,
  create,
  remove,
  setAcl,
  setData,
  takeEvents,
  type TestClient,
  TestReplica,
} from '../replica-fixture.ts'

const acl: readonly Acl[] = [{ perms: Perms.all, id: { scheme: 'auth', id: '' } }]
const missed = {
  dataWatches: ['/a', '/same'],
  existWatches: ['/b', '/public'],
  childWatches: ['/c'],
}

/** Everything but `/same` has changed since the zxid that `restore` sends. */
function protectedTree(world = new TestReplica()) {
  const owner = world.connectedClient()
  const client = world.connectedClient()
  authenticate(owner, 'alice:secret')
  create(owner, '/same', { acl })
  const relativeZxid = world.replica.lastZxid
  for (const path of ['/a', '/b', '/c']) create(owner, path, { acl })
  create(owner, '/public')
  const restore = (watches: Partial<SetWatches2Request>, type: number = OpCode.setWatches2) => {
    const none = { dataWatches: [], existWatches: [], childWatches: [] }
    const lasting = { persistentWatches: [], persistentRecursiveWatches: [] }
    client.send(type, setWatches2Request, { relativeZxid, ...none, ...lasting, ...watches })
    return takeEvents(client)
  }
  return { world, owner, client, restore }
}

/** The events that the client receives when it authenticates. */
function logIn(client: TestClient, user: string): string[] {
  client.send(OpCode.auth, authPacket, { type: 0, scheme: 'digest', auth: utf8Encode(user) })
  return takeEvents(client)
}

for (const name of ['setWatches', 'setWatches2'] as const)
  test(`${name} sends no event for a node that the client may not read (CVE-2026-59739)`, () => {
    assert.deepEqual(protectedTree().restore(missed, OpCode[name]), ['1 /public'])
  })

test('a client that has authenticated first receives every missed event', () => {
  const { client, restore } = protectedTree()
  authenticate(client, 'alice:secret')
  assert.deepEqual(restore(missed), ['3 /a', '1 /b', '1 /public', '4 /c'])
})

test('with skipACL, every missed event is sent', () => {
  const { restore } = protectedTree(new TestReplica({ skipAcl: true }))
  assert.deepEqual(restore(missed), ['3 /a', '1 /b', '1 /public', '4 /c'])
})

test('a client that authenticates afterwards receives its events then, and only once', () => {
  const { owner, client, restore } = protectedTree()
  restore({ ...missed, persistentRecursiveWatches: ['/b'] })
  create(owner, '/b/meanwhile', { acl })
  assert.deepEqual(logIn(client, 'mallory:guess'), [])
  assert.deepEqual(logIn(client, 'alice:secret'), ['3 /a', '1 /b', '4 /c', '1 /b/meanwhile'])
  assert.deepEqual(logIn(client, 'bob:secret'), [])
  for (const path of ['/a', '/same']) setData(owner, path, 'again')
  assert.deepEqual(takeEvents(client), ['3 /same'])
})

test('checkWatches does not reveal whether an unreadable node has changed', () => {
  const { client, restore } = protectedTree()
  restore(missed)
  for (const path of ['/a', '/same']) {
    const request = { path, type: WatcherType.data }
    assert.equal(client.ask(OpCode.checkWatches, watchTypeRequest, request).err, ErrorCode.Ok)
  }
})

test('a restored watch on an unreadable node fires once the node is readable', () => {
  const { owner, client, restore } = protectedTree()
  restore(missed)
  setAcl(owner, '/a', openAcl)
  setData(owner, '/a', 'open')
  assert.deepEqual(takeEvents(client), ['3 /a'])
})

test('a deleted node is reported even if its parent is unreadable', () => {
  const { owner, restore } = protectedTree()
  create(owner, '/a/lock')
  remove(owner, '/a/lock')
  assert.deepEqual(restore({ dataWatches: ['/a/lock'] }), ['2 /a/lock'])
})

test('events are withheld only for a short time', () => {
  const { world, client, restore } = protectedTree()
  restore(missed)
  world.runTimers(withheldMs + 1)
  assert.deepEqual(logIn(client, 'alice:secret'), [])
})

test('withheld events are bounded in size', () => {
  const { owner, client, restore } = protectedTree()
  restore({ persistentRecursiveWatches: ['/a'] })
  const name = 'x'.repeat(withheldBytesMax * 0.4)
  for (const suffix of '1234') create(owner, `/a/${name}${suffix}`, { acl })
  assert.equal(logIn(client, 'alice:secret').length, 2)
})
