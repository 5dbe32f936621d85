import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import type { NoAnswer } from '../../../src/ensemble/peer-questions.ts'
import { PeerReleases } from '../../../src/features/peer-releases/peer-releases.ts'
import { serverVersion } from '../../../src/monitoring/server-version.ts'

function srvr(version: string): object {
  return { text: `Zookeeper version: ${version}, built on 2027-01-01 00:00 UTC\nMode: follower\n` }
}

/** A server in a term, whose only peer gives this answer. */
function beside(answer: object | NoAnswer) {
  const seen = { answer, nowMs: 0, askedCount: 0, changedCount: 0, reports: [] as string[] }
  const releases = new PeerReleases({
    peerIds: () => [2],
    ask: () => (seen.askedCount++, Promise.resolve(seen.answer)),
    changed: () => void seen.changedCount++,
    report: ({ code, message }) => void seen.reports.push(`${code} ${message}`),
    nowMs: () => seen.nowMs,
  })
  const run = async (seconds: number): Promise<void> => {
    for (let second = 0; second < seconds; second++, seen.nowMs += 1_000) {
      releases.ticked()
      await setImmediate()
    }
  }
  releases.termStarted()
  return { seen, releases, run }
}

test('a member of an older release is reported once per term, with its version and the remedy', async () => {
  const { seen, releases, run } = beside(srvr('3.9.4-quorate-0.8.0-0123456789ab'))
  await run(30)
  assert.match(
    seen.reports.join(),
    /^PEER_TOO_OLD Server 2 runs Quorate 0\.8\.0.* Stop all members/,
  )
  releases.termStarted()
  await run(30)
  assert.equal(seen.reports.length, 2)
})

test('a rollback of a member is passed on once, and an outage is not', async () => {
  const { seen, run } = beside(srvr('3.9.7-quorate-0.10.0'))
  await run(30)
  for (const [answer, count] of [
    ['unreachable', 1],
    [srvr('3.9.7-quorate-0.10.0'), 1],
    [srvr('3.9.7-quorate-0.9.0'), 2],
  ] as const) {
    seen.answer = answer
    await run(30)
    assert.equal(seen.changedCount, count)
  }
})

test('the previous release, later ones and a member that states no Quorate version are not reported', async () => {
  for (const answer of [
    srvr('3.9.7-quorate-0.9.0'),
    srvr(serverVersion()),
    srvr('3.9.7-quorate-1.0.0'),
    srvr('3.8.4-9316c2a7a97e1666d8f4593f34dd6fc36ecc436c'),
    { text: 7 },
    'unsupported',
    'unreachable',
    'silent',
  ] as const) {
    const { seen, run } = beside(answer)
    await run(1)
    assert.deepEqual([seen.askedCount, seen.reports], [1, []])
  }
})

test('a member that does not serve yet is asked every ten seconds, and reported once it states its version', async () => {
  const { seen, run } = beside({
    text: 'This ZooKeeper instance is not currently serving requests',
  })
  await run(20)
  seen.answer = srvr('3.9.4-quorate-0.6.0')
  await run(30)
  assert.deepEqual([seen.askedCount, seen.reports.length], [5, 1])
})

test('no member is asked between terms', async () => {
  const { seen, releases, run } = beside('unreachable')
  releases.termEnded()
  await run(30)
  assert.equal(seen.askedCount, 0)
})

test('the release of a member is followed through a rollback, and remembered while it is down', async () => {
  const { seen, releases, run } = beside('unreachable')
  const verdicts = []
  for (const answer of [
    'unreachable',
    srvr(serverVersion()),
    'unreachable',
    srvr('3.9.7-quorate-0.9.0'),
  ] as const) {
    seen.answer = answer
    await run(10)
    verdicts.push(releases.areAtLeast('0.10.0'))
  }
  assert.deepEqual(verdicts, [false, true, true, false])
})
