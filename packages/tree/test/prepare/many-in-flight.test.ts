/** The time to prepare a request does not depend on how many others are in flight. */
import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { openAcl } from '@quorate/protocol/client/acl'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { PendingChanges } from '../../src/prepare/pending-changes.ts'
import type { NaiveContext, NaiveOp } from '../naive-tree.ts'
import { Leader } from '../tree-fixture.ts'

const identities = [{ scheme: 'ip', id: '127.0.0.1' }]

function context(zxid: number, session = 1n): NaiveContext {
  return { session, zxid, timeMs: 1_000, identities }
}

function created(path: string, flags = 0, data = ''): NaiveOp {
  return { type: OpCode.create, path, flags, acl: openAcl, data: utf8Encode(data) }
}

/** How many nodes in flight have been gone through. */
function countLooks(t: TestContext): () => number {
  const edited = Reflect.get(PendingChanges.prototype, 'edited') as (
    this: PendingChanges,
  ) => IterableIterator<unknown>
  let count = 0
  t.mock.method(PendingChanges.prototype, 'edited', function* (this: PendingChanges) {
    for (const node of edited.call(this)) {
      count++
      yield node
    }
  })
  return () => count
}

test('closing many sessions at once does not scan the other closes', (t) => {
  const leader = new Leader()
  let zxid = 0
  for (let session = 1; session <= 100; session++)
    leader.prepare(created(`/e${session}`, 1), context(++zxid, BigInt(session)))
  leader.apply()
  const looks = countLooks(t)
  for (let session = 1; session <= 100; session++)
    leader.prepareCloseSession(context(++zxid, BigInt(session)))
  assert.equal(looks(), 0)
  leader.apply()
  assert.equal(leader.tree.ephemeralCount, 0)
})

test('a burst of creates below many quotas goes through what is in flight once', (t) => {
  const leader = new Leader(undefined, { enforceQuota: true })
  let zxid = 0
  const limits = 'count=-1,bytes=-1=;byteHardLimit=-1;countHardLimit=2'
  for (let i = 0; i < 100; i++) {
    leader.prepare(created(`/q${i}`), context(++zxid))
    leader.prepare(created(`/zookeeper/quota/q${i}`), context(++zxid))
    leader.prepare(created(`/zookeeper/quota/q${i}/zookeeper_limits`, 0, limits), context(++zxid))
    leader.prepare(created(`/zookeeper/quota/q${i}/zookeeper_stats`), context(++zxid))
  }
  leader.apply()
  const looks = countLooks(t)
  for (const [name, expected] of [
    ['allowed', ErrorCode.Ok],
    ['tooMany', ErrorCode.QuotaExceeded],
  ] as const) {
    for (let i = 0; i < 100; i++) {
      const { err } = leader.prepare(created(`/q${i}/${name}`), context(++zxid))
      assert.equal(err, expected)
    }
  }
  assert.ok(looks() <= 200, `${looks()} looks`)
})

test('closing a session edits only the parents of its ephemerals, whose paths are free at once', (t) => {
  const leader = new Leader()
  let zxid = 0
  for (let i = 0; i < 100; i++) leader.prepare(created(`/e${i}`, 1), context(++zxid))
  leader.apply()
  const edit = t.mock.method(PendingChanges.prototype, 'edit')
  leader.prepareCloseSession(context(++zxid))
  leader.prepareCloseSession(context(++zxid))
  assert.equal(edit.mock.callCount(), 1)
  assert.equal(leader.prepare(created('/e7', 1), context(++zxid, 2n)).err, ErrorCode.Ok)
  leader.apply()
  assert.equal(leader.tree.ephemeralCount, 1)
})
