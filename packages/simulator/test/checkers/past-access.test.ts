import assert from 'node:assert/strict'
import { test } from 'node:test'
import { OpCode } from '@quorate/protocol/client/op-code'
import { utf8Decode, utf8Encode } from '@quorate/protocol/platform/utf8'
import type { TxnBody } from '@quorate/protocol/txn/txn-records'
import { accessPath } from '@quorate/replica/access/access-rules'
import { forgottenPath } from '@quorate/replica/access/forgotten-paths'
import { PastAccess } from '../../src/checkers/access/past-access.ts'
import type { PastRead } from '../../src/history/observation.ts'
import { applied, createBody, invoked, judged, setBody, txnOf } from './wrong-chronicle.ts'

const folder = '/past/d'
const path = '/past/d/n'
const store = (at: string, value: unknown): TxnBody =>
  setBody(at, 0, utf8Encode(JSON.stringify(value)))
const close = (at: string): TxnBody => ({ type: OpCode.setACL, path: at, acl: [], version: 0 })
const created = createBody(path)
const set = store(path, 1)
const deleted: TxnBody = { type: OpCode.delete, path }
const rules = (...subjects: string[]): TxnBody =>
  store(accessPath, {
    mode: 'enforce',
    users: [{ name: 'guest', roles: ['staff'] }],
    grants: subjects.map((subject) => ({ subject, path: '/past', allow: 'read' })),
    revocations: [],
  })
const item = (zxid: number, isFull = true, value?: string) => ({ path, zxid, isFull, value })

/** The bodies have the zxids from 1 upwards. @param forgetBegunZxid the last one before a server is asked for a cut */
function check(
  bodies: readonly TxnBody[],
  read: Partial<PastRead>,
  forgetBegunZxid?: number,
): string {
  const commits = bodies.flatMap((body, at) => [
    ...(body.type === OpCode.setData
      ? [invoked(at, { ...body, type: 'setData', data: utf8Decode(body.data!) })]
      : []),
    applied(txnOf(at + 1, body)),
    ...(at + 1 === forgetBegunZxid ? [{ type: 'forgetBegun' } as const] : []),
  ])
  const reader = { client: 'guest', credentials: undefined }
  return (
    judged(
      (_, committed) => new PastAccess(committed),
      [
        ...commits,
        { type: 'pastAsked', ...reader },
        { type: 'pastRead', ...reader, way: 'node', path, items: [], afterZxid: Infinity, ...read },
      ],
    ) ?? 'correct'
  )
}

test('a grant opens only the value at its start and the later changes', () => {
  const bodies = [created, rules(), set, rules('user:guest'), set]
  assert.equal(check(bodies, { items: [item(5), item(3)], afterZxid: 0 }), 'correct')
  assert.match(check(bodies, { items: [item(1)] }), /before its grant/)
  assert.match(check(bodies, { way: 'subtree', items: [item(3)] }), /before its grant/)
  assert.match(check(bodies, { way: 'stream', items: [item(5)], afterZxid: 1 }), /lacks/)
  assert.equal(check(bodies, { way: 'stream', error: 'CursorExpired', afterZxid: 1 }), 'correct')
})

test('a move from a direct grant to a role hides and refuses nothing', () => {
  const bodies = [created, rules('user:guest'), set, rules('role:staff')]
  assert.match(check(bodies, { items: [item(3)], afterZxid: 0 }), /lacks the value in created/)
  assert.match(check(bodies, { way: 'stream', error: 'CursorExpired', afterZxid: 1 }), /expires/)
  assert.match(check(bodies, { error: 'NoAuth' }), /refused/)
})

test("a private node hides its predecessor's values, and a private parent its name too", () => {
  const bodies = [createBody(folder), created, deleted, created, close(path)]
  assert.match(check(bodies, { items: [item(2)] }), /value .* against the ACLs/)
  assert.equal(check(bodies, { items: [item(2, false)] }), 'correct')
  assert.match(check([...bodies, close(folder)], { items: [item(2, false)] }), /name .* against/)
})

test('forgetting hides replaced values, and not the present one', () => {
  const bodies = [created, set, set, store(forgottenPath, { paths: [{ path: folder }] })]
  assert.match(check(bodies, { items: [item(2, true, '1')] }), /forgotten/)
  assert.equal(
    check(bodies, { items: [item(3, true, '1'), item(2, false)], afterZxid: 1 }),
    'correct',
  )
  assert.match(check(bodies, { items: [item(3, false)], afterZxid: 2 }), /lacks the value/)
})

test('a request to forget need not hide a value that is replaced while its cut is being found', () => {
  const bodies = [created, set, set, set, store(forgottenPath, { paths: [{ path: folder }] })]
  assert.match(check(bodies, { items: [item(2, true, '1')] }, 3), /forgotten/)
  assert.equal(check(bodies, { items: [item(3, true, '1')] }, 3), 'correct')
  assert.match(check(bodies, { items: [item(3, true, '1')] }, 4), /forgotten/)
})
