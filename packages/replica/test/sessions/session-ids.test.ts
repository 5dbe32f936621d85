import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type SessionId, sessionIdHigh } from '@quorate/protocol/txn/zxid'
import { SessionIds } from '../../src/sessions/session-ids.ts'

function sessionIds(): SessionIds {
  return new SessionIds({ serverId: 1, wallMs: 1_700_000_000_000 })
}

test('a new id differs from those of the sessions in the loaded tree', () => {
  const first = sessionIds().next(() => false)
  const taken = new Set([0n, 1n, 3n].map((offset) => (first + offset) as SessionId))
  const ids = sessionIds()
  const next = (): SessionId => ids.next((id) => taken.has(id))
  assert.deepEqual([next(), next(), next()], [first + 2n, first + 4n, first + 5n])
})

test('no server issues an id that marks an extended type, a container or no owner', () => {
  for (const serverId of [0, 127, 128, 254, 255, 256, 384, 511, 2 ** 32 + 255])
    for (const wallMs of [0, 60_000, 2 ** 39, 1_700_000_000_000, 2 ** 41 - 1, 2 ** 41]) {
      const ids = new SessionIds({ serverId, wallMs })
      const first = ids.next(() => false)
      // At the end of the 40 bits of time, this one is beyond a carry of the counter.
      const later = ids.next((id) => id > first && id < ((first + 65_536n) & ~0xffffn))
      for (const id of [first, later]) {
        assert.notEqual(id >> 56n, 0xffn, `server ${serverId} at ${wallMs}`)
        assert.notEqual(id & ~(1n << 63n), 0n, `server ${serverId} at ${wallMs}`)
      }
    }
})

test('servers 127 and 255 that start together issue different ids, and each knows its own', () => {
  const servers = [127, 255].map((serverId) => new SessionIds({ serverId, wallMs: 1e12 }))
  const highs = servers.map((ids) => sessionIdHigh(ids.next(() => false)))
  assert.deepEqual(
    servers.map((ids) => highs.map((high) => ids.isOwn(high))),
    [
      [true, false],
      [false, true],
    ],
  )
})
