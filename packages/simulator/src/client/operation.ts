/** The requests and replies of simulated clients as plain data, which is brief to write in workloads and easy to check. */
import type { Acl } from '@quorate/protocol/client/acl'
import type { CreateMode } from '@quorate/protocol/client/create-mode'
import type { DeleteSubtreeRequest } from '@quorate/protocol/client/large-tree-records'
import type { MultiResult } from '@quorate/protocol/client/multi-records'
import type { OutcomesRequest } from '@quorate/protocol/client/outcome-records'
import type { Stat } from '@quorate/protocol/client/stat'
import type { WatcherType } from '@quorate/protocol/client/watch-event'
import type { Zxid } from '@quorate/protocol/txn/zxid'

export type WriteOperation =
  | {
      readonly type: 'create'
      readonly path: string
      readonly data: string
      readonly mode: CreateMode
      /** For the modes that have a time to live. */
      readonly ttlMs?: number
    }
  | { readonly type: 'delete'; readonly path: string; readonly version: number }
  | {
      readonly type: 'setData'
      readonly path: string
      readonly data: string
      readonly version: number
    }
  | { readonly type: 'check'; readonly path: string; readonly version: number }
  | KeeperWrite

/** The writes that ClickHouse Keeper adds. The client library cannot send them. */
export type KeeperWrite = { readonly path: string } & (
  | { readonly type: 'checkNotExists'; readonly version: number }
  | { readonly type: 'createIfNotExists'; readonly data: string; readonly mode: CreateMode }
  | { readonly type: 'removeRecursive'; readonly limit: number }
  | { readonly type: 'checkStat'; readonly version: number; readonly stat: Stat }
  | { readonly type: 'tryRemove'; readonly version: number }
)

/** A write that a client can also send outside a multi. */
export type SingleWrite = Exclude<WriteOperation, { readonly type: 'check' }>

/** The paths that a client watches, as setWatches lists them. */
export interface WatchLists {
  readonly data: readonly string[]
  readonly exist: readonly string[]
  readonly child: readonly string[]
  readonly persistent: readonly string[]
  readonly recursive: readonly string[]
}

export type Operation =
  | SingleWrite
  | {
      readonly type: 'getData' | 'exists' | 'getChildren'
      readonly path: string
      readonly watch: boolean
      /** Asked for as a linearizable read, which sets no watch. */
      readonly isLinearizable?: boolean
    }
  | { readonly type: 'multi'; readonly operations: readonly WriteOperation[] }
  /** One step of a recursive delete. */
  | ({ readonly type: 'deleteSubtree' } & DeleteSubtreeRequest)
  /** An atomic getData of all the paths. */
  | { readonly type: 'multiRead'; readonly paths: readonly string[] }
  | { readonly type: 'addWatch'; readonly path: string; readonly isRecursive: boolean }
  | { readonly type: 'removeWatches'; readonly path: string; readonly kind: WatcherType }
  | {
      readonly type: 'setWatches'
      readonly relativeZxid: Zxid
      readonly watches: WatchLists
    }
  | {
      readonly type: 'sync' | 'getAcl' | 'getAllChildrenNumber' | 'getEphemerals'
      readonly path: string
    }
  | { readonly type: 'setAcl'; readonly path: string; readonly acl: readonly Acl[] }
  /** Only the client library sends these. The checker of streams examines what it returns. */
  | { readonly type: 'readChanges' | 'getHistory' }
  /** `user:password` of the digest scheme. */
  | { readonly type: 'auth'; readonly credentials: string }
  /** Members in the format of the `server.N` lines. Give either `joining` and `leaving`, or `newMembers`. */
  | {
      readonly type: 'reconfig'
      readonly joining?: string
      readonly leaving?: string
      readonly newMembers?: string
      /** −1 matches any version. */
      readonly version: Zxid
    }
  /** Queries the outcomes of writes of this session or of an ended one. The client library sends it automatically. */
  | ({ readonly type: 'outcomes' } & OutcomesRequest)
  | { readonly type: 'ping' | 'closeSession' }

/** The outcome that a server reported for a write whose reply was lost. */
export type Outcome = { readonly xid: number } & (
  | { readonly state: 'neverApplied' | 'unknown' | 'undecided' }
  | {
      readonly state: 'applied'
      readonly zxid: Zxid
      readonly err: number
      readonly operation: Operation
      readonly answer: Answer
    }
)

/** The body of a successful reply. Fields that do not apply to the operation are undefined. */
export interface Answer {
  readonly path?: string
  readonly stat?: Stat
  /** One character per byte. Null data is empty. */
  readonly data?: string
  /** Names of children, or the paths of a session's ephemerals. */
  readonly children?: readonly string[]
  readonly count?: number
  readonly results?: readonly MultiResult[]
  readonly outcomes?: readonly Outcome[]
}

/** Whether a server gives the operation a transaction, and so a zxid, of its own. */
export function isWrite(operation: Operation): boolean {
  switch (operation.type) {
    case 'create':
    case 'delete':
    case 'setData':
    case 'setAcl':
    case 'multi':
    case 'deleteSubtree':
    case 'reconfig':
    case 'closeSession':
      return true
    default:
      return isKeeperWrite(operation)
  }
}

const keeperTypes: ReadonlySet<string> = new Set<KeeperWrite['type']>([
  'checkNotExists',
  'createIfNotExists',
  'removeRecursive',
  'checkStat',
  'tryRemove',
])

export function isKeeperWrite(operation: Operation | WriteOperation): operation is KeeperWrite {
  return keeperTypes.has(operation.type)
}

export function hasKeeperWrite(operation: Operation): boolean {
  return operation.type === 'multi'
    ? operation.operations.some(isKeeperWrite)
    : isKeeperWrite(operation)
}

export function writesIn(operation: Operation): readonly WriteOperation[] {
  if (operation.type === 'multi') return operation.operations
  const { type } = operation
  const isOrdinary = type === 'create' || type === 'delete' || type === 'setData'
  return isOrdinary || isKeeperWrite(operation) ? [operation] : []
}

export function isLinearizable(operation: Operation): boolean {
  return 'isLinearizable' in operation && operation.isLinearizable
}

/** An operation in a line of the event log. */
export class OperationText {
  readonly mark: string
  readonly #operation: Operation

  constructor(operation: Operation) {
    this.#operation = operation
    this.mark = 'path' in operation ? operation.path : operation.type
  }

  toString(): string {
    return describe(this.#operation)
  }
}

/** One line for the trace. */
export function describe(operation: Operation): string {
  switch (operation.type) {
    case 'ping':
    case 'closeSession':
    case 'readChanges':
    case 'getHistory':
      return operation.type
    case 'outcomes':
      return `outcomes of ${operation.questions.map(({ xid }) => xid).join(', ')}`
    case 'multi':
      return `multi [${operation.operations.map(describeWrite).join(', ')}]`
    case 'deleteSubtree':
      return `deleteSubtree ${operation.path} version ${operation.version} limit ${operation.limit}`
    case 'multiRead':
      return `multiRead ${operation.paths.join(' ')}`
    case 'setWatches':
      return `setWatches since ${operation.relativeZxid}`
    case 'addWatch':
      return `addWatch ${operation.isRecursive ? 'recursive ' : ''}${operation.path}`
    case 'removeWatches':
      return `removeWatches ${operation.kind} ${operation.path}`
    case 'getData':
    case 'exists':
    case 'getChildren':
      return `${isLinearizable(operation) ? 'linearizable ' : ''}${operation.type} ${operation.path}${operation.watch ? ' watch' : ''}`
    case 'sync':
    case 'getAcl':
    case 'setAcl':
    case 'getAllChildrenNumber':
    case 'getEphemerals':
      return `${operation.type} ${operation.path}`
    case 'auth':
      return `auth ${operation.credentials}`
    case 'reconfig': {
      const { joining = '', leaving = '', newMembers = '', version } = operation
      return `reconfig ${version}, joining [${joining}], leaving [${leaving}], members [${newMembers}]`
    }
    default:
      return describeWrite(operation)
  }
}

function describeWrite(operation: WriteOperation): string {
  switch (operation.type) {
    case 'create':
    case 'createIfNotExists':
      return `${operation.type} ${operation.path} mode ${operation.mode}`
    case 'removeRecursive':
      return `removeRecursive ${operation.path} limit ${operation.limit}`
    case 'checkStat': {
      const fields = Object.entries(operation.stat).filter(([, value]) => Number(value) !== -1)
      return `checkStat ${operation.path} version ${operation.version} {${fields.map((it) => it.join(' ')).join(', ')}}`
    }
    case 'setData':
      return `setData ${operation.path}=${operation.data} version ${operation.version}`
    default:
      return `${operation.type} ${operation.path} version ${operation.version}`
  }
}
