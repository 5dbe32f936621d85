/** The table of operations: what the server knows about each type of request before it executes one. */
import { Capability } from '@quorate/protocol/client/connect-records'
import { OpCode, type OpName } from '@quorate/protocol/client/op-code'
import type { AuditOperation } from '../audit/audit-event.ts'

/** What a request needs of a node: its Stat and ACL (`read`), also its `data`, a `list` of its children, a `scan` below it, or its parent too (`write`). */
export type PathUse = 'read' | 'data' | 'list' | 'scan' | 'write'

/**
 * What a client needs while grants are enforced:
 *
 * - `probe`, `read`, `write`: that right on its path. `subtree` is `write`, but never on the root.
 * - `each`: what each of the operations within it needs.
 * - `results`: nothing, but its results and events leave out the paths without a grant.
 * - `ensemble`: a write grant on `/zookeeper/config`.
 * - `none`: nothing, because it neither shows nor changes a node.
 */
export type GrantRule =
  | 'probe'
  | 'read'
  | 'write'
  | 'subtree'
  | 'each'
  | 'results'
  | 'ensemble'
  | 'none'

/**
 * The handler to which a replica's `RequestRouter` passes a request:
 *
 * - `read` answers it on this server, in order. It also refuses the requests of an unknown type.
 * - `write` submits it to the server's `Authority`, which has it ordered by the leader.
 * - `auth` and `sasl` change the connection's identities on arrival.
 * - Each of the others serves an extension that needs a step of its own, such as waiting for an index or for the leader.
 */
type Handler =
  | 'read'
  | 'write'
  | 'auth'
  | 'sasl'
  | 'childrenPage'
  | 'linearizableRead'
  | 'outcomes'
  | 'deleteSubtree'
  | 'history'

export interface Operation {
  readonly handler: Handler
  readonly grant: GrantRule
  /** Its record begins with its only path, on which a read needs at most `read` and a write at most `write`. */
  readonly isPathFirst: boolean
  /** It goes through the engine, so later requests of its connection wait for it. */
  readonly isWrite: boolean
  /** `ReadHandler` answers it from the local tree. */
  readonly isRead: boolean
  /** A linearizable read may wrap it. */
  readonly isDataRead: boolean
  /** It keeps a session or its watches alive, so no limit may hold it back. */
  readonly isUpkeep: boolean
  /** It waits until its connection has nothing in flight, and runs at most once per connection and event-loop iteration. */
  readonly isLong: boolean
  /** It reads a range of keys, which a store can only do by blocking. */
  readonly scansStore: boolean
  /** It is ClickHouse Keeper's, and unknown without `quorate.keeperApi`. */
  readonly isKeeper: boolean
  /** ZooKeeper 3.4 does not know this write. */
  readonly isSince35: boolean
  /** The `Capability` without which it is unknown, as it is to Apache ZooKeeper. 0 for none. */
  readonly capability: number
  /** Where its record has paths. `write` and `read` are the records of `WriteRequest` and `ReadRequest`. */
  readonly paths: 'none' | 'first' | 'second' | 'write' | 'read' | 'multi' | 'watches'
  /** Undefined if it looks up no node. */
  readonly use: PathUse | undefined
  /** Who serves it in a partitioned ensemble: the group that owns its path, the root group, or the gateway itself. */
  readonly route: 'owner' | 'root' | 'gateway'
  readonly audit: AuditOperation | undefined
}

type Row = Partial<Operation> & Pick<Operation, 'grant'>

const unknown: Operation = {
  handler: 'read',
  grant: 'none',
  isPathFirst: false,
  isWrite: false,
  isRead: false,
  isDataRead: false,
  isUpkeep: false,
  isLong: false,
  scansStore: false,
  isKeeper: false,
  isSince35: false,
  capability: 0,
  paths: 'none',
  use: undefined,
  route: 'root',
  audit: undefined,
}
const ordered: Row = { handler: 'write', grant: 'none', isWrite: true }
const write: Row = { ...ordered, grant: 'write', paths: 'write', use: 'write', route: 'owner' }
const onPath: Row = { grant: 'read', isRead: true, paths: 'first', route: 'owner' }
const read: Row = { ...onPath, isDataRead: true, use: 'read' }
const list: Row = { ...read, paths: 'read', use: 'list' }
const upkeep: Row = { grant: 'results', isUpkeep: true, route: 'gateway' }
const long: Row = { grant: 'read', isLong: true, route: 'gateway' }

// prettier-ignore
const rows: Readonly<Record<OpName, Row>> = {
  create: { ...write, audit: 'create' },
  create2: { ...write, audit: 'create', isSince35: true },
  createContainer: { ...write, audit: 'create', isSince35: true },
  createTTL: { ...write, audit: 'create', isSince35: true },
  delete: { ...write, audit: 'delete' },
  setData: { ...write, audit: 'setData' },
  setACL: { ...write, audit: 'setAcl' },
  multi: { ...write, grant: 'each', audit: 'multiOperation', paths: 'multi' },
  sync: { ...ordered, paths: 'first', route: 'owner' },
  reconfig: { ...ordered, grant: 'ensemble', audit: 'reconfig', isSince35: true },
  closeSession: ordered,

  exists: { ...read, grant: 'probe', paths: 'read' },
  getData: { ...read, paths: 'read', use: 'data' },
  getChildren: list,
  getChildren2: list,
  getACL: read,
  getAllChildrenNumber: read,
  multiRead: { ...read, grant: 'each', paths: 'multi' },
  getEphemerals: { ...long, grant: 'results', isRead: true, isDataRead: true, scansStore: true },
  whoAmI: { grant: 'none', isRead: true },

  addWatch: onPath,
  checkWatches: { ...onPath, grant: 'probe' },
  removeWatches: { ...onPath, grant: 'probe' },
  setWatches: { ...upkeep, isRead: true, paths: 'watches', use: 'read' },
  setWatches2: { ...upkeep, isRead: true, paths: 'watches', use: 'read' },
  ping: { ...upkeep, grant: 'none', isRead: true },
  auth: { handler: 'auth', grant: 'none', isUpkeep: true },
  sasl: { handler: 'sasl', grant: 'none', isUpkeep: true },

  filteredList: { ...list, isKeeper: true },
  listWithData: { ...list, isKeeper: true },
  listRecursive: { ...list, isKeeper: true },
  checkNotExists: { ...write, grant: 'probe', isKeeper: true },
  checkStat: { ...write, grant: 'probe', isKeeper: true },
  createIfNotExists: { ...write, isKeeper: true, audit: 'create' },
  removeRecursive: { ...write, grant: 'subtree', isKeeper: true, audit: 'delete' },
  tryRemove: { ...write, isKeeper: true, audit: 'delete' },

  linearizableRead: { handler: 'linearizableRead', grant: 'each', capability: Capability.linearizableReads },
  outcomes: { ...upkeep, handler: 'outcomes', capability: Capability.outcomes },
  getNodeType: { ...onPath, use: 'read', capability: Capability.nodeTypes },
  getNode: { ...onPath, paths: 'read', use: 'data', capability: Capability.nodeReads },
  getChildrenPage: { ...read, handler: 'childrenPage', scansStore: true, capability: Capability.childPages },
  deleteSubtree: { ...long, handler: 'deleteSubtree', grant: 'subtree', paths: 'first', use: 'read', scansStore: true, capability: Capability.subtreeDeletes },
  getHistory: { ...long, handler: 'history', paths: 'first', use: 'data', capability: Capability.changes },
  getSubtreeHistory: { ...long, handler: 'history', paths: 'first', capability: Capability.subtreeHistory },
  forgetHistory: { ...long, handler: 'history', grant: 'subtree', paths: 'first', capability: Capability.forgetting },
  readChanges: { grant: 'read', paths: 'second', route: 'gateway', capability: Capability.changes },
  partitionAdmin: { grant: 'ensemble', route: 'gateway' },

  // These are not requests of their own. A read-only server refuses the first two as writes, and other servers as unknown.
  check: { handler: 'write', grant: 'probe', paths: 'write', use: 'write' },
  deleteContainer: { handler: 'write', grant: 'none', audit: 'delete' },
  createSession: { grant: 'none' },
  notification: { grant: 'none' },
  partition: { grant: 'none' },
  error: { grant: 'none' },
}

const typeMin = Math.min(...Object.values(OpCode))
const table: Operation[] = Array.from({ length: 1_024 }, () => unknown)
for (const [name, row] of Object.entries(rows)) {
  const operation = { ...unknown, ...row }
  const { paths, grant } = operation
  const isPathFirst = ['first', 'read', 'write'].includes(paths) && grant !== 'subtree'
  table[OpCode[name as OpName] - typeMin] = { ...operation, isPathFirst }
}

export function operationOf(type: number): Operation {
  const at = type - typeMin
  return at >= 0 && at < table.length ? table[at]! : unknown
}

export function isWrite(type: number): boolean {
  return operationOf(type).isWrite
}

export function changesTree(type: number): boolean {
  return isWrite(type) ? type !== OpCode.sync : type === OpCode.deleteSubtree
}

/** Whether the write has its own handler on the server that orders writes, instead of being prepared directly from its record. */
export function isServerWrite(type: number): boolean {
  return isWrite(type) && operationOf(type).use === undefined
}

/** Whether the client has announced the extension, if the type is one. */
export function isAnnounced(
  client: { readonly capabilities: number | undefined },
  type: number,
): boolean {
  const { capability } = operationOf(type)
  return ((client.capabilities ?? 0) & capability) === capability
}
