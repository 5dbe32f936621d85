/** Waits for what the controller and the data groups do in the background. */
import assert from 'node:assert/strict'
import type { RunningServer } from '../../src/lifecycle/running-server.ts'
import { until } from '../../../../harness/wait.ts'
import { RawSession } from '../../../../harness/raw-session.ts'

/** Resolves when the server reaches this many data groups, and each has had a leader. */
export async function untilGroupsServe(server: RunningServer, count: number): Promise<void> {
  const { node } = server.parts!.core.partitions!
  await until(() => {
    const { groupCount, unavailableCount } = node.totals
    if (server.mode === undefined || groupCount !== count || unavailableCount > 0) return false
    return node.placement.groups.every(({ founders }) => founders.length === 0)
  })
}

/** Resolves with the data group of each unit, once they have all left the root group. */
export async function placed(server: RunningServer, units: readonly string[]): Promise<number[]> {
  const { placement } = server.parts!.core.partitions!.node
  const records = () => units.map((unit) => placement.units.get(unit))
  await until(() => records().every((record) => record?.group && record.move === undefined))
  return records().map((record) => record!.group)
}

export async function create(server: RunningServer, ...paths: readonly string[]): Promise<void> {
  const client = await RawSession.open(server.port)
  for (const path of paths) assert.equal((await client.create(path, path)).err, 0, path)
  client.abandon()
}

/** Checks that each node holds its own path, as {@link create} wrote it. */
export async function assertReadable(
  server: RunningServer,
  ...paths: readonly string[]
): Promise<void> {
  const client = await RawSession.open(server.port)
  for (const path of paths) assert.equal(await client.get(path), path)
  client.abandon()
}
