/** Request and transaction types (ZooDefs.OpCode). Clients cannot request the negative types, except closeSession. */
export const OpCode = {
  notification: 0,
  create: 1,
  delete: 2,
  exists: 3,
  getData: 4,
  setData: 5,
  getACL: 6,
  setACL: 7,
  getChildren: 8,
  sync: 9,
  ping: 11,
  getChildren2: 12,
  check: 13,
  multi: 14,
  create2: 15,
  reconfig: 16,
  checkWatches: 17,
  removeWatches: 18,
  createContainer: 19,
  deleteContainer: 20,
  createTTL: 21,
  multiRead: 22,
  auth: 100,
  setWatches: 101,
  sasl: 102,
  getEphemerals: 103,
  getAllChildrenNumber: 104,
  setWatches2: 105,
  addWatch: 106,
  whoAmI: 107,
  /** 500 to 507 are ClickHouse Keeper's. A server knows them only with `quorate.keeperApi`. */
  filteredList: 500,
  checkNotExists: 501,
  createIfNotExists: 502,
  removeRecursive: 503,
  checkStat: 504,
  tryRemove: 505,
  listWithData: 506,
  listRecursive: 507,
  /**
   * An extension, only for clients that announced it: a linearizable read. The body is the read's type as an int, followed by that read's
   * request record. The reply is the same as for the plain read.
   */
  linearizableRead: 600,
  /**
   * An extension, only for clients that announced it: looks up the outcomes of writes whose replies were lost, for the client's own session
   * or an ended one. The server replies once none of these writes, and no other that the session sent earlier, can still be applied.
   */
  outcomes: 601,
  /** An extension, only for clients that announced it: whether a node is a container or a TTL node, which its Stat does not show. */
  getNodeType: 602,
  /** An extension, only for clients that announced it: the next names of a node's children, in ascending order. */
  getChildrenPage: 603,
  /** An extension, only for clients that announced it: one step of a recursive delete, which the server performs as a multi. */
  deleteSubtree: 604,
  /** Internal to a partitioned ensemble: a command to a group, and the transaction that it becomes. No client may send it. */
  partition: 605,
  /** An extension of partitioned ensembles: lists units (movable subtrees) or moves them between groups. Request and reply are JSON. */
  partitionAdmin: 606,
  /** An extension, only for clients that announced it: the next page of a stream of committed changes. */
  readChanges: 607,
  /** An extension, only for clients that announced it: a page of one node's retained changes, newest first. */
  getHistory: 608,
  /** An extension, only for clients that announced it: a page of a subtree's earlier states, newest first. */
  getSubtreeHistory: 609,
  /** An extension, only for clients that announced it: makes a subtree's earlier values unreadable. */
  forgetHistory: 610,
  /** An extension, only for clients that announced it: a node's Stat, ACL, type and short value. A multiRead may contain it. */
  getNode: 611,
  error: -1,
  createSession: -10,
  closeSession: -11,
} as const

export type OpCode = (typeof OpCode)[keyof typeof OpCode]
export type OpName = keyof typeof OpCode

const namesByCode = new Map<number, OpName>(
  Object.entries(OpCode).map(([name, code]) => [code, name as OpName]),
)

export function opName(code: number): OpName | undefined {
  return namesByCode.get(code)
}

/** Reserved xids. The last three are Quorate extensions: see `MoveNotice`, `PushedChangePage` and `windowNotice`. */
export const Xid = {
  notification: -1,
  ping: -2,
  auth: -4,
  setWatches: -8,
  move: -16,
  changes: -17,
  window: -18,
} as const
