/** Paging on a server without the extension. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { getChildren2Response } from '@quorate/protocol/client/client-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { encode } from '@quorate/protocol/jute/codec'
import { type ChildrenPage, ZooKeeper } from '../../src/index.ts'
import { FakeWorld, typesOf } from '../support/fake-world.ts'
import { someStat } from '../support/records.ts'

async function answering<T>(
  children: readonly string[],
  call: (zk: ZooKeeper) => Promise<T>,
): Promise<T> {
  const world = new FakeWorld()
  const zk = new ZooKeeper('a:1', {}, world)
  await world.connect(zk)
  const result = call(zk)
  const requests = await world.sentRequests()
  assert.deepEqual(typesOf(requests), [OpCode.getChildren2])
  world.lastLink.reply(requests[0].xid, {
    body: encode(getChildren2Response, { children, stat: someStat }),
  })
  return result
}

it('reads the list once, and divides it into sorted pages', async () => {
  const pages = await answering(['d', 'b', 'e', 'a', 'c'], async (zk) => {
    const all: ChildrenPage[] = []
    for await (const page of zk.childrenPages('/p', { after: 'a', limit: 2 })) all.push(page)
    return all
  })
  assert.deepEqual(pages, [
    { children: ['b', 'c'], next: 'c', stat: someStat },
    { children: ['d', 'e'], next: undefined, stat: someStat },
  ])
})

it('returns an empty page after the last name', async () => {
  const page = await answering(['a'], (zk) => zk.childrenPage('/p', { after: 'a' }))
  assert.deepEqual([page.children, page.next], [[], undefined])
})

it('refuses a limit that is not a positive integer', async () => {
  const zk = new ZooKeeper('a:1', {}, new FakeWorld())
  for (const limit of [0, 1.5, NaN])
    await assert.rejects(zk.childrenPage('/p', { limit }), { code: 'BadArguments' })
})
