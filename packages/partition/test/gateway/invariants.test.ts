import assert from 'node:assert/strict'
import { test } from 'node:test'
import { OpCode } from '@quorate/protocol/client/op-code'
import { EventType } from '@quorate/protocol/client/watch-event'
import { concatBytes } from '@quorate/protocol/jute/bytes'
import { encode, int, string } from '@quorate/protocol/jute/codec'
import * as fc from 'fast-check'
import { LaneError } from '../../src/model/commands.ts'
import type { FakeClient } from './fake-client.ts'
import type { FakeLane } from './fake-groups.ts'
import { GatewayBed } from './gateway-bed.ts'

type Step = (bed: GatewayBed, client: FakeClient) => void

const groups = fc.nat(2)
const paths = fc.constantFrom('/', '/t', '/t/a', '/t/b', '/t/c/x')

/** A step that applies to the group's lane if that is open. */
function onLane(run: (lane: FakeLane, bed: GatewayBed) => void): fc.Arbitrary<Step> {
  return groups.map((group) => (bed) => {
    const lane: FakeLane | undefined = bed.lane(group)
    if (lane?.isOpen) run(lane, bed)
  })
}

/** The zeros are a valid body for most replies. */
function answer(lane: FakeLane, err: number): void {
  if (lane.unanswered.length > 0) lane.reply(err, new Uint8Array(16))
}

const requests = fc.oneof(
  fc.tuple(fc.constantFrom('read', 'watch', 'set'), paths).map<Step>(
    ([method, path]) =>
      (_, client) =>
        client[method](path),
  ),
  fc
    .tuple(
      fc.constantFrom(...Object.values(OpCode)),
      paths,
      fc.nat(3),
      fc.integer({ min: -2, max: 1 }),
    )
    .map<Step>(
      ([type, path, mode, xid]) =>
        (_, client) =>
          client.send(type, concatBytes([encode(string, path), encode(int, mode)]), xid),
    ),
)

const disturbances = fc.oneof(
  onLane((lane) => answer(lane, LaneError.retry)),
  onLane((lane) => lane.event(EventType.nodeDataChanged, '/t/a')),
  onLane((lane) => lane.end('unavailable')),
  onLane((lane) => lane.adoptions.shift()?.done('adopted')),
  onLane(({ group, listener }, bed) => {
    const to = (group + 1) % 3
    bed.move('/t/a', to)
    listener.released({
      unit: '/t/a',
      to,
      releasedAt: 1,
      watches: [{ path: '/t/a', kind: 'data' }],
    })
  }),
  groups.map<Step>((group) => (bed) => bed.withhold(group)),
  groups.map<Step>((group) => (bed) => bed.release(group)),
  fc.constant<Step>((bed) => bed.pass(100)),
)

test('no order of requests, refusals, moves and failures breaks an invariant of a connection', () => {
  const replies = onLane((lane) => answer(lane, 0))
  const steps = fc.array(fc.oneof(requests, replies, disturbances), {
    minLength: 40,
    maxLength: 80,
  })
  const property = fc.property(steps, (sequence) => {
    const bed = new GatewayBed()
    const client = bed.connect({ capabilities: 0xff })
    for (const step of sequence) step(bed, client)
    bed.gateway.stop()
    const hasOpenLanes = bed.groups.lanes.some(({ isOpen }) => isOpen)
    assert.deepEqual([bed.gateway.outstandingCount, hasOpenLanes], [0, false])
  })
  fc.assert(property, { seed: 1, numRuns: 300 })
})
