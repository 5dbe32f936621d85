/** The calls of a backup, as promises that reject on a refusal. */
import type { CallName, Calls } from '../model/commands.ts'
import { type GroupId, rootGroup } from '../model/records.ts'
import { PartitionError } from '../partition-error.ts'
import type { Environment } from '../ports/environment.ts'
import type { Groups } from '../ports/groups.ts'
import type { Placement } from '../ports/placement.ts'

export interface BackupParts {
  readonly environment: Pick<Environment, 'serverId' | 'clock' | 'random'>
  readonly groups: Pick<Groups, 'call' | 'barrier'>
  readonly placement: Pick<Placement, 'layout' | 'groups' | 'units'>
}

const attemptsMax = 6
const firstDelayMs = 500

export function groupFailure(group: GroupId, problem: string): PartitionError {
  return new PartitionError('PARTITION_BACKUP_FAILED', `group ${group}: ${problem}`)
}

/** @throws PartitionError PARTITION_BACKUP_FAILED */
export function ask<Name extends CallName>(
  { groups }: BackupParts,
  group: GroupId,
  name: Name,
  args: Calls[Name]['args'],
): Promise<{ readonly value: Calls[Name]['result']; readonly payload: Uint8Array }> {
  return new Promise((resolve, reject) =>
    groups.call(group, name, args, (outcome) => {
      if (!outcome.ok) reject(groupFailure(group, outcome.message))
      else resolve({ value: outcome.value, payload: new Uint8Array(outcome.payload ?? []) })
    }),
  )
}

/** @throws PartitionError PARTITION_BACKUP_FAILED */
export async function catchUp({ groups }: BackupParts, group: GroupId): Promise<void> {
  if (!(await new Promise<boolean>((resolve) => groups.barrier(group, resolve))))
    throw groupFailure(group, 'it has no leader, or cannot be reached')
}

/** Like `Promise.all`, but it waits for all of them even if one fails, so that nothing is still running during the clean-up. */
export async function settleAll<T>(work: readonly Promise<T>[]): Promise<T[]> {
  await Promise.allSettled(work)
  return Promise.all(work)
}

/** Repeats the work for about 15 s while a group fails it. A leader change fails the calls in flight, and the balancer may cause one at any time. */
export async function withRetries<T>(parts: BackupParts, work: () => Promise<T>): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await work()
    } catch (error) {
      if (!(error instanceof PartitionError) || attempt === attemptsMax) throw error
      await new Promise<void>((resolve) => {
        parts.environment.clock.after(firstDelayMs * 2 ** (attempt - 1), resolve)
      })
    }
  }
}

/**
 * Stops or resumes the writes of clients in all groups, durably, so that a last backup misses no write. It can be repeated after a
 * failure. The root group adds no group while it is stopped, so it stops first and resumes last.
 * @throws PartitionError PARTITION_BACKUP_FAILED
 */
export function setWritesStopped(parts: BackupParts, isStopped: boolean): Promise<void> {
  return withRetries(parts, async () => {
    if (isStopped) await ask(parts, rootGroup, 'stopWrites', { isStopped })
    await catchUp(parts, rootGroup)
    await settleAll(
      parts.placement.groups.map(({ id }) => ask(parts, id, 'stopWrites', { isStopped })),
    )
    if (!isStopped) await ask(parts, rootGroup, 'stopWrites', { isStopped })
  })
}
