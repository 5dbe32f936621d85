/** A leader whose disk has become slow hands over to another one, and follows. Its syncs are held up by strace, one by one. */
import assert from 'node:assert/strict'
import { spawn, type ChildProcess } from 'node:child_process'
import { on } from 'node:events'
import { readdirSync } from 'node:fs'
import { after, before, describe, test } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { CreateMode, createRequest, OpCode, openAcl } from '@quorate/protocol'
import { consensusEngines, consensusLine } from '../../harness/consensus.ts'
import { Ensemble } from '../../harness/ensemble.ts'
import type { EnsembleMember } from '../../harness/ensemble-member.ts'
import { eventually } from '../../harness/wait.ts'
import { installForeignPrograms } from '../../harness/install.ts'
import { RawSession } from '../../harness/raw-session.ts'

const timeout = 120_000
const syncMs = 3_000
const lagMs = 500

/** Every sync on the threads of the process takes longer from now on. */
async function slowDown(pid: number): Promise<ChildProcess> {
  // What the event loop itself writes goes into the page cache, and waits for no disk.
  const threads = readdirSync(`/proc/${pid}/task`).filter((id) => id !== String(pid))
  // A direct write of the log is its sync.
  const calls = 'fdatasync,fsync,pwrite64'
  const inject = `inject=${calls}:delay_enter=${syncMs * 1_000}`
  const args = [...threads.flatMap((id) => ['-p', id]), '-e', `trace=${calls}`, '-e', inject]
  const tracer = spawn('strace', args, { stdio: ['ignore', 'ignore', 'pipe'] })
  let said = ''
  for await (const [text] of on(tracer.stderr, 'data')) {
    said += String(text)
    if (threads.every((id) => said.includes(`${id} attached`))) break
  }
  tracer.stderr.resume()
  return tracer
}

for (const consensus of consensusEngines)
  describe(`a ${consensus} ensemble whose leader's disk becomes slow`, () => {
    let ensemble: Ensemble
    let slow: EnsembleMember
    let session: RawSession
    let tracer: ChildProcess | undefined
    let writtenCount = 0
    /** Between two acknowledged writes, at most. */
    let longestMs = 0
    before(async () => {
      installForeignPrograms()
      ensemble = await Ensemble.create({
        voters: ['quorate', 'quorate', 'quorate'],
        configuration: [`quorate.leaderDiskLag=${lagMs}`, consensusLine(consensus)],
      })
      await ensemble.startInOrder([2, 3])
      slow = await ensemble.awaitLeader()
      assert.notEqual(slow.id, 1)
      session = await RawSession.open(ensemble.member(1).port)
    })
    after(async () => {
      tracer?.kill('SIGKILL')
      session.abandon()
      await ensemble.dispose()
    })

    /** Writes once; while nobody leads the client comes again with its session. */
    async function write(): Promise<void> {
      const path = `/n${writtenCount}`
      const request = {
        path,
        data: new Uint8Array(100),
        acl: openAcl,
        flags: CreateMode.persistent,
      }
      try {
        const { err } = await session.call(OpCode.create, createRequest, request)
        if (err === 0) writtenCount++
      } catch {
        const { sessionId, password } = session
        session = await eventually({ what: 'the session', timeoutMs: 30_000 }, () =>
          RawSession.open(ensemble.member(1).port, { sessionId, password }).catch(() => undefined),
        )
      }
    }

    async function writeFor(durationMs: number): Promise<void> {
      const endMs = performance.now() + durationMs
      for (let lastMs = performance.now(); lastMs < endMs; lastMs = performance.now()) {
        const earlier = writtenCount
        while (writtenCount === earlier) await write()
        longestMs = Math.max(longestMs, performance.now() - lastMs)
        await delay(5)
      }
    }

    test('is led by another one soon, and writes go on', { timeout }, async (context) => {
      await writeFor(500)
      tracer = await slowDown(slow.pid)
      await writeFor(lagMs + 4_000)
      assert.match(slow.log(), /LEADER_DISK_SLOW/)
      const leader = await ensemble.leader()
      assert.ok(leader !== undefined && leader !== slow)
      context.diagnostic(`no write was acknowledged for ${Math.round(longestMs)} ms`)
      // Much less than one sync of the slow disk.
      assert.ok(longestMs < syncMs / 2, `no write was acknowledged for ${longestMs} ms`)
    })

    test(
      'keeps its leader when that disk is quick again, and has one history',
      { timeout },
      async () => {
        const leader = await ensemble.awaitLeader()
        tracer?.kill('SIGTERM')
        await slow.awaitServing('follower')
        await writeFor(3_000)
        assert.equal((await ensemble.leader())?.id, leader.id)
        await ensemble.awaitEqualZxids()
      },
    )
  })
