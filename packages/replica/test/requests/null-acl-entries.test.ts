/** ACL entries with a null scheme or id. The expected codes were recorded from Apache ZooKeeper 3.8.0. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Acl } from '@quorate/protocol/client/acl'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { multiRequest } from '@quorate/protocol/client/multi-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { readInt32 } from '@quorate/protocol/jute/bytes'
import { authenticate, create, setAcl, type TestClient } from '../replica-fixture.ts'
import { EnginelessEnsemble } from '../roles/engineless-ensemble.ts'

const { InvalidACL: invalid, MarshallingError: malformed } = ErrorCode

/** Entries as `scheme:id`, with `?` for null. */
const cases: readonly (readonly [string, number])[] = [
  ['?:x', invalid],
  ['?:?', invalid],
  ['world:?', malformed],
  ['digest:?', malformed],
  ['ip:?', malformed],
  ['auth:?', invalid],
  ['unknown:?', invalid],
  ['sasl:?', invalid],
  ['unknown:x world:?', invalid],
  ['auth:? world:?', invalid],
  ['?:x world:?', invalid],
  ['world:anyone ?:x', malformed],
  ['world:anyone world:?', malformed],
  ['digest:bad digest:?', malformed],
  ['unknown:x unknown:?', malformed],
  ['auth:? auth:?', malformed],
  ['?:x ?:y', malformed],
]

function aclOf(text: string): readonly Acl[] {
  return text.split(' ').map((entry) => {
    const [scheme, id] = entry.split(':').map((part) => (part === '?' ? null : part))
    return { perms: 31, id: { scheme, id } } as Acl
  })
}

/** The error of a multi that checks a node, creates one and checks again, or the errors of its operations. */
function multiErrors(client: TestClient, checked: string, acl: readonly Acl[]): number | number[] {
  const check = { type: OpCode.check, path: checked, version: -1 }
  const creation = { type: OpCode.create, path: '/a', data: null, acl, flags: 0 }
  const { err, body } = client.ask(OpCode.multi, multiRequest, [check, creation, check])
  return err === ErrorCode.Ok ? [0, 1, 2].map((i) => readInt32(body, 9 + 13 * i)) : err
}

for (const [role, index] of [
  ['leader', 0],
  ['follower', 1],
] as const)
  test(`create, setACL and multi on the ${role} fail as in Apache ZooKeeper`, () => {
    const client = new EnginelessEnsemble().servers[index].connectedClient()
    for (const [text, err] of cases) {
      const acl = aclOf(text)
      assert.deepEqual(
        [
          create(client, '/a', { acl }).err,
          setAcl(client, '/', acl).err,
          setAcl(client, '/missing', acl).err,
          multiErrors(client, '/', acl),
          multiErrors(client, '/missing', acl),
        ],
        [err, err, err, err === invalid ? [0, invalid, -2] : err, [ErrorCode.NoNode, -2, -2]],
        text,
      )
    }
  })

test('an authenticated client may send the auth scheme with a null id in setACL', () => {
  const client = new EnginelessEnsemble().leading.connectedClient()
  authenticate(client, 'user:password')
  create(client, '/a')
  assert.equal(setAcl(client, '/a', aclOf('auth:?')).err, ErrorCode.Ok)
})
