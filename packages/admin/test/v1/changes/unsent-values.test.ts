import assert from 'node:assert/strict'
import { Socket } from 'node:net'
import { it, type TestContext } from 'node:test'
import { UnreadReplies } from '../../../src/app/unread-replies.ts'
import { UnsentValues } from '../../../src/v1/changes/unsent-values.ts'

const valueOf = (mark: number): Uint8Array => new Uint8Array(10_000).fill(mark)

/** Five streams, with space for three values. */
function streams(t: TestContext) {
  const unread = new UnreadReplies(() => 30_000, { write() {} })
  const all = Array.from({ length: 5 }, () => {
    const socket = new Socket()
    const values = new UnsentValues({
      hold: (held) => unread.hold(socket, held),
      async drained() {},
    })
    t.after(() => values.clear())
    return { socket, values }
  })
  return { unread, all }
}

it('shares a value until every stream has sent it or has ended', (t) => {
  const [a, b, c] = streams(t).all.map(({ values }) => values)
  const value = a.decode(valueOf(1))!
  assert.equal(b.decode(valueOf(1)), value)
  a.sent(value)
  assert.equal(c.decode(valueOf(1)), value)
  for (const values of [b, c]) values.clear()
  assert.notEqual(a.decode(valueOf(1)), value)
})

it('tells values with the same checksum apart', (t) => {
  const { values } = streams(t).all[0]
  for (const word of ['plumless', 'buckeroo']) {
    const value = new TextEncoder().encode(word.padEnd(10_000))
    assert.deepEqual(values.decode(value), value)
  }
})

it('counts an equal value once, and each different one that arrives during a wait', async (t) => {
  const { unread, all } = streams(t)
  for (const { values } of all) values.decode(valueOf(9))
  const waits = all.map(({ values }) => values.drained(0))
  assert.equal(unread.isCrowded, false)
  for (const [i, { values }] of all.entries()) values.decode(valueOf(i))
  assert.deepEqual(
    all.map(({ socket }) => socket.destroyed),
    [true, true, true, false, false],
  )
  await Promise.all(waits)
  assert.equal(unread.isCrowded, false)
})
