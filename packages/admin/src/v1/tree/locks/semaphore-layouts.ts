/**
 * Recognizes semaphores, whose waiters queue in a mutex beside the leases. The client at the front of that mutex holds no lease.
 *
 *     Curator and Quorate   PATH/locks/_c_<uuid>-lock-N       PATH/leases/_c_<uuid>-lease-N
 *     kazoo                 PATH-__lock__/<uuid>__lock__N     PATH/<uuid>
 */
import { posix } from 'node:path'
import { childPath } from '@quorate/client/nodes/subtree'
import type { Sequenced } from '@quorate/recipes/foundation/sequence'
import { lockKinds } from '@quorate/recipes/lock/lock-names'
import { inQueueOrder } from '@quorate/recipes/lock/lock-queue'
import type { UserClient } from '../../users/user-client.ts'
import { ifReadable, readState } from '../node-json.ts'
import {
  type Contender,
  contenderOf,
  hasKnownName,
  leaseKind,
  type Recognized,
} from './queue-layout.ts'

/** A node with more children is not examined, because ordering them would stall the server. */
const queueLengthMax = 20_000

const kazooQueueSuffix = '-__lock__'
const kazooLease = /^[\da-f]{32}$/

export interface Candidate {
  readonly path: string
  /** Resolves with undefined if the rest of the layout is missing. */
  readonly read: (zk: UserClient, path: string) => Promise<Recognized | undefined>
}

/** The semaphore whose queue or leases these children may be. A scan can start at either. */
export function possibleSemaphore(path: string, names: readonly string[]): Candidate | undefined {
  const part = posix.basename(path)
  if ((part === 'locks' || part === 'leases') && names.some((name) => name.startsWith('_c_')))
    return { path: posix.dirname(path), read: readCuratorSemaphore }
  const pool = path.slice(0, -kazooQueueSuffix.length)
  if (path.endsWith(kazooQueueSuffix) && !/\/\.{0,2}$/.test(pool))
    return { path: pool, read: readKazooSemaphore }
  if (names.length > 0 && names.every((name) => kazooLease.test(name)))
    return { path, read: readKazooSemaphore }
  return undefined
}

/**
 * The client at the front of the mutex creates its lease's node, waits until there are few enough, and only then leaves the mutex. So
 * every lease is granted, except the newest if its session is still at the front. The leases are listed first, so that one that is
 * created between the two listings is not mistaken for granted.
 */
async function readCuratorSemaphore(zk: UserClient, path: string): Promise<Recognized | undefined> {
  const leasesPath = childPath(path, 'leases')
  const locksPath = childPath(path, 'locks')
  const names = await childrenOf(zk, leasesPath)
  if (names === 'missing') return undefined
  const leases = (await queueOf(zk, leasesPath, names, [leaseKind]))?.filter(hasKnownName)
  if (leases?.length === 0 && names.length > 0) return undefined
  const queue = await queueOf(zk, locksPath, await childrenOf(zk, locksPath), lockKinds)
  const inQueue = (status: Contender['status']): Contender[] =>
    (queue ?? []).map((node) => contenderOf(locksPath, node, status))
  // Without a lease in sight, `locks` may be an ordinary mutex.
  if (leases === undefined || leases.length === 0)
    return { path, recipe: 'unknown', contenders: inQueue('undecided') }

  const waiters = inQueue('waiter')
  const holders = leases.map((node) => contenderOf(leasesPath, node, 'holder'))
  const status = queue === undefined ? 'undecided' : await statusOf(zk, holders.at(-1)!, waiters[0])
  // A client is listed once: a blocked one by its node in the mutex.
  const newest = holders.pop()!
  if (status !== 'waiter') holders.push({ ...newest, status })
  return { path, recipe: 'semaphore', contenders: [...holders, ...waiters] }
}

async function statusOf(
  zk: UserClient,
  newestLease: Contender,
  front: Contender | undefined,
): Promise<Contender['status']> {
  if (front === undefined) return 'holder'
  const [lease, turn] = await Promise.all(
    [newestLease, front].map(({ parent, name }) => readState(zk, childPath(parent, name))),
  )
  if (!lease?.stat || !turn?.stat) return 'undecided'
  return lease.stat.ephemeralOwner === turn.stat.ephemeralOwner ? 'waiter' : 'holder'
}

/** kazoo creates a lease's node only when the lease is free, and never deletes the parent of its queue. */
async function readKazooSemaphore(zk: UserClient, path: string): Promise<Recognized | undefined> {
  const queuePath = path + kazooQueueSuffix
  const names = await childrenOf(zk, queuePath)
  if (names === 'missing') return undefined
  const leases = await childrenOf(zk, path)
  if (leases === 'missing') return undefined
  const queue = (await queueOf(zk, queuePath, names, lockKinds)) ?? []
  const waiters = queue.map((node) => contenderOf(queuePath, node, 'waiter'))
  const holders = (leases === 'unreadable' ? [] : leases)
    .filter((name) => kazooLease.test(name))
    .toSorted()
    .map((name): Contender => ({
      parent: path,
      name,
      mode: 'shared',
      layout: 'kazoo',
      status: 'holder',
    }))
  return { path, recipe: 'semaphore', contenders: [...holders, ...waiters] }
}

type Children = readonly string[] | 'missing' | 'unreadable'

export async function childrenOf(zk: UserClient, path: string): Promise<Children> {
  const { state, stat } = await readState(zk, path)
  if (state === 'missing') return 'missing'
  if (stat === null || stat.numChildren > queueLengthMax) return 'unreadable'
  return (await ifReadable(zk.children(path))) ?? 'unreadable'
}

/** Resolves with undefined if the queue cannot be read. */
async function queueOf(
  zk: UserClient,
  path: string,
  names: Children,
  kinds: readonly string[],
): Promise<readonly Sequenced[] | undefined> {
  if (names === 'unreadable') return undefined
  return names === 'missing' ? [] : ifReadable(inQueueOrder(zk, path, names, kinds))
}
