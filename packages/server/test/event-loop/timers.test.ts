import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect, createServer, type Socket } from 'node:net'
import { it } from 'node:test'
import { alignedDelayMs, Ticker, Timers } from '../../src/event-loop/timers.ts'
import { blockFor } from '../server-fixture.ts'

/** Both ends of a connection. */
async function socketPair(): Promise<readonly [Socket, Socket]> {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const near = connect((server.address() as { port: number }).port, '127.0.0.1')
  const [far] = (await once(server, 'connection')) as [Socket]
  server.close()
  return [near, far]
}

it('a timer runs after input that arrived during a stall in the same iteration', async () => {
  const [busy, busyPeer] = await socketPair()
  const [living, livingPeer] = await socketPair()
  const events: string[] = []
  living.on('data', () => events.push('ping'))
  // The loop polls all sockets at once, and stalls while it handles the first.
  busy.on('data', () => {
    livingPeer.write('ping')
    blockFor(200)
  })
  await new Promise<void>((resolve) => {
    new Timers().after(20, () => {
      events.push('timer')
      resolve()
    })
    setTimeout(() => busyPeer.write('work'), 20)
    // Both are due at the same time.
    blockFor(40)
  })
  for (const socket of [busy, busyPeer, living, livingPeer]) socket.destroy()
  assert.deepEqual(events, ['ping', 'timer'])
})

it('a ticker reports a stall that begins after its timer has fired', async () => {
  const stallsMs: number[] = []
  await new Promise<void>((resolve) => {
    const ticker = new Ticker({
      intervalMs: 50,
      stalled: (lateMs) => stallsMs.push(lateMs),
      ticked: () => resolve(ticker.stop()),
    })
    // The ticker's timer is due first, and its callback waits for the end of the iteration.
    setTimeout(() => blockFor(200), 50)
    blockFor(55)
  })
  assert.ok(Math.max(...stallsMs) >= 200, String(stallsMs))
})

it('a punctual timer does not overtake one that waits for input after a stall', async () => {
  const timers = new Timers()
  const order: string[] = []
  const fired = (name: string) =>
    new Promise((resolve) => timers.after(0, () => resolve(order.push(name))))
  const late = fired('late')
  blockFor(150)
  const punctual = fired('punctual')
  blockFor(3)
  await Promise.all([late, punctual])
  assert.deepEqual(order, ['late', 'punctual'])
})

it('periodic timers come to fire together, with delays of 95 to 100% of their intervals', (t) => {
  let nowMs = 0
  t.mock.method(performance, 'now', () => nowMs)
  const lateMs = 1
  for (const intervalMs of [100, 200, 1_000])
    for (const startMs of [0, 37, 589, 995]) {
      for (nowMs = startMs; nowMs < 30_000; nowMs += lateMs) {
        const delayMs = alignedDelayMs(intervalMs)
        assert.ok(delayMs >= 0.95 * intervalMs && delayMs <= intervalMs, `${delayMs} ms`)
        nowMs += delayMs
      }
      assert.equal(nowMs, 30_000 + lateMs)
    }
})
