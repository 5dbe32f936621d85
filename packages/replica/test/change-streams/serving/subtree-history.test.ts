import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openAcl } from '@quorate/protocol/client/acl'
import { ChangeType } from '@quorate/protocol/client/change-records'
import { Capability } from '@quorate/protocol/client/connect-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import {
  hiddenSession,
  subtreeHistoryRequest,
  subtreePage,
} from '@quorate/protocol/client/subtree-records'
import { decode } from '@quorate/protocol/jute/codec'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import { DeletedTypes, unknownType } from '../../../src/change-journal/deleted-types.ts'
import { remove, setAcl } from '../../replica-fixture.ts'
import { createOp, multi, ownerAcl, put, scene, setOp } from './stream-fixture.ts'

const request = { path: '/app/a', before: null, group: 0, sinceMs: -1 }

test('pages of any size have each readable write of the subtree once, newest first', () => {
  for (const pageBytes of [1, 300, 10_000]) {
    const { leader, writer } = scene({ limits: { pageBytes, scanBytes: pageBytes } })
    put(writer, '/app/a', '1')
    put(writer, '/app/a/b', '2')
    put(writer, '/app/a/private', 'secret', ownerAcl)
    multi(writer, [setOp('/app/a', '3'), setOp('/app', 'other'), setOp('/app/a/b', '4')])
    const client = leader.connectedClient({ capabilities: Capability.subtreeHistory })
    const read = (before: Uint8Array | null): string[] => {
      const { body } = client.ask(OpCode.getSubtreeHistory, subtreeHistoryRequest, {
        ...request,
        before,
      })
      const { records, next } = decode(subtreePage, body)
      return [...records.map(({ value }) => utf8Decode(value!)), ...(next ? read(next) : [])]
    }
    assert.deepEqual(read(null), ['4', '3', '2', '1'])
  }
})

for (const isListable of [true, false])
  test(`deleting a parent that is ${isListable ? 'open' : 'private'} reveals no more about its unreadable children`, () => {
    const { leader, writer } = scene()
    const client = leader.connectedClient({ capabilities: Capability.subtreeHistory })
    const path = '/app/a/b'
    const named = (): number[] => {
      const query = { ...request, wanted: [] }
      const { body } = client.ask(OpCode.getSubtreeHistory, subtreeHistoryRequest, query)
      return decode(subtreePage, body).records.flatMap((it) => (it.path === path ? it.type : []))
    }
    put(writer, '/app/a', '', isListable ? openAcl : ownerAcl)
    put(writer, path)
    remove(writer, path)
    put(writer, path)
    setAcl(writer, path, ownerAcl)
    remove(writer, path)
    const { created, deleted, acl } = ChangeType
    assert.deepEqual(named(), isListable ? [deleted, acl, created, deleted, created] : [])
    remove(writer, '/app/a')
    assert.deepEqual(named(), isListable ? [deleted, created, deleted, created] : [])
  })

test('each page makes few blocking reads of a stored tree', () => {
  const { world, leader, writer } = scene({ storedIds: [1] })
  put(writer, '/app/a')
  multi(
    writer,
    Array.from({ length: 300 }, (_, i) => createOp(`/app/a/${i}`)),
  )
  world.run(500)
  const storage = leader.member.tree.storage!
  const client = leader.connectedClient({ capabilities: Capability.subtreeHistory })
  const count = (before: Uint8Array | null): number => {
    const readsBefore = storage.blockingReads
    const { body } = client.ask(OpCode.getSubtreeHistory, subtreeHistoryRequest, {
      ...request,
      before,
    })
    assert.ok(storage.blockingReads - readsBefore < 80)
    const { records, next } = decode(subtreePage, body)
    return records.length + (next ? count(next) : 0)
  }
  assert.equal(count(null), 301)
})

test('the operation is unknown to a client that has not announced it', () => {
  const client = scene().leader.connectedClient({ capabilities: Capability.changes })
  assert.equal(
    client.ask(OpCode.getSubtreeHistory, subtreeHistoryRequest, request).err,
    ErrorCode.Unimplemented,
  )
})

test('stored notes give the types of deleted nodes, which are unknown outside their range', () => {
  const notes = [
    '03000000000000000a000000000000000b',
    '020000000000000007000000022f6100000003000000000000ea60',
  ]
  const types = new DeletedTypes(notes.map((hex) => Buffer.from(hex, 'hex')))
  assert.deepEqual(types.of(7, { path: '/a', zxid: 10 }), { type: 3, ttl: 60_000 })
  assert.deepEqual(
    [9, 10, 11, 12].map((zxid) => types.of(8, { path: '/a', zxid }).type),
    [-1, 0, 0, -1],
  )
  assert.equal(new DeletedTypes([Uint8Array.of(1, 0)]).of(7, { path: '/a', zxid: 10 }), unknownType)
})

test('the archive is asked only for values that the client may read, within the subtree', () => {
  const { leader, writer } = scene()
  const paths = ['/app/a/private', '/app/other', '/app/a/never', '/app/a/open']
  put(writer, '/app/a')
  put(writer, '/app/a/private', 'secret', ownerAcl)
  put(writer, '/app/other')
  put(writer, '/app/a/open')
  multi(
    writer,
    paths.toSpliced(2, 1).map((path) => ({ type: OpCode.delete, path, version: -1 })),
  )
  const journal = leader.member.changeJournal!
  const wanted = paths.map((path) => ({ path, zxid: journal.lastEntryZxid }))
  journal.archive = {
    fromMs: 0,
    find: (_, values, done) => done(values.map(({ path }) => Buffer.from(path))),
    replacing: (_, done) => done(),
  }
  const client = leader.connectedClient({ capabilities: Capability.subtreeHistory })
  const { body } = client.ask(OpCode.getSubtreeHistory, subtreeHistoryRequest, {
    ...request,
    wanted,
  })
  assert.deepEqual(
    decode(subtreePage, body).records.map(({ value, session }) => [
      value && utf8Decode(value),
      session === hiddenSession,
    ]),
    [
      [null, true],
      [null, true],
      [null, true],
      ['/app/a/open', false],
    ],
  )
})
