import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openAcl } from '@quorate/protocol/client/acl'
import { ChangeScope } from '@quorate/protocol/client/change-records'
import { digestId } from '@quorate/protocol/client/digest-auth'
import { authenticate, remove, setAcl, setData } from '../../replica-fixture.ts'
import { lineOf, lists, ownerAcl, put, scene, StreamClient, waits } from './stream-fixture.ts'

test('ACLs apply to each change, not only to the path of the stream', () => {
  const { leader, owner, writer } = scene()
  const stranger = new StreamClient(leader).open()
  owner.open()
  put(writer, '/app/a', 'one', ownerAcl)
  setData(writer, '/app/a', 'two')
  put(writer, '/app/a/b', 'three', ownerAcl)
  remove(writer, '/app/a/b')
  remove(writer, '/app/a')
  const changes = stranger.changes()
  assert.deepEqual(changes.map(lineOf), ['created /app/a ?', 'deleted /app/a ?'])
  assert.ok(changes.every(({ stat }) => Object.values(stat).every((it) => Number(it) === 0)))
  assert.equal(owner.lines().length, 5)
})

for (const storedIds of [[], [1]])
  test(`a tightened ACL hides earlier values, also after a deletion, a new node and a restart${storedIds.length > 0 ? ', in a stored tree' : ''}`, () => {
    const { world, leader, writer } = scene({ storedIds })
    const { cursor } = new StreamClient(leader).open()
    const seen = (): string[][] => {
      const stranger = new StreamClient(leader)
      return [stranger.lines({ cursor }), stranger.history('/app/a').map(lineOf)]
    }
    put(writer, '/app/a', 'one')
    setData(writer, '/app/a', 'two')
    setAcl(writer, '/app/a', ownerAcl)
    assert.deepEqual(seen()[0], ['created /app/a ?', 'acl /app/a ?'])
    remove(writer, '/app/a')
    put(writer, '/app/a', 'new')
    const expected = [
      ['created /app/a ?', 'acl /app/a ?', 'deleted /app/a ?', 'created /app/a new'],
      ['created new', 'deleted ?', 'acl ?', 'created ?'],
    ]
    assert.deepEqual(seen(), expected)
    // A power failure may lose the changes that a store has already flushed.
    leader.crash({ losesPower: storedIds.length === 0 })
    leader.start()
    world.establish()
    assert.deepEqual(seen(), expected)
  })

test('regaining access delivers the present value, but not those from before', () => {
  const { leader, writer } = scene()
  const stranger = new StreamClient(leader).open()
  put(writer, '/app/a', 'one', ownerAcl)
  setData(writer, '/app/a', 'two')
  setAcl(writer, '/app/a', openAcl)
  assert.deepEqual(stranger.lines(), ['created /app/a ?', 'acl /app/a two'])
})

test("a listing reports the stream's own node as unreadable, whatever its parent allows", () => {
  const { leader, writer } = scene()
  put(writer, '/app/a', 'x', ownerAcl)
  put(writer, '/app/a/b', 'x', ownerAcl)
  const request = { path: '/app/a/b', scope: ChangeScope.node, flags: lists }
  assert.deepEqual(new StreamClient(leader).lines(request), ['existing /app/a/b ?'])
})

test('a waiting stream is not woken by hidden changes, and uses an identity that is added meanwhile', () => {
  const { leader, writer } = scene()
  put(writer, '/app/a', 'one', ownerAcl)
  const reader = new StreamClient(leader)
  reader.ask({ flags: waits })
  setData(writer, '/app/a', 'two')
  assert.deepEqual(reader.pushes(), [])
  authenticate(reader.client, 'owner:secret')
  setData(writer, '/app/a', 'three')
  assert.deepEqual(reader.nextPush().changes.map(lineOf), ['changed /app/a three'])
})

test('readers of the same changes share a page only if anyone may read it', () => {
  const { leader, writer } = scene({ replica: { superDigest: digestId('super:secret') } })
  put(writer, '/app/a', 'one', ownerAcl)
  const logins = ['super:secret', 'a:b', 'owner:secret', 'c:d']
  const readers = logins.map((login) => {
    const reader = new StreamClient(leader)
    authenticate(reader.client, login)
    return reader
  })
  const { cursor } = readers[0].open()
  setData(writer, '/app/a', 'two')
  setData(writer, '/app', 'open')
  assert.deepEqual(
    readers.map((reader) => reader.lines({ cursor }).length),
    [2, 1, 2, 1],
  )
})

test('with skipACL, everyone reads everything', () => {
  const { leader, writer } = scene({ replica: { skipAcl: true } })
  const stranger = new StreamClient(leader).open()
  put(writer, '/app/a', 'one', ownerAcl)
  assert.deepEqual(stranger.lines(), ['created /app/a one'])
})

for (const isBornPrivate of [true, false])
  test(`a successor that ${isBornPrivate ? 'is created' : 'becomes'} private hides earlier values, also once it is deleted`, () => {
    const { world, leader, writer } = scene()
    const { cursor } = new StreamClient(leader).open()
    const isShown = (login = 'a:b'): boolean[] => {
      const reader = new StreamClient(leader)
      authenticate(reader.client, login)
      const views = [reader.lines({ cursor }), reader.history('/app/a').map(lineOf)]
      return views.map((lines) => lines.join().includes('hunter2'))
    }
    put(writer, '/app/a', 'hunter2')
    remove(writer, '/app/a')
    put(writer, '/app/a', 'open')
    assert.deepEqual(isShown(), [true, true])
    if (isBornPrivate) {
      remove(writer, '/app/a')
      put(writer, '/app/a', 'hunter2', ownerAcl)
    } else setAcl(writer, '/app/a', ownerAcl)
    assert.deepEqual(isShown(), [false, false])
    remove(writer, '/app/a')
    leader.crash({ losesPower: true })
    leader.start()
    world.establish()
    assert.deepEqual([...isShown(), ...isShown('owner:secret')], [false, false, true, true])
  })

test('the names of private nodes are hidden once their parent cannot be listed', () => {
  const { leader, writer } = scene()
  const stranger = new StreamClient(leader).open()
  put(writer, '/app/a', 'x', ownerAcl)
  remove(writer, '/app/a')
  setAcl(writer, '/app', ownerAcl)
  assert.deepEqual(stranger.lines(), ['acl /app ?'])
})
