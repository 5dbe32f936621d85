import assert from 'node:assert/strict'
import { it } from 'node:test'
import { Perms } from '@quorate/protocol/client/acl'
import { pathWatchRequest } from '@quorate/protocol/client/client-records'
import { Capability } from '@quorate/protocol/client/connect-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import {
  childrenPageRequest,
  childrenPageResponse,
} from '@quorate/protocol/client/large-tree-records'
import { multiRequest } from '@quorate/protocol/client/multi-records'
import { OpCode, Xid } from '@quorate/protocol/client/op-code'
import { decode } from '@quorate/protocol/jute/codec'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { sliceNames } from '../../src/requests/child-indexer.ts'
import {
  create,
  createDefaults,
  createFrame,
  joined,
  setAcl,
  type TestClient,
  TestReplica,
} from '../replica-fixture.ts'

/** Each name counts sixteen times, so the index takes four slices. */
const names = Array.from({ length: sliceNames / 4 }, (_, i) => `n${i}`.padEnd(480, '.'))

class World extends TestReplica {
  readonly reader = this.client()
  readonly other = this.connectedClient()

  constructor(children = names) {
    super()
    this.reader.connect({ capabilities: Capability.childPages | Capability.linearizableReads })
    create(this.other, '/p')
    const ops = children.map((name) => ({
      type: OpCode.create,
      path: `/p/${name}`,
      ...createDefaults,
    }))
    while (ops.length > 0) this.other.ask(OpCode.multi, multiRequest, ops.splice(0, 1_000))
  }

  get isIndexed(): boolean {
    const { znodes } = this.tree
    return znodes.indexChildren(znodes.find(utf8Encode('/p'), 0, 2), { names: 0 })
  }

  pageFrame(type: number = OpCode.getChildrenPage, limit = 2): Uint8Array {
    const encode: typeof childrenPageRequest.encode = (out, request) => {
      if (type === OpCode.linearizableRead) out.writeInt(OpCode.getChildrenPage)
      childrenPageRequest.encode(out, request)
    }
    return this.reader.frame(
      type,
      { ...childrenPageRequest, encode },
      { path: '/p', after: '', limit },
    )
  }

  /** Does not end the event-loop iteration. */
  deliver(client: TestClient, ...frames: Uint8Array[]): void {
    const bytes = joined(...frames)
    this.replica.serveInput(client.connection, bytes, 0, bytes.length)
  }
}

for (const type of ['getChildrenPage', 'linearizableRead'] as const)
  it(`serves others while a ${type} waits for its index, and keeps its session's order`, () => {
    const world = new World()
    const { reader, other } = world
    const { xid } = reader.ask(OpCode.exists, pathWatchRequest, { path: '/p/c', watch: true })
    world.deliver(
      reader,
      createFrame(reader, '/p/b'),
      world.pageFrame(OpCode[type]),
      createFrame(reader, '/p/a'),
    )
    const wasIndexedAtReplies: boolean[] = []
    other.write = () => wasIndexedAtReplies.push(world.isIndexed) > 0
    other.sendRaw(createFrame(other, '/p/c'))
    assert.deepEqual(wasIndexedAtReplies, [false])
    const replies = reader.takeReplies()
    assert.deepEqual(
      replies.map((reply) => reply.xid),
      [xid + 1, Xid.notification, xid + 2, xid + 3],
    )
    assert.deepEqual(decode(childrenPageResponse, replies[2].body).children, ['b', 'c'])
  })

it('stops indexing when the client disconnects', () => {
  const world = new World()
  world.deliver(world.reader, world.pageFrame())
  world.replica.disconnected(world.reader.connection)
  world.endTurn()
  assert.equal(world.isIndexed, false)
})

it('builds no index for a client that may not list the node', () => {
  const world = new World()
  setAcl(world.other, '/p', [{ perms: Perms.write, id: { scheme: 'world', id: 'anyone' } }])
  world.reader.sendRaw(world.pageFrame())
  assert.deepEqual([world.reader.takeErrors(), world.isIndexed], [[ErrorCode.NoAuth], false])
})

it('spreads many pages over several event-loop iterations', () => {
  const world = new World(names.map((_, i) => String(i)))
  world.deliver(
    world.reader,
    ...Array.from({ length: 40 }, () => world.pageFrame(undefined, 2_000)),
  )
  const count = world.reader.takeReplies().length
  assert.ok(count <= 5, `${count} pages`)
  world.endTurn()
  assert.equal(count + world.reader.takeReplies().length, 40)
})
