import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Acl, openAcl, readAcl } from '@quorate/protocol/client/acl'
import { ChangeFlag, historyRequest } from '@quorate/protocol/client/change-records'
import { pathWatchRequest } from '@quorate/protocol/client/client-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { FoundValues } from '../../../src/change-journal/value-archive.ts'
import { createFrame, joined, remove, setAcl, setData } from '../../replica-fixture.ts'
import { lineOf, multi, ownerAcl, put, scene, setOp, StreamClient } from './stream-fixture.ts'

test('a history has every change of the path, newest first, in pages of any size', () => {
  const { owner, writer } = scene({ limits: { scanBytes: 300 } })
  put(writer, '/app/a', '1')
  multi(writer, [setOp('/app/a', '2'), setOp('/app', 'other'), setOp('/app/a', '3')])
  remove(writer, '/app/a')
  put(writer, '/app/a', '4')
  setAcl(writer, '/app/a', ownerAcl)
  const expected = ['acl 4', 'created 4', 'deleted', 'changed 3', 'changed 2', 'created 1']
  for (const limit of [1, 2, 100])
    assert.deepEqual(owner.history('/app/a', limit).map(lineOf), expected)
  assert.deepEqual(owner.history('/missing'), [])
})

test('a history continues on another server', () => {
  const { followers, owner, writer } = scene({ count: 3 })
  setData(writer, '/app', '1')
  const { next } = owner.historyPage('/app', null, 1)
  setData(writer, '/app', '2')
  const { records } = new StreamClient(followers[0]).historyPage('/app', next)
  assert.deepEqual(records.map(lineOf), ['created'])
})

test('a history ends with the state from before the retained changes, for those who could read it', () => {
  const { world, leader, owner, writer } = scene({ journal: { bytesMax: 8_000, chunkBytes: 1 } })
  for (const name of ['same', 'changed', 'deleted', 'closed']) put(writer, `/app/${name}`, 'old')
  put(writer, '/app/opened', 'old', ownerAcl)
  for (let i = 0; i < 50; i++) setData(writer, '/app', String(i))
  setData(writer, '/app/changed', 'new')
  remove(writer, '/app/deleted')
  setAcl(writer, '/app/closed', ownerAcl)
  setAcl(writer, '/app/opened', openAcl)
  world.run(200)
  const stranger = new StreamClient(leader)
  assert.deepEqual(lines(stranger, 'same'), ['existing old'])
  assert.deepEqual(lines(stranger, 'changed'), ['changed new', 'existing old'])
  assert.deepEqual(lines(stranger, 'deleted'), ['deleted', 'existing old'])
  assert.deepEqual(lines(stranger, 'closed'), ['acl ?'])
  assert.deepEqual(lines(stranger, 'opened'), ['acl old'])
  assert.deepEqual(lines(owner, 'closed'), ['acl old', 'existing old'])
  const { beginsAtZxid } = owner.historyPage('/app/same')
  assert.ok(beginsAtZxid > owner.history('/app/same')[0].zxid)
})

test('a deleted value that the journal lacks comes from the files, for those who could read it', (t) => {
  const { world, leader, owner, writer } = scene({ journal: { bytesMax: 8_000, chunkBytes: 1 } })
  put(writer, '/app/a', 'x'.repeat(2_000), ownerAcl)
  for (let i = 0; i < 50; i++) setData(writer, '/app', String(i))
  remove(writer, '/app/a')
  world.run(200)
  let found: FoundValues | 'later' | undefined = [Buffer.from('old')]
  const archive = (leader.member.changeJournal!.archive = {
    fromMs: 0,
    find: (_top, _wanted, done) => found && done(found),
    replacing: (_, done) => done(),
  })
  const { mock } = t.mock.method(archive, 'find')
  assert.deepEqual([lines(new StreamClient(leader), 'a'), mock.callCount()], [['deleted ?'], 0])
  assert.deepEqual(lines(owner, 'a'), ['deleted', 'existing old'])
  const { valueMissing, valuePending } = ChangeFlag
  found = [undefined]
  assert.equal(owner.history('/app/a')[1].flags, valueMissing)
  for (found of ['later', undefined] as const)
    assert.equal(owner.history('/app/a')[1].flags, valueMissing | valuePending)
})

test('a change that expires between two pages is not repeated as the earlier state', () => {
  const { world, owner, writer } = scene({ journal: { bytesMax: 8_000, chunkBytes: 1 } })
  // A large value makes the retention stop exactly after this change.
  put(writer, '/app/a', 'x'.repeat(4_000))
  const { records, next } = owner.historyPage('/app/a', null, 1)
  while (owner.historyPage('/app/a').beginsAtZxid < records[0].zxid) {
    setData(writer, '/app', '')
    world.run(200)
  }
  const last = owner.historyPage('/app/a', next)
  assert.deepEqual([last.beginsAtZxid, last.records, last.next], [records[0].zxid, [], null])
})

test('only a reader with the ADMIN permission learns the session', () => {
  const { leader, owner, writer } = scene()
  const acl: Acl[] = [...readAcl, ...ownerAcl]
  put(writer, '/app/a', 'x', acl)
  assert.equal(owner.history('/app/a')[0].session, writer.connection.sessionId)
  const [{ session, address, identities, value }] = new StreamClient(leader).history('/app/a')
  assert.deepEqual([session, address, identities, value?.length], [0n, '', [], 1])
})

test('a history that has to wait keeps its place among the replies', () => {
  const { world, owner, writer } = scene({ limits: { turnBytes: 1 } })
  const request = { path: '/app/a', before: null, limit: 9 }
  const history = (): Uint8Array => writer.frame(OpCode.getHistory, historyRequest, request)
  const first = writer.connection.lastCxid + 1
  writer.sendRaw(
    joined(
      createFrame(writer, '/app/a'),
      writer.frame(OpCode.exists, pathWatchRequest, { path: '/app', watch: false }),
      history(),
      history(),
      history(),
      createFrame(writer, '/app/b'),
    ),
  )
  world.run(50)
  assert.deepEqual(
    writer.takeXids(),
    Array.from({ length: 6 }, (_, i) => first + i),
  )
  assert.equal(owner.history('/app/b').length, 1)
})

test('a member that does not name its writer delays the reply by a sixth of the session timeout', () => {
  const { world, leader, followers, owner } = scene({
    count: 3,
    replica: { maxSessionTimeoutMs: 1_800 },
  })
  put(followers[0].connectedClient(), '/app/a')
  const heal = world.block(followers[0], leader)
  const startMs = world.nowMs
  const [{ session, address }] = owner.history('/app/a')
  assert.deepEqual([session === 0n, address], [false, ''])
  assert.ok(world.nowMs - startMs < 400)
  heal()
  assert.equal(owner.history('/app/a')[0].address, '127.0.0.1:40000')
})

function lines(reader: StreamClient, name: string): string[] {
  return reader.history(`/app/${name}`, 1).map(lineOf)
}
