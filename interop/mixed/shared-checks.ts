/** Checks that apply to ensembles of several topologies. */
import assert from 'node:assert/strict'
import type { EnsembleMember } from '../../harness/ensemble-member.ts'
import type { Ensemble } from '../../harness/ensemble.ts'
import {
  create,
  ephemeral,
  exists,
  existsAt,
  openLongSession,
  shortSessionMs,
  sync,
} from '../../harness/node-calls.ts'
import { RawSession } from '../../harness/raw-session.ts'
import { eventually } from '../../harness/wait.ts'

/** Sessions that stop pinging one of `members` expire, but not early. Sessions that keep pinging stay. */
export async function assertOnlySilentSessionsExpire(
  watcherAt: EnsembleMember,
  members: readonly EnsembleMember[],
): Promise<void> {
  await using watcher = await openLongSession(watcherAt)
  const living: RawSession[] = []
  const heardByPath = new Map<string, number>()
  for (const { port, id } of members) {
    const silent = await RawSession.open(port, { timeOut: shortSessionMs })
    heardByPath.set(`/silent-${id}`, performance.now())
    await create(silent, `/silent-${id}`, ephemeral)
    silent.abandon()
    const pinging = await RawSession.open(port, { timeOut: shortSessionMs })
    await create(pinging, `/living-${id}`, ephemeral)
    living.push(pinging)
  }
  const end = performance.now() + 2 * shortSessionMs
  await eventually({ what: 'silent sessions to expire', timeoutMs: 30_000 }, async () => {
    for (const session of living) await session.ping()
    await sync(watcher)
    for (const [path, heard] of heardByPath) {
      if (await exists(watcher, path)) continue
      heardByPath.delete(path)
      assert.ok(performance.now() - heard >= shortSessionMs, `${path} was deleted early`)
    }
    return (heardByPath.size === 0 && performance.now() > end) || undefined
  })
  for (const { id } of members) assert.ok(await exists(watcher, `/living-${id}`))
  for (const session of living) await session.close()
}

/** An Apache ZooKeeper learner forgets a session whose close it has forwarded, so the session must end on every member. */
export async function assertCloseThroughApacheSucceeds(ensemble: Ensemble): Promise<void> {
  const leader = await ensemble.awaitLeader()
  for (const member of ensemble.members.filter((it) => it.kind === 'apache' && it !== leader))
    for (const other of ensemble.members.filter((it) => it !== member)) {
      const left = await openLongSession(member)
      await create(left, '/closed-late', ephemeral)
      const { sessionId, password, timeOut } = left
      const moved = await RawSession.open(other.port, { sessionId, password, timeOut })
      await left.close()
      moved.abandon()
      assert.equal(
        await existsAt(member, '/closed-late'),
        false,
        `${member.name}, after a move to ${other.name}`,
      )
    }
}
