import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { ChangeStatus } from '@quorate/protocol/client/change-records'
import { cursorAt, encodeCursor, readCursor } from '../../../src/change-streams/serving/cursor.ts'
import { CursorCheck } from '../../../src/change-streams/serving/cursor-check.ts'
import { emptyTree, stampedAt } from '../../../src/change-streams/serving/stamp.ts'
import type { JournalPosition } from '../../../src/change-journal/chunk.ts'
import { treeOf } from '../../persistence/disk-ledger-fixture.ts'
import { create, JournalServer, proposalOf, startMs } from '../../change-journal/journal-fixture.ts'
import { setData } from '../../replica-fixture.ts'
import {
  createOp,
  lists,
  multi,
  ownerAcl,
  put,
  scene,
  StreamClient,
  waits,
} from './stream-fixture.ts'

test('no page differs between two histories that differ only in a private value', () => {
  const [one, other] = ['123456', '654321'].map((pin) => {
    const { leader, writer } = scene({ limits: { pageBytes: 1 } })
    const reader = new StreamClient(leader)
    put(writer, '/pin', pin, ownerAcl)
    const pages = [...reader.pages({ flags: lists }), reader.ask({ flags: waits })]
    setData(writer, '/pin', pin + pin)
    multi(writer, [createOp('/app/a', pin, ownerAcl), createOp('/app/b')])
    pages.push(reader.nextPush(), ...reader.pages())
    setData(writer, '/app/b', 'y')
    return [pages, reader.historyPage('/app/b', null, 1)]
  })
  assert.deepEqual(one, other)
})

test('the cursor of a history with the same zxids at other times is foreign', () => {
  const [one, other] = [1, 2].map((ms) => {
    const { world, owner, writer } = scene()
    world.run(100 * ms)
    put(writer, '/app/a')
    return owner.open()
  })
  assert.equal(one.page({ cursor: other.cursor }).status, ChangeStatus.foreign)
})

describe('a saved cursor with a digest', () => {
  test('resumes on another server, which replaces it', () => {
    const { leader, followers, owner, writer } = scene({ count: 3 })
    const reader = new StreamClient(followers[0])
    const cursor = encodeCursor(cursorAt(leader.member.changeJournal!.end))
    assert.deepEqual(reader.page({ cursor }).cursor, owner.open().cursor)
    assert.notDeepEqual([...reader.cursor!], [...cursor])
    put(writer, '/app/a')
    assert.deepEqual(reader.lines({ cursor }), ['created /app/a x'])
  })

  test('has to wait after many wrong ones, unlike a new cursor', () => {
    const { world, leader, owner } = scene()
    const { end } = leader.member.changeJournal!
    const statusOf = (reader: StreamClient, digestLow: number): number =>
      reader.page({ cursor: encodeCursor(cursorAt({ ...end, digestLow })) }).status
    for (let i = 0; i < 100; i++) assert.equal(statusOf(owner, i), ChangeStatus.foreign)
    assert.equal(statusOf(owner, end.digestLow), ChangeStatus.later)
    assert.equal(owner.open().page().status, ChangeStatus.ok)
    world.run(10_000)
    assert.equal(statusOf(new StreamClient(leader), end.digestLow), ChangeStatus.ok)
  })
})

const hourMs = 3_600_000

function verdictOf({ journal }: JournalServer, cursor: JournalPosition): string {
  const result = new CursorCheck(journal, { nowMs: 0 }).admit(cursor, true)
  return typeof result === 'string' ? result : 'ok'
}

/** A member that has created /a. */
function member(): JournalServer {
  const server = new JournalServer()
  server.journal.keepsGaps = true
  server.commit(create('/a'))
  return server
}

/** A member that has /a from a snapshot. */
function fromSnapshot(afterMs: number, value = 'a'): JournalServer {
  const server = new JournalServer()
  server.wallMs = startMs + afterMs
  server.test.replace(treeOf([proposalOf(1, create('/a', value))]))
  server.journal.termStarting(server.test.ledger.tree)
  server.journal.keepsGaps = true
  return server
}

describe('a journal without a change', () => {
  test('shows the digest only of an empty tree', () => {
    assert.deepEqual(new JournalServer().journal.end, emptyTree)
    assert.deepEqual(
      stampedAt(fromSnapshot(5, 'x').journal),
      stampedAt(fromSnapshot(5, 'y').journal),
    )
  })

  test('makes cursors that the other members accept', () => {
    const cursor = stampedAt(fromSnapshot(hourMs).journal)
    assert.equal(verdictOf(member(), cursor), 'ok')
    assert.equal(verdictOf(fromSnapshot(hourMs + 5_000), cursor), 'ok')
  })

  test('makes cursors that a history of another time refuses', () => {
    const other = member()
    other.commit(create('/b'))
    for (const afterMs of [-hourMs, hourMs])
      assert.equal(verdictOf(other, stampedAt(fromSnapshot(afterMs).journal)), 'foreign')
    const cursor = stampedAt(fromSnapshot(5).journal)
    assert.equal(verdictOf(other, { ...cursor, zxid: 2 }), 'foreign')
    const restored = fromSnapshot(hourMs)
    const standalone = fromSnapshot(6)
    restored.journal.closeGap()
    standalone.journal.keepsGaps = false
    for (const server of [restored, standalone]) assert.equal(verdictOf(server, cursor), 'expired')
  })

  test("accepts another member's cursor once it has copied the change", () => {
    const source = member()
    const copy = fromSnapshot(5)
    const cursor = stampedAt(source.journal)
    assert.equal(verdictOf(copy, cursor), 'gap')
    copy.fillFrom(source)
    assert.equal(verdictOf(copy, cursor), 'ok')
  })

  test('accepts the cursor of the last change that has expired, also after a restart', () => {
    const server = member()
    const cursor = stampedAt(server.journal)
    server.wallMs += 200 * hourMs
    server.journal.ticked()
    server.killAndStart()
    assert.equal(server.journal.lastEntry(1), undefined)
    assert.equal(verdictOf(server, cursor), 'ok')
  })
})

test('a stored cursor with a stamp is accepted', () => {
  const hex = '01 0000000000000001 c000058bcfe56800 00000000'.replaceAll(' ', '')
  assert.equal(verdictOf(member(), readCursor(Buffer.from(hex, 'hex'))!), 'ok')
})
