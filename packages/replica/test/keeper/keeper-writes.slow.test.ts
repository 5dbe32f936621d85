import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { pathRecord } from '@quorate/protocol/client/client-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { type MultiOp, multiRequest } from '@quorate/protocol/client/multi-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { stat } from '@quorate/protocol/client/stat'
import { EventType } from '@quorate/protocol/client/watch-event'
import { decode } from '@quorate/protocol/jute/codec'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { txn, txnHeaderLength } from '@quorate/protocol/txn/txn-records'
import type { AuditEvent } from '../../src/audit/audit-event.ts'
import * as fc from 'fast-check'
import { freshTree } from '../../../tree/test/tree-fixture.ts'
import { createAll, numbered } from '../cold/held-store.ts'
import {
  authenticate,
  create,
  createDefaults,
  exists,
  remove,
  setData,
  takeEvents,
  TestReplica,
} from '../replica-fixture.ts'
import {
  allPaths,
  alone,
  askAlone,
  askMulti,
  checkNotExists,
  checkStat,
  createIfNotExists,
  nameOf,
  removeRecursive,
  sample,
  tryRemove,
} from './keeper-fixture.ts'

const unknownScheme = [{ perms: 31, id: { scheme: 'nobody', id: 'x' } }]
const subtree = ['-/a', '-/a/b', '-/a/b/c', '-/a/e']

/** The operation, its error, and the paths that it adds (+) and removes (-). */
const cases: readonly (readonly [string, MultiOp, string, ...string[]])[] = [
  ['a missing node', checkNotExists('/none'), 'Ok'],
  ['a missing parent', checkNotExists('/none/in'), 'Ok'],
  ['a node', checkNotExists('/v'), 'NodeExists'],
  ['the same version', checkNotExists('/v', 1), 'NodeExists'],
  ['another version', checkNotExists('/v', 0), 'Ok'],
  ['no READ', checkNotExists('/locked', 7), 'NoAuth'],
  ['an invalid path', checkNotExists('v'), 'BadArguments'],
  ['a built-in node', checkNotExists('/keeper/api_version'), 'BadArguments'],

  ['a missing node', createIfNotExists('/new'), 'Ok', '+/new'],
  ['a container', createIfNotExists('/new', { flags: 4 }), 'Ok', '+/new'],
  ['a node', createIfNotExists('/v'), 'Ok'],
  ['a missing parent', createIfNotExists('/none/in'), 'NoNode'],
  ['a node, without CREATE', createIfNotExists('/locked/in'), 'NoAuth'],
  ['an ephemeral parent', createIfNotExists('/a/e/in'), 'NoChildrenForEphemerals'],
  ['a sequential node', createIfNotExists('/new', { flags: 2 }), 'BadArguments'],
  ['an invalid ACL', createIfNotExists('/new', { acl: unknownScheme }), 'InvalidACL'],
  ['an invalid path', createIfNotExists('/a/'), 'BadArguments'],
  ['a built-in node', createIfNotExists('/keeper'), 'BadArguments'],
  ['the registry', createIfNotExists('/zookeeper/cluster'), 'NoAuth'],

  ['a subtree at the limit', removeRecursive('/a', 4), 'Ok', ...subtree],
  ['the highest limit', removeRecursive('/a', -1), 'Ok', ...subtree],
  ['a subtree over the limit', removeRecursive('/a', 3), 'NotEmpty'],
  ['a leaf', removeRecursive('/v', 1), 'Ok', '-/v'],
  ['a leaf over the limit', removeRecursive('/v', 0), 'NotEmpty'],
  ['a missing node', removeRecursive('/none'), 'Ok'],
  ['a missing parent', removeRecursive('/none/in'), 'Ok'],
  ['no DELETE on the parent', removeRecursive('/locked/none'), 'NoAuth'],
  ['no DELETE on a leaf below', removeRecursive('/mixed'), 'NoAuth'],
  ['no READ', removeRecursive('/mixed/secret'), 'Ok', '-/mixed/secret', '-/mixed/secret/in'],
  ['the root', removeRecursive('/'), 'BadArguments'],
  ['the system nodes', removeRecursive('/zookeeper'), 'BadArguments'],
  ['the registry', removeRecursive('/zookeeper/cluster'), 'NoAuth'],
  ['an invalid path', removeRecursive('/a//b'), 'BadArguments'],

  ['any Stat', checkStat('/v'), 'Ok'],
  ['equal fields', checkStat('/a', { numChildren: 2, dataLength: 2, version: 0 }, 0), 'Ok'],
  ['another field', checkStat('/a', { numChildren: 1 }), 'BadVersion'],
  ['another version', checkStat('/v', {}, 0), 'BadVersion'],
  ['a missing node', checkStat('/none'), 'NoNode'],
  ['no READ', checkStat('/locked'), 'NoAuth'],

  ['a leaf', tryRemove('/v', 1), 'Ok', '-/v'],
  ['another version', tryRemove('/v', 0), 'Ok'],
  ['a node with children', tryRemove('/a'), 'Ok'],
  ['a missing node', tryRemove('/none'), 'Ok'],
  ['a missing parent', tryRemove('/none/in'), 'Ok'],
  ['no DELETE', tryRemove('/locked/in'), 'NoAuth'],
  ['the root', tryRemove('/'), 'BadArguments'],
]

function changesOf(world: TestReplica, run: () => void): string[] {
  const before = allPaths(world)
  run()
  const after = allPaths(world)
  return [
    ...after.filter((path) => !before.includes(path)).map((path) => `+${path}`),
    ...before.filter((path) => !after.includes(path)).map((path) => `-${path}`),
  ]
}

const creation = (path: string): MultiOp => ({ type: 1, path, ...createDefaults })

for (const store of ['memory', 'stored'] as const)
  describe(store, () => {
    for (const [what, operation, expected, ...changes] of cases)
      test(`${operation.type}, ${what}: ${expected}, alone and in a multi`, () => {
        const { type, path } = operation
        const single = sample(store)
        const singleChanges = changesOf(single.world, () => {
          const { err, body } = askAlone(single.client, operation)
          assert.equal(nameOf(err), expected)
          if (type === 502 && err === 0) assert.deepEqual(decode(pathRecord, body), { path })
          assert.equal(body.length, type === 502 && err === 0 ? 4 + path.length : 0)
        })
        assert.deepEqual(singleChanges, changes)

        const { world, client } = sample(store)
        const multiChanges = changesOf(world, () => {
          const results = askMulti(client, [creation('/0'), operation, creation('/z')])
          if (expected === 'Ok')
            assert.deepEqual(results.slice(1), [
              type === 502 ? { type, path } : { type },
              { type: 1, path: '/z' },
            ])
          else
            assert.deepEqual(
              results.map((result) => 'err' in result && nameOf(result.err)),
              ['Ok', expected, 'RuntimeInconsistency'],
            )
        })
        const all = expected === 'Ok' ? [...changes, '+/0', '+/z'] : []
        assert.deepEqual(multiChanges.toSorted(), all.toSorted())
      })

    test('checkStat compares every field of the Stat that exists returns', () => {
      const { client } = sample(store)
      create(client, '/a/gone')
      remove(client, '/a/gone')
      create(client, '/box', { flags: 4 })
      for (const path of ['/a', '/a/e', '/box', '/v']) {
        const actual = decode(stat, exists(client, path).body)
        assert.equal(askAlone(client, checkStat(path, actual)).err, ErrorCode.Ok, path)
        for (const [field, value] of Object.entries(actual)) {
          const other = typeof value === 'bigint' ? value + 1n : (value as number) + 1
          const { err } = askAlone(client, checkStat(path, { ...actual, [field]: other }))
          assert.equal(err, ErrorCode.BadVersion, `${path} ${field}`)
        }
      }
    })
  })

test('a write that changes nothing leaves Stats and watches alone', () => {
  const { client } = sample('memory')
  const stats = (): unknown => ['/', '/v', '/a'].map((path) => exists(client, path, true).body)
  const before = stats()
  client.send(OpCode.multi, multiRequest, [createIfNotExists('/v'), tryRemove('/a')])
  assert.deepEqual(takeEvents(client), [])
  assert.deepEqual(stats(), before)
})

test('a recursive remove fires each watch, children first, and a failed multi has one result for it', () => {
  const { world, client } = sample('memory')
  const watcher = world.connectedClient()
  for (const path of ['/a', '/a/b', '/a/b/c']) exists(watcher, path, true)
  const results = askMulti(client, [removeRecursive('/a'), checkStat('/a/b')])
  assert.deepEqual(
    results,
    [0, ErrorCode.NoNode].map((err) => ({ type: -1, err })),
  )
  assert.deepEqual(decode(txn, world.txns.at(-1)!).body, { type: OpCode.multi, txns: results })
  assert.deepEqual(takeEvents(watcher), [])
  askAlone(client, removeRecursive('/a'))
  assert.deepEqual(
    takeEvents(watcher),
    ['/a/b/c', '/a/b', '/a'].map((path) => `${EventType.nodeDeleted} ${path}`),
  )
})

test('the log has ordinary operations, each followed by the type of its result', () => {
  const { world, client } = sample('memory')
  askMulti(client, [removeRecursive('/a/b'), createIfNotExists('/v')])
  const logged = world.txns.at(-1)!
  assert.deepEqual(decode(txn, logged).body, {
    type: OpCode.multi,
    txns: [
      { type: OpCode.delete, path: '/a/b/c' },
      { type: OpCode.delete, path: '/a/b' },
      { type: OpCode.check, path: '/v', version: -1 },
    ],
  })
  const record = `00000003
    00000002 0000000e 00000006 2f612f622f63 00000000
    00000002 0000000c 00000004 2f612f62 000001f7
    0000000d 0000000e 00000002 2f76 ffffffff 000001f6`
  assert.equal(
    Buffer.from(logged.subarray(txnHeaderLength, -12)).toString('hex'),
    record.replaceAll(/\s/g, ''),
  )
})

for (const [limit, options, paths] of [
  ['4,096 nodes', {}, numbered('/big/', 4_097)],
  ['half of jute.maxbuffer', { juteMaxBuffer: 2 * (4 + 10 * (16 + 9)) }, numbered('/big/', 11)],
] as const)
  test(`a request removes at most ${limit} below its paths`, () => {
    const world = new TestReplica({ keeperApi: true, ...options })
    const client = world.connectedClient()
    createAll(client, ['/big', '/two', '/two/0000', ...paths])
    assert.equal(askAlone(client, removeRecursive('/big', -1)).err, ErrorCode.NotEmpty)
    remove(client, paths[0])
    const results = askMulti(client, [removeRecursive('/two'), removeRecursive('/big', -1)])
    assert.deepEqual(results[1], { type: -1, err: ErrorCode.NotEmpty })
    assert.equal(askAlone(client, removeRecursive('/big', -1)).err, ErrorCode.Ok)
    assert.deepEqual(allPaths(world), ['/two', '/two/0000'])
  })

test('result marks count towards the size of a transaction', () => {
  const world = new TestReplica({ keeperApi: true, juteMaxBuffer: 4_000 })
  const client = world.connectedClient()
  authenticate(client, `${'u'.repeat(900)}:secret`)
  const acl = [{ perms: 31, id: { scheme: 'auth', id: '' } }]
  const creations = numbered('/n', 4).map((path) => ({ ...creation(path), acl }))
  const checks = Array.from({ length: 190 }, () => checkNotExists('/x'))
  assert.ok(askMulti(client, [...creations, ...checks]).every(({ type }) => type === -1))
  assert.ok(askMulti(client, [...creations.slice(3), ...checks]).every(({ type }) => type !== -1))
  assert.ok(world.txns.every(({ length }) => length < 2 * 4_000))
})

test('quotas count the nodes that are really created and removed', () => {
  const { client } = sample('memory', { enforceQuota: true })
  create(client, '/zookeeper/quota/a')
  create(client, '/zookeeper/quota/a/zookeeper_limits', {
    data: utf8Encode('count=-1,bytes=-1=;countHardLimit=4'),
  })
  create(client, '/zookeeper/quota/a/zookeeper_stats', { data: utf8Encode('count=0,bytes=0') })
  assert.equal(askAlone(client, createIfNotExists('/a/b')).err, ErrorCode.Ok)
  assert.equal(askAlone(client, createIfNotExists('/a/x')).err, ErrorCode.QuotaExceeded)
  const fitting = [removeRecursive('/a/b'), createIfNotExists('/a/x'), createIfNotExists('/a/y')]
  assert.ok(askMulti(client, fitting).every(({ type }) => type !== -1))
  assert.equal(askAlone(client, createIfNotExists('/a/z')).err, ErrorCode.QuotaExceeded)
})

test('the audit log shows what was changed, and what was refused', () => {
  const events: AuditEvent[] = []
  const { client } = sample('memory', { audit: (more) => events.push(...more) })
  events.length = 0
  const ephemeral = createIfNotExists('/new', { flags: 1 })
  askMulti(client, [checkStat('/a'), removeRecursive('/a/b'), createIfNotExists('/v'), ephemeral])
  askAlone(client, tryRemove('/a'))
  askAlone(client, removeRecursive('/locked'))
  askAlone(client, createIfNotExists('/one'))
  assert.deepEqual(
    events.map(({ operation, znode, znodeType, result }) => [operation, znode, znodeType, result]),
    [
      ['delete', '/a/b/c', undefined, 'success'],
      ['delete', '/a/b', undefined, 'success'],
      ['create', '/new', 'ephemeral', 'success'],
      ['delete', '/locked', undefined, 'failure'],
      ['create', '/one', 'persistent', 'success'],
    ],
  )
})

test('a truncated record is a MarshallingError, and changes nothing', () => {
  const { world, client } = sample('memory')
  const operations = [checkNotExists, createIfNotExists, removeRecursive, checkStat, tryRemove]
  const changes = changesOf(world, () => {
    for (const operation of operations.map((make) => make('/v'))) {
      const frame = client.frame(operation.type, alone, operation).subarray(4)
      for (let length = 8; length < frame.length; length++) {
        client.sendFrame(frame.subarray(0, length))
        assert.deepEqual(client.takeErrors(), [ErrorCode.MarshallingError])
      }
    }
  })
  assert.deepEqual(changes, [])
})

test('an application’s own /keeper can be read and deleted, but not written', () => {
  const tree = freshTree()
  createAll(new TestReplica({}, tree).connectedClient(), ['/keeper', '/keeper/own'])
  const client = new TestReplica({ keeperApi: true }, tree).connectedClient()
  assert.equal(decode(stat, exists(client, '/keeper').body).numChildren, 1)
  assert.equal(setData(client, '/keeper/own', 'x').err, ErrorCode.BadArguments)
  assert.equal(askAlone(client, removeRecursive('/keeper')).err, ErrorCode.Ok)
  assert.equal(exists(client, '/keeper/own').err, ErrorCode.NoNode)
})

test('writes that are in flight together have the results that they have one after another', () => {
  const path = fc
    .array(fc.constantFrom('a', 'b'), { minLength: 1, maxLength: 3 })
    .map((names) => `/${names.join('/')}`)
  const operation = fc.oneof(
    { weight: 5, arbitrary: path.map((it) => createIfNotExists(it)) },
    { weight: 1, arbitrary: path.map((it) => tryRemove(it)) },
    { weight: 1, arbitrary: path.map((it) => checkNotExists(it)) },
    { weight: 2, arbitrary: fc.tuple(path, fc.nat(6)).map((it) => removeRecursive(...it)) },
  )
  const multi = fc.array(operation, { minLength: 1, maxLength: 3 })
  const batches = fc.array(fc.array(multi, { maxLength: 20, size: 'max' }), { maxLength: 3 })
  fc.assert(
    fc.property(batches, (all) => {
      const [pipelined, sequential] = [true, false].map((isPipelined) => {
        const world = new TestReplica({ keeperApi: true })
        // Each write has its own connection, on which a recursive remove need not wait.
        const clients = Array.from({ length: 20 }, () => world.connectedClient())
        for (const batch of all) {
          world.isDiskImmediate = !isPipelined
          for (const [at, each] of batch.entries())
            clients[at].send(OpCode.multi, multiRequest, each)
          while (world.isSyncing) world.completeSync()
        }
        return { replies: clients.map((it) => it.takeReplies()), paths: allPaths(world) }
      })
      assert.deepEqual(pipelined, sequential)
    }),
    { numRuns: 100 },
  )
})
