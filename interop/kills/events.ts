/** The paths that workers use, and the events in their journals. Entries are written synchronously, so a kill -9 loses none. */

export const paths = {
  /** A cache follows this subtree, whose values are all text. */
  shared: '/shared',
  counter: '/shared/counter',
  config: '/shared/config',
  queue: '/shared/queue',
  priorityQueue: '/shared/priority-queue',
  lockingQueue: '/shared/locking-queue',
  long: '/numbers/long',
  sharedCount: '/numbers/shared-count',
  ids: '/numbers/ids',
  round: '/barriers/round',
  gate: '/barriers/gate',
  group: '/presence/group',
  party: '/presence/party',
  nodes: '/presence/nodes',
  services: '/presence/services',
  ttl: '/presence/ttl',
  beats: '/presence/beats',
  partition: '/partition',
} as const

export type QueuePath = '/shared/queue' | '/shared/priority-queue' | '/shared/locking-queue'

export const queuePaths: readonly QueuePath[] = [
  paths.queue,
  paths.priorityQueue,
  paths.lockingQueue,
]

/** Each exclusive lock has a counter that its holder increments without a version check. */
export const exclusiveLocks = [
  'mutex',
  'rw',
  'latch',
  'selector',
  'multi-a',
  'multi-b',
  'multi-c',
] as const
export type ExclusiveLock = (typeof exclusiveLocks)[number]

export const membersPerBarrier = 3
export const leaseCount = 2

/** The items that the partitioner divides. Their number differs from that of the workers. */
export const sharedItems: readonly string[] = ['a', 'b', 'c', 'd', 'e', 'f', 'g']

/** A node is touched twice per TTL, and a suspended server delays a touch for less than this. */
export const ttlMs = 6_000
/** The heartbeat interval. */
export const beatMs = 200
/** Lower than the default, so that there are suspicions to check. */
export const suspicionThreshold = 3

export function roundPath(round: number): string {
  return `/barriers/round-${round}`
}

/** Counts how often the lock's holders have written. */
export function sectionPath(lock: ExclusiveLock): string {
  return `/sections/${lock}`
}

/** An item that ends a loop that takes items. */
export const lastItem = 'last'

export type WorkerEvent =
  /** The worker created a client, and all jobs of the previous one have ended. */
  | { readonly type: 'began' }
  | { readonly type: 'connected'; readonly session: string }
  /** It has a session, and no connection. */
  | { readonly type: 'cutOff' }
  | { readonly type: 'expired' }
  | {
      readonly type: 'granted'
      readonly lock: string
      /** The lock node. */
      readonly path: string
      readonly token: number
      readonly zxid: number
      /** Whether the lock counts as lost after the session timeout, or only when the session expires. */
      readonly lossPolicy: 'lease' | 'session'
    }
  /** A holder's first entry after it has slept, before it sends any request. */
  | {
      readonly type: 'woke'
      readonly path: string
      readonly isHeld: boolean
      /** A time just before it checked the lock. */
      readonly asOfUs: number
    }
  /** The worker was assigned these items. */
  | {
      readonly type: 'shareTaken'
      readonly share: string
      readonly session: string
      readonly items: readonly string[]
      readonly tokens: readonly number[]
      readonly zxid: number
    }
  /** The lease on the share was still valid at that time. */
  | { readonly type: 'shareKept'; readonly share: string; readonly asOfUs: number }
  /** The worker released the share. */
  | { readonly type: 'shareEnded'; readonly share: string }
  /** What the failure detector says of a member, when its client had seen that transaction. */
  | {
      readonly type: 'memberSeen'
      readonly member: string
      readonly status: 'alive' | 'suspected' | 'gone'
      readonly zxid: number
    }
  /** What a recipe says is below a node. */
  | {
      readonly type: 'looked'
      readonly parent: string
      readonly values: readonly (readonly [path: string, value: string])[]
    }
  /** A guarded write was applied, was refused because the lock was lost, or has an unknown outcome. */
  | { readonly type: 'wrote'; readonly path: string; readonly zxid: number }
  | { readonly type: 'refused'; readonly path: string }
  | { readonly type: 'doubted'; readonly path: string; readonly code: string }
  /** The protected data changed although the worker still held its read lock or lease. */
  | { readonly type: 'disturbed'; readonly path: string }
  | { readonly type: 'gaveBack'; readonly path: string }
  | { readonly type: 'countBegun'; readonly counter: string; readonly amount: number }
  /** The outcome of an increment. If it is unknown, `code` is the error code. */
  | {
      readonly type: 'counted'
      readonly counter: string
      readonly outcome: 'done' | 'not done' | 'in doubt'
      readonly code?: string
    }
  | { readonly type: 'numbered'; readonly number: number }
  | { readonly type: 'itemOffered'; readonly queue: QueuePath; readonly item: string }
  | { readonly type: 'itemPut'; readonly queue: QueuePath; readonly item: string }
  | { readonly type: 'takeBegun'; readonly queue: QueuePath }
  | {
      readonly type: 'takeEnded'
      readonly queue: QueuePath
      readonly item?: string
      readonly isSure: boolean
    }
  | { readonly type: 'entered'; readonly round: number; readonly zxid: number }
  | { readonly type: 'left'; readonly round: number; readonly zxid: number }
  /** It waited for the gate to be open, from one transaction to another. */
  | { readonly type: 'passed'; readonly from: number; readonly zxid: number }
  | { readonly type: 'followed'; readonly count: number }
  | {
      readonly type: 'copied'
      readonly zxid: number
      readonly values: readonly (readonly [path: string, value: string])[]
    }
  /** A recipe rejected; the session may have ended. */
  | {
      readonly type: 'failed'
      readonly job: string
      readonly code: string
      readonly applied: 'no' | 'unknown'
      readonly isOver: boolean
    }
  /** Puts and contends no more. */
  | { readonly type: 'putNoMore' }
  | { readonly type: 'rested' }
  | { readonly type: 'reported'; readonly report: Report }
  | { readonly type: 'closed' }

/** The state of a worker's recipes after the load has stopped. */
export interface Report {
  readonly group: readonly string[]
  readonly party: readonly string[]
  readonly nodes: readonly string[]
  readonly instances: readonly string[]
  readonly ttlNodes: readonly string[]
  /** Those that the failure detector takes for alive. */
  readonly alive: readonly string[]
  readonly configCount: number
  readonly sharedCount: number
  /** The partitioner items that are assigned to this worker. */
  readonly items: readonly string[]
}

export interface JournalEntry {
  /** On the clock that all processes of the machine share, µs. */
  readonly atUs: number
  readonly event: WorkerEvent
}

export function nowUs(): number {
  return Number(process.hrtime.bigint() / 1_000n)
}
