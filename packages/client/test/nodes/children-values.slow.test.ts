import assert from 'node:assert/strict'
import { beforeEach, describe, it } from 'node:test'
import { Capability } from '@quorate/protocol/client/connect-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import {
  multiRequest,
  multiResponse,
  type MultiResult,
} from '@quorate/protocol/client/multi-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { encode } from '@quorate/protocol/jute/codec'
import { type Reply, type SeenRequest, typesOf } from '../support/fake-world.ts'
import { childrenBody, someStat } from '../support/records.ts'
import { reconnected, serve } from '../support/scripted-server.ts'
import { settled } from '../support/settled.ts'
import { setClient, useConnectedClient, world, zk } from '../support/fake-client.ts'

/** How many reads each request had. */
let sizes: number[]

useConnectedClient('a:1/app', { replyBytesMax: 2_000_000 })
beforeEach(() => {
  sizes = []
})

/** Serves these children. Each holds its own path, unless `odd` overrides its result. */
function answers(
  names: readonly string[],
  odd: Readonly<Record<string, MultiResult>> = {},
  valueBytes = 0,
): Record<number, (request: SeenRequest) => Reply> {
  return {
    [OpCode.getChildren]: () => ({ body: childrenBody(...names) }),
    [OpCode.multiRead](request) {
      const reads = request.body(multiRequest)
      sizes.push(reads.length)
      const results = reads.map(({ path }): MultiResult => {
        const data = Buffer.from(path.padEnd(valueBytes))
        return odd[path] ?? { type: OpCode.getData, data, stat: someStat }
      })
      return { body: encode(multiResponse, results) }
    },
  }
}

describe('children with values', () => {
  it('come in the order of their names, with their paths', async () => {
    const read = zk.childrenWithValues('/')
    await serve(world, answers(['b', 'a']))
    assert.deepEqual(await read, [
      { name: 'a', path: '/a', value: '/app/a', stat: someStat },
      { name: 'b', path: '/b', value: '/app/b', stat: someStat },
    ])
  })

  it('are read in requests of a bounded size', async () => {
    const names = Array.from({ length: 1200 }, (_, i) => `child-${i}`)
    const read = zk.childrenWithValues('/many')
    await serve(world, answers(names))
    assert.equal((await read).length, 1200)
    assert.deepEqual(sizes, [500, 500, 200])
    sizes = []
    const long = zk.childrenWithValues('/long')
    await serve(world, answers(names.slice(0, 300).map((name) => name.padEnd(5000, 'x'))))
    assert.equal((await long).length, 300)
    assert.deepEqual(sizes, [104, 104, 92])
  })

  it('are read however many there are, and not all at once', async () => {
    setClient('a:1', { pendingBytesMax: 300_000 })
    const names = Array.from({ length: 8000 }, (_, i) => `child-${i}`.padEnd(30, 'x'))
    const read = settled(zk.childrenWithValues('/many'))
    world.lastLink.accept()
    await serve(world, answers(names))
    assert.equal(read.error, undefined)
    assert.equal((read.value as readonly unknown[]).length, 8000)
  })

  it('are asked for in halves when the reply is too long', async () => {
    const read = zk.childrenWithValues('/a')
    const names = Array.from({ length: 8 }, (_, i) => `${i}`)
    await serve(world, answers(names, {}, 600_000))
    assert.deepEqual(
      (await read).map(({ name }) => name),
      names,
    )
    assert.deepEqual(sizes, [8, 4, 2, 2, 4, 2, 2])
  })

  it('are asked for in halves when the server refuses the reply as too long', async () => {
    const read = zk.childrenWithValues('/a')
    const server = answers(['0', '1', '2', '3'])
    await serve(world, {
      ...server,
      [OpCode.multiRead](request) {
        const reply = server[OpCode.multiRead](request)
        return sizes.at(-1)! > 2 ? { err: ErrorCode.SystemError } : reply
      },
    })
    assert.equal((await read).length, 4)
    assert.deepEqual(sizes, [4, 2, 2])
  })

  it('that are gone meanwhile are left out, and any other failure is told', async () => {
    const read = zk.childrenWithValues('/a')
    await serve(world, answers(['b', 'c'], { '/app/a/b': { type: -1, err: -101 } }))
    assert.deepEqual(
      (await read).map(({ name }) => name),
      ['c'],
    )
    const refused = assert.rejects(zk.childrenWithValues('/a'), { code: 'NoAuth', path: '/a/b' })
    await serve(world, answers(['b', 'c'], { '/app/a/b': { type: -1, err: -102 } }))
    await refused
  })

  it('are none for a node without children', async () => {
    const read = zk.childrenWithValues('/a', { codec: 'json' })
    await serve(world, answers([]))
    assert.deepEqual([await read, sizes], [[], []])
  })
})

describe('children with values on a server with Keeper operations', () => {
  beforeEach(() => {
    setClient('a:1')
    return world.connect(zk, { capabilities: Capability.keeperScans })
  })
  const expected = [{ name: 'a', path: '/a', value: '/a', stat: someStat }]

  for (const code of ['Unimplemented', 'SystemError'] as const)
    it(`are read in chunks after ${code}`, async () => {
      const read = zk.childrenWithValues('/')
      await world.replyToNext({ err: ErrorCode[code] })
      await serve(world, answers(['a']))
      assert.deepEqual(await read, expected)
    })

  it('are read in chunks after a reconnection to a server without them', async () => {
    const read = zk.childrenWithValues('/')
    assert.deepEqual(typesOf(await world.sentRequests()), [OpCode.listWithData])
    await reconnected(world)
    await serve(world, answers(['a']))
    assert.deepEqual(await read, expected)
  })
})
