/** A learner is brought up to date in each way that there is, from a leader of the other kind. */
import assert from 'node:assert/strict'
import { readdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import type { EnsembleMember, KindName } from '../../harness/ensemble-member.ts'
import { Ensemble } from '../../harness/ensemble.ts'
import { RawSession } from '../../harness/raw-session.ts'
import { eventually } from '../../harness/wait.ts'
import { assertEqualTrees, assertNoDigestDiffers } from './equal-trees.ts'
import { mixedOptions } from './mixed-options.ts'
import { synchronisation } from './synchronisation-log.ts'

const timeout = 120_000
const longSessionMs = 120_000
const requestsAtOnce = 100

/** A leader keeps this many transactions in memory, and reads older ones from its disk. */
const commitLogCount = 500
/** What a leader of ours, or of Apache's, logs when it sends more than it has in memory. */
const fromDisk = /using diff-from-disk|Use txnlog and committedLog/

const directions: readonly (readonly [leader: KindName, learner: KindName])[] = [
  ['apache', 'quorate'],
  ['quorate', 'apache'],
]

const data = 'x'.repeat(100)

async function writeNodes(member: EnsembleMember, root: string, count: number): Promise<void> {
  const session = await RawSession.open(member.port, { timeOut: longSessionMs })
  assert.equal((await session.create(root, data)).err, 0)
  for (let done = 0; done < count; done += requestsAtOnce) {
    const some = Math.min(requestsAtOnce, count - done)
    for (let i = 0; i < some; i++) session.sendCreate(`${root}/${done + i}`, data)
    for (let i = 0; i < some; i++) assert.equal((await session.reply()).err, 0)
  }
  await session.close()
}

interface Downtime {
  /** Happens while the learner is down. */
  readonly meanwhile: (ensemble: Ensemble, learner: EnsembleMember) => Promise<void>
  readonly properties?: Readonly<Record<string, string>>
}

/** Server 3 leads, server 1 goes away and comes back. */
async function restartLearner(
  [leaderKind, learnerKind]: readonly [KindName, KindName],
  downtime: Downtime,
) {
  const voters = [learnerKind, leaderKind, leaderKind]
  const properties = downtime.properties ?? {}
  await using ensemble = await Ensemble.start(mixedOptions({ voters, properties }))
  const leader = ensemble.member(3)
  const learner = ensemble.member(1)
  await writeNodes(leader, '/before', 20)
  await ensemble.awaitEqualZxids()
  await learner.stop()
  await downtime.meanwhile(ensemble, learner)
  const logStart = leader.log().length
  await learner.start()
  await learner.awaitServing('follower')
  await assertEqualTrees(ensemble)
  await writeNodes(learner, '/afterwards', 20)
  await assertEqualTrees(ensemble)
  await assertNoDigestDiffers(ensemble)
  const how = synchronisation(leader, learner, logStart)
  return how === 'DIFF' && fromDisk.test(leader.log().slice(logStart)) ? 'DIFF from disk' : how
}

/** Whether the bytes are in a log file of the server. */
function hasLogged(member: EnsembleMember, text: string): boolean {
  const directory = join(member.dataDirectory, 'version-2')
  return readdirSync(directory)
    .filter((name) => name.startsWith('log.'))
    .some((name) => readFileSync(join(directory, name)).includes(text))
}

/**
 * Server 3 leads and logs a proposal that nobody else gets; it dies, the others elect a leader, and it comes back.
 * @param between happens while server 3 is down and the others serve
 */
async function rejoinWithProposal(
  [leaderKind, learnerKind]: readonly [KindName, KindName],
  between: (ensemble: Ensemble) => Promise<void>,
) {
  const voters = [leaderKind, leaderKind, learnerKind]
  // The leader must still lead when the request arrives, however long its followers have been suspended by then.
  const properties = { 'quorate.silentLeaderLimit': '0' }
  await using ensemble = await Ensemble.start(mixedOptions({ voters, properties }))
  const others = [ensemble.member(1), ensemble.member(2)]
  const old = ensemble.member(3)
  await writeNodes(old, '/before', 20)
  const session = await RawSession.open(old.port, { timeOut: longSessionMs })
  await ensemble.awaitEqualZxids()
  // They are killed while suspended, so they never read the proposal from their sockets.
  await Promise.all(others.map((other) => other.suspend()))
  session.sendCreate('/never-committed', data)
  const wait = { what: 'the proposal to be logged', timeoutMs: 5_000 }
  await eventually(wait, () => hasLogged(old, '/never-committed') || undefined)
  await Promise.all([old.kill(), ...others.map((other) => other.kill())])
  session.abandon()
  for (const other of others) await other.start()
  const leader = await ensemble.awaitLeader()
  await ensemble.awaitServing()
  await between(ensemble)
  const logStart = leader.log().length
  await old.start()
  await old.awaitServing('follower')
  const tree = await assertEqualTrees(ensemble)
  assert.ok(tree.every(({ path }) => path !== '/never-committed'))
  await writeNodes(old, '/afterwards', 20)
  await assertEqualTrees(ensemble)
  await assertNoDigestDiffers(ensemble)
  return synchronisation(leader, old, logStart)
}

for (const direction of directions)
  describe(`${direction[1]} learns from ${direction[0]}`, { concurrency: 2 }, () => {
    test('nothing, when nothing has happened', { timeout }, async () => {
      const how = await restartLearner(direction, { meanwhile: () => Promise.resolve() })
      assert.equal(how, 'DIFF')
    })

    test('by DIFF, what the leader has in memory', { timeout }, async () => {
      const how = await restartLearner(direction, {
        meanwhile: (ensemble) => writeNodes(ensemble.member(2), '/meanwhile', 50),
      })
      assert.equal(how, 'DIFF')
    })

    test('by DIFF, what the leader has on its disk only', { timeout }, async () => {
      const how = await restartLearner(direction, {
        meanwhile: (ensemble) => writeNodes(ensemble.member(2), '/meanwhile', commitLogCount + 300),
      })
      assert.equal(how, 'DIFF from disk')
    })

    test('by SNAP, when that was too much to read from the disk', { timeout }, async () => {
      const how = await restartLearner(direction, {
        properties: { 'zookeeper.snapshotSizeFactor': '-1' },
        meanwhile: (ensemble) => writeNodes(ensemble.member(2), '/meanwhile', commitLogCount + 300),
      })
      assert.equal(how, 'SNAP')
    })

    test('all of it by SNAP, when its disk is lost', { timeout }, async () => {
      const how = await restartLearner(direction, {
        async meanwhile(ensemble, learner) {
          await writeNodes(ensemble.member(2), '/meanwhile', commitLogCount + 300)
          rmSync(join(learner.dataDirectory, 'version-2'), { recursive: true })
        },
      })
      assert.equal(how, 'SNAP')
    })

    test('by TRUNC, to drop a proposal that only it has', { timeout }, async () => {
      const how = await rejoinWithProposal(direction, () => Promise.resolve())
      assert.equal(how, 'TRUNC')
    })

    test('to drop such a proposal when there is a new history', { timeout }, async () => {
      await rejoinWithProposal(direction, (ensemble) =>
        writeNodes(ensemble.member(1), '/meanwhile', 50),
      )
    })
  })
