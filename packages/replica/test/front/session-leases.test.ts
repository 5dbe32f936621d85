import assert from 'node:assert/strict'
import { test } from 'node:test'
import { VirtualClock } from '../../../testkit/src/in-memory/virtual-clock.ts'
import { SessionLease, SessionLeases } from '../../src/front/session-leases.ts'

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
    lease: new SessionLease(),
    sessionTimeoutMs: 12_000,
    isClosed: false,
    isInputPaused: false,
  }
  const leases = new SessionLeases({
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
