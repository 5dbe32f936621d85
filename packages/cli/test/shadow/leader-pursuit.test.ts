import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseMembership } from '@quorate/consensus/quorum/parse-membership'
import { type Pursuit, pursueLeaders } from '../../src/shadow/leader-pursuit.ts'
import { Observations } from '../../src/shadow/observations.ts'

const member = parseMembership('server.1=127.0.0.1:1:2').memberById.get(1)!
const leader = { member, clientAddress: member.quorumAddresses[0], epoch: 1 }

for (const [stuckIn, message] of [
  ['following', /behind/],
  ['synchronising', /did not synchronise/],
] as const)
  test(`a shadow that makes no progress while ${stuckIn} gives up`, async () => {
    const replica = {
      state: 'idle' as Pursuit['replica']['state'],
      zxid: 1,
      failure: undefined,
      lastEnd: undefined,
      follow: (): void => void (replica.state = stuckIn),
      leave() {},
    }
    const search = { find: () => Promise.resolve(leader), zxidOf: () => Promise.resolve(2) }
    const parts = { replica, search, seen: new Observations(() => {}), warn() {} }
    const pursuit = { ...parts, lagMsMax: 5, signal: AbortSignal.timeout(30_000) }
    await assert.rejects(pursueLeaders(pursuit, leader), { code: 'SHADOW_LAGGING', message })
  })

test('a shadow does not ask leader after leader for a snapshot that none of them survives', async () => {
  const stop = new AbortController()
  let attemptCount = 0
  const replica: Pursuit['replica'] = {
    state: 'idle',
    zxid: 0,
    failure: undefined,
    lastEnd: { code: 'LEADER_LOST', reason: 'the connection closed' },
    follow() {
      if (++attemptCount > 3) stop.abort()
    },
    leave() {},
  }
  const find = (epoch: number) => Promise.resolve({ ...leader, epoch: epoch + 1 })
  const search = { find, zxidOf: () => Promise.resolve(2) }
  const parts = { replica, search, seen: new Observations(() => {}), warn() {} }
  await assert.rejects(pursueLeaders({ ...parts, lagMsMax: 5, signal: stop.signal }, leader), {
    code: 'SHADOW_REFUSED',
    message: /leader changed/,
  })
})
