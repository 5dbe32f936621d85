/**
 * Finds locks, semaphores and elections by the names of their nodes, and describes their clients.
 *
 * The server's index of ephemeral nodes only says where to look. Everything that is reported is read in the user's session, and only below
 * nodes that the user may read.
 */
import { ZooKeeperError } from '@quorate/client'
import { childPath } from '@quorate/client/nodes/subtree'
import { unless } from '@quorate/client/zookeeper-error'
import { prefixesOf } from '@quorate/protocol/client/path-relations'
import { lockKinds } from '@quorate/recipes/lock/lock-names'
import { inQueueOrder } from '@quorate/recipes/lock/lock-queue'
import type { LockParentRange } from '@quorate/replica/monitoring/lock-parents'
import type { Lock, LockContender, LockList, LocksQuery } from '../../contract/locks.ts'
import type { Scan } from '../../contract/search.ts'
import type { UserClient } from '../../users/user-client.ts'
import { ifReadable, readState, valueJson } from '../node-json.ts'
import type { LockCandidates } from './lock-candidates.ts'
import { type Contender, type Recognized, recognizeQueue } from './queue-layout.ts'
import { childrenOf, possibleSemaphore } from './semaphore-layouts.ts'

type CandidateSource = (range: LockParentRange) => Promise<LockCandidates>

const listedMax = 50
const valueBytesMax = 1024

export async function findLocks(
  zk: UserClient,
  candidatesOf: CandidateSource,
  { path: root = '/', limit = 100, after = '' }: LocksQuery,
): Promise<LockList> {
  if ((await zk.exists(root)) === null) throw new ZooKeeperError('NoNode', { path: root })
  const scan: Scan = { visitedCount: 0, deniedCount: 0, stoppedBy: null }
  const locks: Lock[] = []
  // Both the queue and the leases of a semaphore lead to it.
  const listed = new Set<string>()
  let last = { path: after, deniedCount: 0 }
  let next: string | null = null
  for await (const path of readableCandidates(zk, candidatesOf, { path: root, after }, scan)) {
    const found = await recognize(zk, path)
    if (found === undefined || found.contenders.length === 0) continue
    const key = `${found.recipe} ${found.path}`
    if (!listed.has(key) && locks.length === limit) {
      next = last.path
      // The next page counts the unreadable subtrees after the last lock.
      scan.deniedCount = last.deniedCount
      scan.stoppedBy ??= 'results'
      break
    }
    if (!listed.has(key)) locks.push(await describeLock(zk, found))
    listed.add(key)
    last = { path, deniedCount: scan.deniedCount }
  }
  return { ...scan, next, locks: locks.toSorted((a, b) => (a.path < b.path ? -1 : 1)) }
}

/** In ascending order. The root is always among them, so that a lock can be inspected even if its nodes are persistent. */
async function* readableCandidates(
  zk: UserClient,
  candidatesOf: CandidateSource,
  { path: root, after }: LockParentRange,
  scan: Scan,
): AsyncGenerator<string> {
  if (after < root) yield root
  const denied = new Set<string>()
  let readable = new Set<string>()
  for (let start = after < root ? root : after; ;) {
    const { paths, hasMore, visitedCount, isPartial } = await candidatesOf({
      path: root,
      after: start,
    })
    scan.visitedCount = visitedCount
    if (isPartial === true) scan.stoppedBy = 'time'
    for (const path of paths) {
      const steps = prefixesOf(path).filter(({ length }) => length > root.length)
      const known = readable
      readable = new Set()
      for (const step of steps) {
        if (denied.has(step) || !(known.has(step) || (await mayRead(zk, step)))) {
          scan.deniedCount = denied.add(step).size
          break
        }
        readable.add(step)
      }
      if (readable.has(path)) yield path
    }
    if (!hasMore) return
    start = paths.at(-1)!
  }
}

/** The value of a private system node needs a login, whatever its ACL says, and the node is listed only to those who may read it. */
async function mayRead(zk: UserClient, path: string): Promise<boolean> {
  const read = path.startsWith('/zookeeper/') ? unless(zk.get(path), 'NoNode') : zk.exists(path)
  return (
    (await unless(
      read.then(() => true),
      'NoAuth',
    )) ?? false
  )
}

async function recognize(zk: UserClient, path: string): Promise<Recognized | undefined> {
  const names = await childrenOf(zk, path)
  if (typeof names === 'string' || names.length === 0) return undefined
  const candidate = possibleSemaphore(path, names)
  const semaphore = await candidate?.read(zk, candidate.path)
  if (semaphore !== undefined) return semaphore
  return recognizeQueue(path, (await ifReadable(inQueueOrder(zk, path, names, lockKinds))) ?? [])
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
