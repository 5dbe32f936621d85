/** What the checkers see of a server's key-value store. */
import type { Zxid } from '@quorate/protocol/txn/zxid'

/** The current store of a server holds the tree at this zxid. */
export interface StoreChanged {
  readonly type: 'storeChanged'
  readonly server: string
  /** `replaced`: a migration or a leader's snapshot has filled a new store. After `removed` the zxid is 0. */
  readonly cause: 'opened' | 'flushed' | 'checkpointed' | 'replaced' | 'removed'
  readonly zxid: Zxid
  /** Whether the server's cache is so small that the changes of a replay or a synchronisation may not fit. */
  readonly mayOverflow: boolean
}
