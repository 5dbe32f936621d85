/**
 * The critical sections. They trust the lock as a careless program would, and write after a pause without checking it. Only the guard
 * stops a late write in ZooKeeper, and only the fencing token stops one outside it.
 */
import { appendFileSync } from 'node:fs'
import type { GuardedWriter, HeldLock } from '@quorate/recipes'
import { RecipeError } from '@quorate/recipes'
import { ZooKeeperError } from '@quorate/client'
import type { Stat } from '@quorate/protocol/client/stat'
import { nowUs, sectionPath, type ExclusiveLock } from '../events.ts'
import { isInDoubt, recordNotCounted, type WorkerContext } from './context.ts'

const holdMostMs = 500
const tokenRoot = '/recipes/token-'

interface Grant<L extends string> {
  readonly lock: L
  readonly path: string
  readonly token: number
}

export interface Holding {
  readonly grants: readonly Grant<ExclusiveLock>[]
  readonly guarded: GuardedWriter<'utf8'>
  /** As far as this process knows. */
  readonly isHeld: () => boolean
}

/** The critical section of an exclusive lock. */
export async function holdAlone(place: WorkerContext, holding: Holding): Promise<void> {
  const { grants, guarded } = holding
  const { zk } = place
  for (const grant of grants) sayGranted(place, grant)
  const counts = await Promise.all(grants.map(({ lock }) => zk.get(sectionPath(lock))))
  await rest(place, grants, holding.isHeld)
  for (const { lock } of grants) place.record({ type: 'countBegun', counter: lock, amount: 1 })
  try {
    const results: readonly unknown[] = await guarded.commit((writes) => {
      for (const [i, { lock, token }] of grants.entries()) {
        writes.set(`${tokenRoot}${lock}`, String(token))
        writes.set(sectionPath(lock), String(Number(counts[i]) + 1))
      }
      return writes
    })
    const { mzxid } = results[0] as Stat
    for (const { path } of grants) place.record({ type: 'wrote', path, zxid: mzxid })
    for (const { lock } of grants) place.record({ type: 'counted', counter: lock, outcome: 'done' })
  } catch (error) {
    sayRefused(place, grants, error)
    for (const { lock } of grants) recordNotCounted(place, lock, error)
  } finally {
    for (const { lock, path, token } of grants)
      appendFileSync(place.storeFile, `${JSON.stringify({ lock, path, token })}\n`)
  }
}

/** The critical section of a read lock. */
export async function holdAsReader(place: WorkerContext, held: HeldLock<'utf8'>): Promise<void> {
  const grant = { lock: 'rw', path: held.path, token: held.token }
  sayGranted(place, grant)
  const path = sectionPath('rw')
  const { stat } = await place.zk.getWithStat(path)
  await rest(place, [grant], () => held.isHeld)
  try {
    await held.guarded.commit((writes) => writes.check(path, stat.version))
  } catch (error) {
    if (error instanceof ZooKeeperError && error.code === 'BadVersion')
      place.record({ type: 'disturbed', path: held.path })
    else sayRefused(place, [grant], error)
  }
}

/** The critical section of a semaphore. */
export async function holdLease(place: WorkerContext, held: HeldLock<'utf8'>): Promise<void> {
  const grant = { lock: 'semaphore', path: held.path, token: held.token }
  sayGranted(place, grant)
  await rest(place, [grant], () => held.isHeld)
  try {
    const { mzxid } = await held.guarded.set('/sections/semaphore', place.name)
    place.record({ type: 'wrote', path: held.path, zxid: mzxid })
  } catch (error) {
    sayRefused(place, [grant], error)
  }
}

function sayGranted(place: WorkerContext, grant: Grant<string>): void {
  const { lossPolicy, zk } = place
  place.record({ type: 'granted', ...grant, zxid: zk.lastZxid, lossPolicy })
}

async function rest(
  place: WorkerContext,
  grants: readonly Grant<string>[],
  isHeld: () => boolean,
): Promise<void> {
  await place.pause(50 + place.random.below(holdMostMs))
  const asOfUs = nowUs()
  const stillHeld = isHeld()
  for (const { path } of grants) place.record({ type: 'woke', path, isHeld: stillHeld, asOfUs })
}

function sayRefused(place: WorkerContext, grants: readonly Grant<string>[], error: unknown): void {
  const isRefused = error instanceof RecipeError && error.code === 'LockLost'
  if (!isRefused && !isInDoubt(error)) throw error
  for (const { path } of grants)
    if (isRefused) place.record({ type: 'refused', path })
    else place.record({ type: 'doubted', path, code: error.code })
}
