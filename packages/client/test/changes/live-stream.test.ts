/** Change streams and history on a real server in this process. */
import assert from 'node:assert/strict'
import { after, describe, it } from 'node:test'
import { startServer } from '@quorate/testkit'
import type { ChangeStream, StreamedChange } from '../../src/index.ts'

const server = await startServer()
const writer = await server.client()
after(() => server.close())

async function take(
  stream: ChangeStream<string>,
  count: number,
): Promise<StreamedChange<string>[]> {
  const items: StreamedChange<string>[] = []
  while (items.length < count) items.push((await stream.next()).value!)
  return items
}

function lines(items: readonly StreamedChange<string>[]): string[] {
  return items.map(({ type, path, value = '' }) => `${type} ${path} ${value}`.trim())
}

describe('a change stream on a server', { timeout: 60_000 }, () => {
  it('lists, follows through an expired session, and resumes after each item in another client', async () => {
    await writer.create('/app/a', '1', { createParents: true })
    const zk = await server.client({ onExpired: 'renew' })
    using stream = zk.chroot('/app').changes('/', { recursive: true, initial: true })
    const items = await take(stream, 3)
    await zk.transaction().set('/app/a', '2').create('/app/e', 'x', { ephemeral: true }).commit()
    await server.expire(zk)
    await writer.set('/app/a', '3')
    items.push(...(await take(stream, 4)))
    assert.deepEqual(lines(items), [
      'existing /',
      'existing /a 1',
      'ready /',
      'changed /a 2',
      'created /e x',
      'deleted /e',
      'changed /a 3',
    ])
    assert.deepEqual([items[3].endsTransaction, items[4].endsTransaction], [false, true])
    for (let at = 2; at < items.length - 1; at++) {
      using resumed = writer
        .chroot('/app')
        .changes('/', { recursive: true, from: items[at].cursor })
      const rest = items.slice(at + 1)
      assert.deepEqual(lines(await take(resumed, rest.length)), lines(rest))
    }
  })

  it('gives a slow consumer a transaction and a backlog that exceed a page', async () => {
    using stream = writer.changes('/large', { children: true })
    const value = 'x'.repeat(150_000)
    const transaction = writer.transaction().create('/large', '')
    for (let i = 0; i < 5; i++) transaction.create(`/large/${i}`, value)
    await transaction.commit()
    for (let i = 0; i < 10; i++) await writer.set('/large', value)
    assert.ok((await stream.nextBatch())!.length >= 6)
    await writer.set('/large', 'last')
    const reached = stream.caughtUp().then(() => stream.return())
    const versions: unknown[] = []
    for await (const { stat } of stream) versions.push(stat?.version)
    await reached
    assert.deepEqual(versions.slice(-6), [6, 7, 8, 9, 10, 11])
  })

  it("reads a deleted node's history in pages", async () => {
    await writer.create('/past', 'a')
    await writer.set('/past', 'b')
    await writer.delete('/past')
    const first = await writer.history('/past', { limit: 2 })
    const rest = await writer.history('/past', { before: first.next })
    assert.deepEqual(
      [...first.entries, ...rest.entries].map((entry) => [
        entry.type,
        entry.value,
        entry.sessionId,
      ]),
      [
        ['deleted', undefined, writer.sessionId],
        ['changed', 'b', writer.sessionId],
        ['created', 'a', writer.sessionId],
      ],
    )
    assert.equal(rest.next, undefined)
  })
})
