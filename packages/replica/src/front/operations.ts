/** The table of operations: what the server knows about each type of request before it executes one. */
import { Capability, OpCode, type OpName } from '@quorate/protocol'
import type { AuditOperation } from '../audit/audit-event.ts'

/** What a request needs of a node: its Stat and ACL (`read`), also its `data`, a `list` of its children, a `scan` below it, or its parent too (`write`). */
export type PathUse = 'read' | 'data' | 'list' | 'scan' | 'write'

export interface Operation {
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

type Row = Partial<Operation>

const unknown: Operation = {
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
const write: Row = { isWrite: true, paths: 'write', use: 'write', route: 'owner' }
const onPath: Row = { isRead: true, paths: 'first', route: 'owner' }
const read: Row = { ...onPath, isDataRead: true, use: 'read' }
const list: Row = { ...read, paths: 'read', use: 'list' }
const upkeep: Row = { isUpkeep: true, route: 'gateway' }
const long: Row = { isLong: true, route: 'gateway' }

// prettier-ignore
const rows: Readonly<Record<OpName, Row>> = {
  create: { ...write, audit: 'create' },
  create2: { ...write, audit: 'create', isSince35: true },
  createContainer: { ...write, audit: 'create', isSince35: true },
  createTTL: { ...write, audit: 'create', isSince35: true },
  delete: { ...write, audit: 'delete' },
  setData: { ...write, audit: 'setData' },
  setACL: { ...write, audit: 'setAcl' },
  multi: { ...write, audit: 'multiOperation', paths: 'multi' },
  sync: { isWrite: true, paths: 'first', route: 'owner' },
  reconfig: { isWrite: true, audit: 'reconfig', isSince35: true },
  closeSession: { isWrite: true },

  exists: { ...read, paths: 'read' },
  getData: { ...read, paths: 'read', use: 'data' },
  getChildren: list,
  getChildren2: list,
  getACL: read,
  getAllChildrenNumber: read,
  multiRead: { ...read, paths: 'multi' },
  getEphemerals: { ...long, isRead: true, isDataRead: true, scansStore: true },
  whoAmI: { isRead: true },

  addWatch: onPath,
  checkWatches: onPath,
  removeWatches: onPath,
  setWatches: { ...upkeep, isRead: true, paths: 'watches', use: 'read' },
  setWatches2: { ...upkeep, isRead: true, paths: 'watches', use: 'read' },
  ping: { ...upkeep, isRead: true },
  auth: { isUpkeep: true },
  sasl: { isUpkeep: true },

  filteredList: { ...list, isKeeper: true },
  listWithData: { ...list, isKeeper: true },
  listRecursive: { ...list, isKeeper: true },
  checkNotExists: { ...write, isKeeper: true },
  checkStat: { ...write, isKeeper: true },
  createIfNotExists: { ...write, isKeeper: true, audit: 'create' },
  removeRecursive: { ...write, isKeeper: true, audit: 'delete' },
  tryRemove: { ...write, isKeeper: true, audit: 'delete' },

  linearizableRead: { capability: Capability.linearizableReads },
  outcomes: { ...upkeep, capability: Capability.outcomes },
  getNodeType: { ...onPath, use: 'read', capability: Capability.nodeTypes },
  getChildrenPage: { ...read, scansStore: true, capability: Capability.childPages },
  deleteSubtree: { ...long, paths: 'first', use: 'read', scansStore: true, capability: Capability.subtreeDeletes },
  getHistory: { ...long, paths: 'first', use: 'data', capability: Capability.changes },
  readChanges: { paths: 'second', route: 'gateway', capability: Capability.changes },
  partitionAdmin: { route: 'gateway' },

  // These are not requests of their own.
  check: { paths: 'write', use: 'write' },
  deleteContainer: { audit: 'delete' },
  createSession: {},
  notification: {},
  partition: {},
  error: {},
}

const typeMin = Math.min(...Object.values(OpCode))
const table: Operation[] = Array.from({ length: 1_024 }, () => unknown)
for (const [name, row] of Object.entries(rows))
  table[OpCode[name as OpName] - typeMin] = { ...unknown, ...row }

export function operationOf(type: number): Operation {
  const at = type - typeMin
  return at >= 0 && at < table.length ? table[at]! : unknown
}

export function isWrite(type: number): boolean {
  return operationOf(type).isWrite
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
