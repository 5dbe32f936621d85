/** Finds locks, semaphores and elections by the names of their nodes, and describes their clients. */
import { childPath } from '@quorate/client/nodes/subtree'
import { lockKinds } from '@quorate/recipes/lock/lock-names'
import { inQueueOrder } from '@quorate/recipes/lock/lock-queue'
import type { Lock, LockContender, LockList, LocksQuery } from '../../contract/locks.ts'
import type { UserClient } from '../../users/user-client.ts'
import { ifReadable, readState, valueJson } from '../node-json.ts'
import { SubtreeScan } from '../subtree-scan.ts'
import { type Contender, type Recognized, recognizeQueue } from './queue-layout.ts'
import { possibleSemaphore, queueLengthMax } from './semaphore-layouts.ts'

const listedMax = 50
const valueBytesMax = 1024

export async function findLocks(
  zk: UserClient,
  { path: root = '/', limit = 100 }: LocksQuery,
): Promise<LockList> {
  const locks: Lock[] = []
  const semaphorePaths = new Set<string>()
  const add = async (found: Recognized | undefined): Promise<void> => {
    if (found !== undefined && found.contenders.length > 0)
      locks.push(await describeLock(zk, found))
  }
  const scan = new SubtreeScan(zk, {
    isFull: () => locks.length > limit,
    async children(path, children, count) {
      if (count > queueLengthMax) return
      const names = [...children]
      const candidate = possibleSemaphore(path, names)
      if (candidate !== undefined) {
        if (semaphorePaths.has(candidate.path)) return
        const semaphore = await candidate.read(zk, candidate.path)
        if (semaphore !== undefined) {
          semaphorePaths.add(candidate.path)
          return add(semaphore)
        }
      }
      const queue = await ifReadable(inQueueOrder(zk, path, names, lockKinds))
      await add(recognizeQueue(path, queue ?? []))
    },
  })
  const result = await scan.run(root)
  const sorted = locks.slice(0, limit).toSorted((a, b) => (a.path < b.path ? -1 : 1))
  return { ...result, locks: sorted }
}

async function describeLock(
  zk: UserClient,
  { path, recipe, contenders }: Recognized,
): Promise<Lock> {
  const describe = async (wanted: Contender['status']) => {
    const all = contenders.filter(({ status }) => status === wanted)
    const listed = all.slice(0, listedMax).map((contender) => describeContender(zk, contender))
    return { count: all.length, listed: await Promise.all(listed) }
  }
  const holders = await describe('holder')
  const waiters = await describe('waiter')
  const undecided = await describe('undecided')
  const nested = waiters.listed.filter((waiter) => mayBeNested(waiter, holders.listed[0]))
  return {
    path,
    recipe,
    holderCount: holders.count,
    waiterCount: waiters.count - nested.length,
    undecidedCount: undecided.count + nested.length,
    holders: holders.listed,
    waiters: waiters.listed.filter((waiter) => !nested.includes(waiter)),
    undecided: [...nested, ...undecided.listed].slice(0, listedMax),
  }
}

/** Curator grants a read lock at once to the thread that holds the write lock, but not to other threads of its session. */
function mayBeNested(waiter: LockContender, holder: LockContender | undefined): boolean {
  return (
    holder?.mode === 'exclusive' &&
    waiter.mode === 'shared' &&
    waiter.layout === 'curator' &&
    waiter.sessionId !== null &&
    waiter.sessionId === holder.sessionId
  )
}

async function describeContender(
  zk: UserClient,
  { parent, name, mode, layout }: Contender,
): Promise<LockContender> {
  const path = childPath(parent, name)
  const { stat } = await readState(zk, path)
  const isShort = stat !== null && stat.dataLength <= valueBytesMax
  const value = isShort ? await ifReadable(zk.get(path)) : undefined
  return {
    name,
    path,
    mode,
    layout,
    sessionId: stat?.ephemeralOwner ?? null,
    createdAtMs: stat?.ctime ?? null,
    value: valueJson(value ?? null),
  }
}
