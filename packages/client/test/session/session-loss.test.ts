import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { SessionRefusal } from '@quorate/protocol/client/connect-records'
import { SessionLoss } from '../../src/index.ts'
import type { SessionLossEvidence } from '../../src/session/session-loss.ts'

function lossOf(evidence: Partial<SessionLossEvidence>): SessionLoss {
  return new SessionLoss({
    refusedBy: { host: 'a', port: 1 },
    refusal: undefined,
    wasHeld: true,
    isTurnedAway: false,
    timeoutMs: 30_000,
    silentMs: 0,
    unansweredMs: evidence.silentMs ?? 0,
    stallMs: 0,
    cause: undefined,
    ...evidence,
  })
}

describe('the loss of a session', () => {
  for (const [reason, evidence] of [
    ['silence', { refusedBy: undefined, silentMs: 40_000 }],
    ['stall', { stallMs: 20_000, silentMs: 40_000 }],
    ['stall', { refusedBy: undefined, stallMs: 40_000 }],
    ['expiredByServer', { silentMs: 31_000, stallMs: 2_000 }],
    ['closedElsewhere', { silentMs: 29_000 }],
    ['unknownToServer', { wasHeld: false }],
    ['notServing', { refusedBy: undefined, silentMs: 40_000, isTurnedAway: true }],
    ['stall', { refusal: SessionRefusal.expired, stallMs: 20_000, silentMs: 40_000 }],
    ['expiredByServer', { refusal: SessionRefusal.expired, silentMs: 29_000 }],
    ['expiredByServer', { refusal: SessionRefusal.local, silentMs: 31_000 }],
    ['closedElsewhere', { refusal: SessionRefusal.closed, silentMs: 31_000, stallMs: 20_000 }],
    ['removalDenied', { blockingPath: '/a' }],
    ['loginFailed', { hasLoginFailed: true }],
    ['stall', { stallMs: 15_000 }],
    ['silence', { refusedBy: undefined, wasHeld: false }],
    ['localToServer', { refusal: SessionRefusal.local }],
    ['unknownToServer', { refusal: SessionRefusal.wrongPassword, wasHeld: false }],
  ] as const)
    it(`is laid to ${reason} with ${JSON.stringify(evidence)}`, () => {
      assert.equal(lossOf(evidence).reason, reason)
    })

  for (const [what, evidence, words] of [
    [
      'a machine that slept, whose clock did too',
      { refusal: SessionRefusal.expired, silentMs: 1_000 },
      /^a:1 expired the session although a server responded 1 s ago: .* machine was suspended/,
    ],
    ['the same, on servers of Apache’s', { silentMs: 1_000 }, /this machine was suspended/],
    [
      'a proxy that has no server, or one whose data is older',
      { refusedBy: undefined, silentMs: 40_000, isTurnedAway: true },
      /session was not resumed.* no leader.* older .* proxy/,
    ],
    [
      'a server that has forgotten its own sessions',
      { refusal: SessionRefusal.local },
      /exists only on the server that created it, until that server stops or loses its leader/,
    ],
    [
      'a session that expired before it was taken over',
      { wasHeld: false, refusal: SessionRefusal.expired },
      /^a:1 rejected the session to take over: it has expired$/,
    ],
    [
      'a session that was closed before it was taken over',
      { wasHeld: false, refusal: SessionRefusal.closed },
      /take over: it was closed$/,
    ],
    [
      'a session that was to be taken over on another server than its own',
      { wasHeld: false, refusal: SessionRefusal.local },
      /take over: .* localSessionsEnabled=true a session exists only on the server that created it/,
    ],
    [
      'a server that does not say why',
      { wasHeld: false },
      /does not exist, or the password is wrong$/,
    ],
  ] as const)
    it(`tells of ${what}`, () => {
      assert.match(lossOf(evidence).message, words)
    })

  it('says what was measured and who said so', () => {
    const cause = new Error('reset')
    const loss = lossOf({ silentMs: 31_234.5, stallMs: 99.6, cause })
    assert.deepEqual([loss.silentMs, loss.stallMs, loss.server?.host], [31_235, 100, 'a'])
    assert.match(
      loss.message,
      /^a:1 expired the session: no request was answered for 31\.2 s \(the session timeout/,
    )
    assert.equal(loss.cause, cause)
  })
})
