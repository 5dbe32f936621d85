/** Checks that apply to ensembles of several topologies. */
import assert from 'node:assert/strict'
import type { EnsembleMember } from '../../harness/ensemble-member.ts'
import {
  create,
  ephemeral,
  exists,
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
