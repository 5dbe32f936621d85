import assert from 'node:assert/strict'
import { once } from 'node:events'
import { Socket } from 'node:net'
import { it } from 'node:test'
import { UnreadReplies } from '../../src/app/unread-replies.ts'

const log = { write() {} }

it('closes the reader that has waited longest when the bound is exceeded, but never the last', () => {
  const unread = new UnreadReplies(() => 100, log)
  const quick = new Socket()
  const slow = new Socket()
  const large = new Socket()
  const release = unread.hold(quick, 40)
  unread.hold(slow, 40)
  release()
  unread.hold(quick, 40)
  unread.hold(large, 40)
  assert.deepEqual([quick.destroyed, slow.destroyed], [false, true])
  unread.hold(large, 1_000)
  assert.deepEqual([quick.destroyed, large.destroyed], [true, false])
  large.destroy()
})

it('closes stalled readers only while they are crowded, and forgets those that leave', async (t) => {
  t.mock.timers.enable({ apis: ['setInterval'] })
  const unread = new UnreadReplies(() => 100, log)
  const readers = [new Socket(), new Socket(), new Socket(), new Socket()]
  for (const reader of readers) unread.hold(reader, 20)
  await once(readers.pop()!.destroy(), 'close')
  t.mock.timers.tick(60_000)
  assert.equal(readers.filter((one) => one.destroyed).length, 1)
})
