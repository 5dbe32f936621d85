/** The time limit on moving a lane back to this server's replica. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Xid } from '@quorate/protocol/client/op-code'
import { GatewayBed, timeoutMs } from './gateway-bed.ts'

/** A client's write has waited for the return of its lane to group 1 until just before the limit. */
function stalledReturn() {
  const bed = new GatewayBed()
  const client = bed.connectWatching('/t/a', 1)
  const old = bed.lane(1)
  old.isDetour = true
  bed.withhold(1)
  bed.pass(500)
  const standby = bed.lane(1)
  assert.notEqual(standby, old)
  client.set('/shared')
  bed.pass(timeoutMs / 4 - 20)
  assert.deepEqual(bed.lane(0).types, [])
  return { bed, client, old, standby }
}

test('a lane returns if the replicas answer within a quarter of the session timeout', () => {
  const { bed, old, standby } = stalledReturn()
  bed.release(1)
  assert.deepEqual([old.isOpen, standby.isOpen, bed.lane(0).types], [false, true, ['setData']])
})

test('a later return lets requests pass, is given up, and is repeated after a session timeout', () => {
  const { bed, client, old, standby } = stalledReturn()
  bed.pass(20)
  assert.deepEqual(bed.lane(0).types, ['setData'])
  bed.release(1)
  assert.deepEqual([old.isOpen, standby.isOpen], [true, false])
  bed.lane(0).reply()
  assert.deepEqual(client.takeXids(), [Xid.ping, 2])
  bed.pass(timeoutMs - 500)
  assert.ok(old.isOpen)
  bed.pass(1_000)
  assert.deepEqual([old.isOpen, bed.lane(1).isOpen, client.isClosed], [false, true, false])
})
