/** The checker `client-promises` counts a server's heartbeat as the end of a silence, as the client library does. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { ClientPromises } from '../../src/checkers/client-promises.ts'
import type { Observation } from '../../src/history/observation.ts'
import { usPerMs } from '../../src/world.ts'

const client = 'client1'
const timeoutMs = 1_000

/** A client's last reply is its handshake at 0 ms. It loses its connection at 1,000 ms, and dials at 2,200 ms. */
function problemOf({ hasHeartbeat }: { hasHeartbeat: boolean }): string | undefined {
  const checker = new ClientPromises()
  const moment = { client, session: 7n as SessionId, connection: 1 }
  const observe = (atMs: number, observation: Observation): void =>
    assert.equal(checker.observe(observation, atMs * usPerMs), undefined)
  observe(0, { type: 'clientOpened', client, servers: ['server1', 'server2'], timeoutMs })
  observe(0, { type: 'connected', ...moment, server: 'server1', timeoutMs })
  observe(0, { type: 'stateTold', client, state: 'connected' })
  if (hasHeartbeat) observe(1_000, { type: 'heartbeatReceived', client })
  observe(1_000, { type: 'disconnected', ...moment })
  observe(1_000, { type: 'stateTold', client, state: 'disconnected' })
  return checker.observe({ type: 'dialled', client, server: 'server2' }, 2_200 * usPerMs)
}

test('a client may keep dialling after a recent heartbeat', () => {
  assert.equal(problemOf({ hasHeartbeat: true }), undefined)
})

test('without a heartbeat, it must have given up its session by then', () => {
  assert.match(problemOf({ hasHeartbeat: false }) ?? '', /instead of giving up its session/)
})
