/** Every create op code with every flag. The expected values are those of Apache ZooKeeper 3.9, but for the marked ones. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createRequest, createTtlRequest } from '@quorate/protocol/client/client-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { writeMultiHeader } from '@quorate/protocol/client/multi-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { statLength } from '@quorate/protocol/client/stat'
import type { Codec } from '@quorate/protocol/jute/codec'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import type { Tree } from '@quorate/tree/tree'
import { create, createDefaults, remove, type TestClient, TestReplica } from '../replica-fixture.ts'
import { EnginelessEnsemble } from '../roles/engineless-ensemble.ts'

const { BadArguments: bad, MarshallingError: malformed } = ErrorCode
type Row = readonly (string | number)[]
/** By flags 0 to 7: an error code, or the kind of owner, `+` for a sequence number and `stat` for a Stat in the reply. */
const plain = ['none', 'session', 'none +', 'session +']
const withStat = plain.map((it) => `${it} stat`)
const containers = ['container stat', 'container stat', 'container + stat', 'container + stat']
const singleRows = new Map<number, Row>([
  // With flags 4, Apache ZooKeeper gives the same replies to these two, but stores a persistent node.
  [OpCode.create, [...plain, 'container', bad, bad, bad]],
  [OpCode.create2, [...withStat, 'container stat', bad, bad, bad]],
  [OpCode.createContainer, [...containers, 'container stat', bad, bad, bad]],
  [OpCode.createTTL, [bad, bad, bad, bad, bad, 'ttl stat', 'ttl + stat', bad]],
])
const multiRows = new Map<number, Row>([
  [OpCode.create, [...plain, 'container stat', malformed, malformed, malformed]],
  [OpCode.create2, [...withStat, 'container stat', malformed, malformed, malformed]],
  [OpCode.createContainer, [...containers, 'container stat', malformed, malformed, malformed]],
  [OpCode.createTTL, [...plain, 'container stat', 'ttl stat', 'ttl + stat', malformed]],
])

interface Attempt {
  readonly type: number
  readonly flags: number
  readonly isMulti: boolean
}

const attemptRequest: Codec<Attempt> = {
  encode(writer, { type, flags, isMulti }) {
    if (isMulti) writeMultiHeader(writer, type, false, -1)
    const record = { ...createDefaults, path: `/${type}-${flags}-${isMulti}`, flags, ttl: 60_000 }
    const codec = type === OpCode.createTTL ? createTtlRequest : createRequest
    codec.encode(writer, record)
    if (isMulti) writeMultiHeader(writer, -1, true, -1)
  },
  decode: () => assert.fail('requests are not decoded here'),
}

function outcomeOf(client: TestClient, tree: Tree, attempt: Attempt): string | number {
  const { type, isMulti } = attempt
  const { err, body } = client.ask(isMulti ? OpCode.multi : type, attemptRequest, attempt)
  if (err !== ErrorCode.Ok) return err
  const headerBytes = isMulti ? 9 : 0
  const reader = new JuteReader(body, headerBytes, body.length - headerBytes)
  const path = reader.readString()!
  assert.ok([0, statLength].includes(reader.remaining))
  const bytes = utf8Encode(path)
  const kind = tree.ownerKind(tree.znodes.find(bytes, 0, bytes.length))
  return `${kind}${/\d{10}$/.test(path) ? ' +' : ''}${reader.remaining > 0 ? ' stat' : ''}`
}

for (const [role, index] of [
  ['leader', 0],
  ['follower', 1],
] as const)
  for (const isMulti of [false, true])
    test(`each op code and flag ${isMulti ? 'in a multi' : 'alone'}, sent to the ${role}`, () => {
      const server = new EnginelessEnsemble().servers[index]
      const client = server.connectedClient()
      for (const [type, row] of isMulti ? multiRows : singleRows) {
        const found = row.map((_, flags) =>
          outcomeOf(client, server.tree, { type, flags, isMulti }),
        )
        assert.deepEqual(found, row, `op code ${type}`)
      }
    })

test('a follower forwards a create with the container flag as createContainer', () => {
  const world = new EnginelessEnsemble({ isLeaderApache: true })
  create(world.servers[1].connectedClient(), '/c', { flags: 4 })
  assert.equal(world.forwarded.at(-1)?.type, OpCode.createContainer)
})

test('a container from a create with the container flag is cleaned up', () => {
  const world = new TestReplica({ containerCheckIntervalMs: 1_000 })
  const client = world.connectedClient()
  create(client, '/c', { flags: 4 })
  assert.equal(create(client, '/c/child').err, ErrorCode.Ok)
  remove(client, '/c/child')
  world.advance(1_000)
  assert.equal(remove(client, '/c').err, ErrorCode.NoNode)
})
