/** The fixed names of the nodes that recipes create below their paths. `recipe-nodes.ts` recognises the recipes by them. */

/** The parent of a configuration's versions. */
export const historyName = 'history'
/** The start of the name of an item in a queue without priorities. */
export const itemKind = 'qn-'
/** The children of a locking queue's path. */
export const entriesName = 'entries'
export const takenName = 'taken'
/** The parent of the lock nodes of a semaphore, and of the locks of a partitioner. */
export const locksName = 'locks'
/** The parent of a semaphore's leases. */
export const leasesName = 'leases'
/** The parent of a partitioner's members. */
export const partyName = 'party'
/** The node that opens a double barrier. */
export const readyName = 'ready'
/** The TTL child that keeps the container of a `persistentTtlNode` alive. The name is Curator's. */
export const touchedName = 'touch'
