import assert from 'node:assert/strict'
import { test } from 'node:test'
import { VirtualClock } from '../../../testkit/src/in-memory/virtual-clock.ts'
import { ConnectionLease, ConnectionLeases } from '../../src/sessions/connection-leases.ts'

/** One connection with a timeout of 12 s. */
function fixture({ isCommitted = true, isStandalone = false } = {}) {
  const clock = new VirtualClock()
  const sent: number[] = []
  const rounds: ((graceMs: number) => void)[] = []
  const state = { isInTerm: true, drainCount: 0, code: '' }
  const link = {
    remoteAddress: '',
    remotePort: 0,
    queuedBytes: 0,
    pause() {},
    resume() {},
    close() {},
    write: (bytes: Uint8Array) => sent.push(bytes[0]) > 0,
  }
  const connection = {
    link,
    lease: new ConnectionLease(),
    sessionTimeoutMs: 12_000,
    isClosed: false,
    isInputPaused: false,
  }
  const leases = new ConnectionLeases({
    clock: {
      get nowMs() {
        return clock.nowMs()
      },
    },
    after: (delayMs, run) => clock.wakeAfter(delayMs, run),
    queuedReplyBytesMax: 0,
    touch: () => !isStandalone,
    isInTerm: () => state.isInTerm,
    confirmTouches: (confirmed) => rounds.push(confirmed),
    drained: () => state.drainCount++,
    drop(_, code) {
      state.code = code
      connection.isClosed = true
    },
  })
  leases.begin(connection, { atMs: 0, isCommitted })
  const buffer = new Uint8Array(1)
  const write = (byte: number) => leases.write(connection, buffer.fill(byte), 1)
  const ping = (byte: number) => {
    leases.heard(connection)
    write(byte)
  }
  const confirm = () => {
    for (const confirmed of rounds.splice(0)) confirmed(500)
  }
  return { clock, connection, sent, rounds, state, leases, write, ping, confirm }
}

test('a ping that is slightly late is answered at once, and costs one round', async () => {
  const { clock, sent, rounds, ping, confirm } = fixture()
  for (const count of [1, 2, 3]) {
    await clock.advance(4_100)
    assert.equal(rounds.length, 1)
    confirm()
    ping(count)
    assert.equal(sent.length, count)
  }
})

test('output waits, in order, once the confirmed activity is a third of the timeout old', async () => {
  const { clock, sent, state, ping, write, confirm } = fixture()
  await clock.advance(4_000)
  ping(1)
  await clock.advance(1)
  write(2)
  ping(3)
  await clock.advance(500)
  assert.deepEqual(sent, [1])
  confirm()
  assert.deepEqual([sent, state.drainCount, state.code], [[1, 2, 3], 1, ''])
})

test('a round that takes a third of the timeout closes the connection without its output', async () => {
  const { clock, sent, state, ping } = fixture()
  await clock.advance(4_999)
  ping(1)
  assert.equal(state.code, '')
  await clock.advance(21)
  assert.deepEqual([sent, state.code], [[], 'SESSION_UNCONFIRMED'])
})

test('a reconnect is answered only by a leader that a quorum has confirmed', async () => {
  const { clock, sent, write, confirm } = fixture({ isCommitted: false })
  write(1)
  await clock.advance(0)
  assert.deepEqual(sent, [])
  confirm()
  assert.deepEqual(sent, [1])
})

test('the next term repeats an unanswered round, and an old answer counts for nothing', async () => {
  const { clock, sent, state, leases, ping, confirm } = fixture()
  await clock.advance(4_500)
  ping(1)
  await clock.advance(0)
  state.isInTerm = false
  leases.termEnded()
  confirm()
  await clock.advance(100)
  assert.deepEqual(sent, [])
  state.isInTerm = true
  await clock.advance(20)
  confirm()
  await clock.advance(20_000)
  assert.deepEqual([sent, state.code], [[1], ''])
})

test('the heartbeat of a rate-limited client waits for a confirmation too', async () => {
  const { clock, sent, connection, write, confirm } = fixture()
  await clock.advance(4_500)
  confirm()
  connection.isInputPaused = true
  write(1)
  await clock.advance(0)
  assert.deepEqual(sent, [])
  confirm()
  assert.deepEqual(sent, [1])
})

test('an event does not overtake a ping that arrived during a pause of the server', async () => {
  const { clock, sent, ping, write, confirm } = fixture()
  await clock.advance(1_000)
  confirm()
  await clock.advance(6_000)
  write(1)
  ping(2)
  await clock.advance(1)
  assert.deepEqual(sent, [])
  confirm()
  assert.deepEqual(sent, [1, 2])
})

for (const isStandalone of [false, true])
  for (const pingsAgain of [false, true])
    test(`a silent client gets events, and is warned unless it returns (${JSON.stringify({ isStandalone, pingsAgain })})`, async () => {
      const { clock, sent, state, ping, write, confirm } = fixture({ isStandalone })
      await clock.advance(1_000)
      confirm()
      await clock.advance(7_000)
      write(1)
      await clock.advance(0)
      assert.deepEqual(sent, [1])
      if (pingsAgain) ping(2)
      await clock.advance(3_000)
      confirm()
      assert.equal(state.code, '')
      await clock.advance(500)
      assert.equal(state.code, pingsAgain ? '' : 'CLIENT_OVERDUE')
    })

test('a later leader does not confirm a reconnect that a deposed one may have accepted', async () => {
  const { clock, sent, state, leases, write, confirm } = fixture({ isCommitted: false })
  write(1)
  await clock.advance(0)
  leases.termEnded()
  await clock.advance(20)
  confirm()
  assert.deepEqual([sent, state.code], [[], 'SESSION_UNCONFIRMED'])
})

test('a confirmation counts only while the session cannot have expired', async () => {
  for (const [silentMs, expected] of [
    [11_999, [[1], '']],
    [12_000, [[], 'CLIENT_OVERDUE']],
  ] as const) {
    const { clock, sent, state, ping, confirm } = fixture()
    await clock.advance(1_000)
    confirm()
    await clock.advance(silentMs - 1_000)
    ping(1)
    await clock.advance(0)
    confirm()
    assert.deepEqual([sent, state.code], expected)
  }
})

// A number is a wait in ms. The result is the output, the unanswered rounds, and why the connection was closed.
// prettier-ignore
const timelines: [rule: string, steps: string, sent: number, rounds: number, code?: string][] = [
  ['activity within a twelfth of the timeout shares a round', '500 ping 499 ping 1 confirm 5000', 2, 0],
  ['a replaced timer starts no round', '1000 confirm 3200 ping 0 confirm 500 ping 999', 2, 0],
  ['a closed connection needs no round', 'close 1000', 0, 0],
  ['nothing is asked between terms', 'leave 3000', 0, 0],
  ['activity between terms is confirmed in the next', 'leave 1000 enter 1000', 0, 1],
  ['only withheld output hurries the next term', 'leave 1000 enter 999', 0, 0],
  ['only withheld output hurries a repeated round', '1000 leave enter confirm 999', 0, 0],
  ['a round in flight covers late output', '1000 confirm 1000 ping 1000 3125 write 0', 1, 1],
  ['late output does not wait for a round that is too old', '1000 confirm 1000 ping 1000 3126 write 0', 1, 2],
  ['a confirmation releases output until its last moment', '1000 confirm 1000 ping 3000 write 1125 confirm', 2, 0],
  ['a stale confirmation is repeated', '1000 confirm 1000 ping 3000 write 1126 confirm 0', 1, 1],
  ['a client that waits for output counts as active', '1000 confirm 1000 ping 3000 write 1126 confirm 0 confirm', 2, 0],
  ['a stale confirmation without output is not repeated', '4500 confirm 2000', 0, 0],
  ['a closed connection gets no withheld output', '1000 confirm 5000 ping 0 close confirm', 0, 0],
  ['a closed connection gets no late event', '1000 confirm 5000 write close 0', 0, 0],
  ['a closed connection is not closed again', '1000 close 9000', 0, 1],
  ['a late event waits between terms', '1000 confirm 5000 leave write 100', 0, 0],
  ['a late event follows the next confirmation', '1000 confirm 5000 leave write 100 enter 20 confirm', 1, 0],
  ['a ping at the time of a late event covers it', '1000 confirm 5000 write 0 ping 0 confirm 4125 write 20000', 3, 0],
  ['a client that falls silent again has a new deadline', '1000 confirm 5000 write 0 ping 0 confirm 5000 write 6249', 3, 0],
  ['a client that misses its new deadline is disconnected', '1000 confirm 5000 write 0 ping 0 confirm 5000 write 6250', 3, 0, 'CLIENT_OVERDUE'],
]
for (const [rule, steps, sentCount, roundCount, code = ''] of timelines)
  test(rule, async () => {
    const { clock, connection, sent, rounds, state, leases, ...events } = fixture()
    const actions: Record<string, (byte: number) => unknown> = {
      ...events,
      close: () => (connection.isClosed = true),
      enter: () => (state.isInTerm = true),
      leave: () => (leases.termEnded(), (state.isInTerm = false)),
    }
    for (const step of steps.split(' '))
      await (step in actions ? actions[step](0) : clock.advance(+step))
    assert.deepEqual([sent.length, rounds.length, state.code], [sentCount, roundCount, code])
  })

test('a shared body keeps its place in withheld output, and a backlog outlasts the release', async () => {
  const { clock, connection, sent, state, write, confirm } = fixture({ isCommitted: false })
  const link = Object.assign(connection.link, {
    queuedBytes: 1,
    writeShared: (it: Uint8Array) => sent.push(it[0]),
  })
  write(1)
  connection.lease.writeShared(link, Uint8Array.of(2))
  await clock.advance(0)
  confirm()
  connection.lease.writeShared(link, Uint8Array.of(3))
  assert.deepEqual([sent, state.drainCount], [[1, 2, 3], 0])
})

test('an answer from an ended term does not vouch for a reconnect', async () => {
  const { clock, connection, sent, leases, confirm } = fixture()
  await clock.advance(1_000)
  leases.termEnded()
  confirm()
  const next = { ...connection, lease: new ConnectionLease() }
  leases.begin(next, { atMs: 1_000, isCommitted: false })
  leases.write(next, Uint8Array.of(1), 1)
  assert.deepEqual(sent, [])
})
