/** A waiting stream skips the changes of other units. The group's feed and its reads may reach different replicas. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  changePage,
  ChangeRequestFlag,
  ChangeScope,
  changesRequest,
} from '@quorate/protocol/client/change-records'
import { Capability } from '@quorate/protocol/client/connect-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { encode } from '@quorate/protocol/jute/codec'
import { encodeCursor } from '@quorate/replica/change-streams/serving/cursor'
import { encodeStreamCursor } from '../../../src/gateway/changes/cursors.ts'
import { groupBeginning } from '../../../src/model/change-queries.ts'
import { GatewayBed } from '../gateway-bed.ts'

const subject = { path: '/t/a', scope: ChangeScope.subtree, unit: '/t/a', isAboveUnits: false }

function at(zxid: number) {
  return { ...groupBeginning, zxid }
}

/** A stream waits at zxid 5, and the replica that it reads stays there. */
function waitingStream() {
  const bed = new GatewayBed()
  bed.placement.layout = { version: 1, id: 9, patterns: ['/t/*'], nextGroupId: 3 }
  const empty = { status: 0, flags: 0, zxid: 5, cursorPrefix: null, changes: [] }
  const payload = encode(changePage, {
    ...empty,
    cursor: encodeCursor({ ...at(5), listing: undefined }),
  })
  const page = { ok: true, value: { departed: [], isCaughtUp: true }, payload } as const
  bed.groups.outcomes.readChanges = [page, page, page, page]
  let answerFeed: (outcome: object) => void
  const call = bed.groups.call.bind(bed.groups)
  bed.groups.call = (group, name, args, done) => {
    if (name === 'awaitChanges') answerFeed = done as typeof answerFeed
    else call(group, name, args, done)
  }
  const feed = (zxid: number, units?: string[]): void => {
    answerFeed({ ok: true, value: { position: at(zxid), units } })
    bed.settle()
  }
  const positions = new Map([[1, at(5)]])
  const cursor = encodeStreamCursor(subject, { layoutId: 9, positions, listed: undefined })
  const request = { ...subject, streamId: 1, flags: ChangeRequestFlag.waits, cursor }
  const client = bed.connect({ capabilities: Capability.changes })
  client.send(OpCode.readChanges, encode(changesRequest, request))
  feed(5)
  const lastRead = () => bed.groups.lastArgs.get('readChanges 1') as { from: { zxid: number } }
  return { feed, lastReadFrom: () => lastRead().from.zxid }
}

test('a stream skips the changes that the feed has reported for other units', () => {
  const { feed, lastReadFrom } = waitingStream()
  feed(6, ['/t/c'])
  feed(7, ['/t/a'])
  assert.equal(lastReadFrom(), 6)
})

test('a stream does not skip a change of its own that a lagging replica has not shown', () => {
  const { feed, lastReadFrom } = waitingStream()
  feed(6, ['/t/a'])
  feed(7, ['/t/a'])
  assert.equal(lastReadFrom(), 5)
})
