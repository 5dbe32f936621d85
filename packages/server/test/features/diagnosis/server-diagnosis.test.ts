import assert from 'node:assert/strict'
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { describe, it, type TestContext } from 'node:test'
import { pathWatchRequest } from '@quorate/protocol/client/client-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { ServerReplica } from '@quorate/replica/composition/server-replica'
import type { ClientConnection } from '@quorate/replica/connection/client-connection'
import { Recent } from '../../../src/monitoring/recent.ts'
import { RolePeriods } from '../../../src/features/diagnosis/role-periods.ts'
import { delaysOf } from '../../../src/features/diagnosis/diagnosis-lines.ts'
import { ServerDiagnosis } from '../../../src/features/diagnosis/server-diagnosis.ts'
import { type EndFacts, verdictOf } from '../../../src/features/diagnosis/session-cause.ts'
import { blockFor, startStandalone } from '../../server-fixture.ts'
import { RawSession } from '../../../../../harness/raw-session.ts'

const settings = 'tickTime=100\nquorate.directLog=false\n'

/** Makes the next fsync of this process slow, whether it blocks or not. */
function slowNextFsync(context: TestContext, durationMs: number): void {
  const restore = (): void => {
    context.mock.restoreAll()
    syncBuiltinESMExports()
  }
  context.mock.method(fs, 'fdatasyncSync', () => {
    restore()
    blockFor(durationMs)
  })
  context.mock.method(fs, 'fdatasync', (_: number, done: (error: null) => void) => {
    restore()
    setTimeout(done, durationMs, null)
  })
  syncBuiltinESMExports()
}

describe('diagnosis of a running server', { timeout: 60_000 }, () => {
  it('names a slow fsync as the stage of a request, and lists it with an expiry', async (context) => {
    const lines = 'quorate.slowRequestMs=300\nfsync.warningthresholdms=300'
    const { port, log } = await startStandalone(context, settings + lines)
    const client = await RawSession.open(port, { timeOut: 800 })
    slowNextFsync(context, 400)
    await client.create('/slow', '')
    const slow = (await log.until('REQUEST_SLOW')).fields!
    assert.deepEqual([slow['operation'], slow['stage'], slow['count']], ['create', 'fsync', 1])
    const expiry = (await log.until('SESSION_EXPIRY_CAUSE')).fields!
    assert.equal(expiry['cause'], 'client-silent')
    assert.ok(Number(expiry['fsyncStallMs']) >= 300)
  })

  it('lists a stall of the process with an expiry, and logs no slow request if that is off', async (context) => {
    const { port, log } = await startStandalone(context, `${settings}quorate.slowRequestMs=0`)
    await RawSession.open(port, { timeOut: 200 })
    blockFor(400)
    const { fields } = await log.until('SESSION_EXPIRY_CAUSE')
    assert.equal(fields?.['cause'], 'client-silent')
    assert.ok(Number(fields['eventLoopStallMs']) >= 300)
    assert.ok(!log.lines.some(({ code }) => code === 'REQUEST_SLOW'))
  })

  it('explains a client that does not read its replies', async (context) => {
    const { port, log } = await startStandalone(context, settings)
    const client = await RawSession.open(port, { timeOut: 500 })
    await client.create('/large', 'x'.repeat(1_000_000))
    client.client.socket.pause()
    for (let count = 0; count < 40; count++)
      client.send(OpCode.getData, pathWatchRequest, { path: '/large', watch: false })
    assert.equal((await log.until('SESSION_EXPIRY_CAUSE')).fields?.['cause'], 'client-not-reading')
    client.abandon()
  })
})

describe('verdictOf on a follower', () => {
  const connection = {
    address: '127.0.0.1:1',
    timeoutMs: 4_000,
    isLocal: false,
    lastContactMs: 10_000,
    isBacklogged: false,
    closed: undefined,
  }
  const facts: EndFacts = {
    atMs: 15_000,
    timeoutMs: 4_000,
    isLocal: false,
    state: 'expired',
    wasMissed: false,
    connection,
    holder: undefined,
  }

  it('blames its own stall only if heartbeats may be unread', () => {
    const causes = [13_000, 10_500].map((startedAtMs) => {
      const stalls = [{ kind: 'event-loop' as const, startedAtMs, durationMs: 2_000 }]
      return verdictOf(facts, { elections: [], stalls }, 1_000).cause
    })
    assert.deepEqual(causes, ['server-stalled', 'client-silent'])
  })

  it('gives the reason for a release, and does not blame one whose session had moved', () => {
    const [timeout, moved] = (['timeout', 'moved'] as const).map((reason) => {
      const closed = { kind: 'term-ended' as const, reason, atMs: 10_000 }
      return verdictOf(
        { ...facts, connection: { ...connection, closed } },
        { elections: [], stalls: [] },
        1_000,
      )
    })
    assert.deepEqual([timeout.cause, moved.cause], ['disconnected-by-server', 'unknown'])
    assert.match(timeout.explanation, /reason: timeout/)
  })

  it('does not blame a lost connection that the session outlived', () => {
    const lost = { ...connection, closed: { kind: 'lost' as const, atMs: 10_000 } }
    const causeOf = (atMs: number) =>
      verdictOf({ ...facts, connection: lost, atMs }, { elections: [], stalls: [] }, 1_000).cause
    assert.deepEqual([causeOf(15_000), causeOf(60_000)], ['connection-lost', 'unknown'])
  })
})

function stageOf(submittedAtMs: number | undefined, pausedMs = 0, hasElection = false): unknown {
  const times = { receivedAtMs: 0, submittedAtMs, answeredAtMs: 1_000 }
  const pauses = [{ kind: 'event-loop' as const, startedAtMs: 0, durationMs: pausedMs }]
  return delaysOf(times, { fsyncs: [], pauses, hasElection }).stage
}

describe('delaysOf', () => {
  it('names an election that the request waited for', () => {
    assert.deepEqual(
      [stageOf(undefined, 0, true), stageOf(100, 0, true), stageOf(100, 600, true)],
      ['election', 'election', 'event-loop'],
    )
  })

  it('names the stage that took the most time', () => {
    assert.deepEqual(
      [stageOf(undefined), stageOf(900), stageOf(100), stageOf(100, 600)],
      ['queue', 'queue', 'commit', 'event-loop'],
    )
  })
})

describe('the records', () => {
  it('ends a local session that is released after its term has started, and no other', () => {
    const replica = { isServing: true, tree: { timeoutMsBySession: new Map() } }
    const diagnosis = new ServerDiagnosis({
      config: { tickTimeMs: 100, fsyncWarningMs: 1_000, slowRequestMs: 0 },
      serverId: 1,
      log: { write: () => {} },
      replica: () => replica as unknown as ServerReplica,
      memberships: () => undefined,
    })
    for (const [sessionId, isHeld] of [
      [1n, false],
      [2n, true],
    ] as const) {
      const connection = {
        sessionId,
        remoteAddress: '::1',
        identities: [],
        session: { isLocal: true },
        flow: { isHeld },
      }
      diagnosis.sessionDisconnected(
        connection as unknown as ClientConnection,
        isHeld ? { kind: 'term-ended', reason: 'role' } : { kind: 'lost' },
      )
    }
    const { sessions } = diagnosis
    assert.deepEqual(
      [sessions.disconnectedIds(), sessions.ended().map(({ id }) => id)],
      [[1n], [2n]],
    )
  })

  it('keeps the latest entries in order', () => {
    const recent = new Recent<number>(3)
    for (let count = 1; count <= 7; count++) {
      recent.add(count)
      assert.deepEqual(
        recent.list(),
        [count - 2, count - 1, count].filter((each) => each > 0),
      )
      assert.equal(recent.last, count)
    }
  })

  it('shows a role as unknown while there is no evidence', () => {
    const roles = new RolePeriods()
    for (const atMs of [0, 5, 40]) roles.observe(2, 'follower', atMs, 10)
    assert.deepEqual(
      roles.periods(45).map(({ role, fromMs, toMs }) => [role, fromMs, toMs]),
      [
        ['follower', 0, 15],
        ['unknown', 15, 40],
        ['follower', 40, undefined],
      ],
    )
    assert.equal(roles.roleOf(2, 51), 'unknown')
  })
})
