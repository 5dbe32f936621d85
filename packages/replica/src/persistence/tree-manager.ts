/** The part of a ledger that depends on where its tree is kept: in memory, or in a store. */
import type { Proposal } from '@quorate/consensus/engine/terms'
import type { Done } from '@quorate/log/disk/disk'
import { LogError } from '@quorate/log/log-error'
import type { Recovery } from '@quorate/log/recovery/recovery'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { Tree } from '@quorate/tree/tree'
import type { ReceivedSnapshot } from './ledger-load-pacer.ts'
import type { StoreFlusher } from './stored/store-flusher.ts'
import type { StoreStatus } from './stored/store-options.ts'

export interface LoadedTree {
  readonly tree: Tree
  readonly recovery: Recovery
  /** The newest transactions of the log, without a gap. */
  readonly recent: readonly Proposal[]
  /** The transactions that the load replayed, if the ledger's observer wants them. */
  readonly replayed: readonly Proposal[]
}

type Progressed = (() => void) | undefined

export interface LoadRequest {
  readonly progressed: Progressed
  /** See `RecoveryOptions.expectedZxids`. */
  readonly expectedZxids: readonly Zxid[]
}

/** Why a ledger loads its tree, and what it does if that fails. */
export interface LedgerLoad extends Partial<Pick<LoadRequest, 'progressed'>> {
  readonly cause: 'recovered' | 'truncated'
  readonly expectedZxids: readonly Zxid[]
  /** Default: the ledger fails. */
  readonly refused?: (error: Error) => void
}

/** Whether a truncation has failed without changing anything, because the files do not reach back that far. */
export function isTruncationImpossible(error: Error): boolean {
  return error instanceof LogError && error.code === 'LOG_TRUNCATE_IMPOSSIBLE'
}

/** One operation is in flight at a time, and the log is closed meanwhile. */
export interface TreeManager {
  /** Set while a stored tree is open. */
  readonly flusher: StoreFlusher | undefined
  /** Whether the tree is still usable after {@link release}. */
  readonly isTreeKept: boolean
  /** Undefined unless a stored tree is open. */
  status(): StoreStatus | undefined
  /** Loads what is on disk into a new tree. */
  load(request: LoadRequest, done: (result: LoadedTree | Error) => void): void
  /** Loads a snapshot into a new tree, and changes nothing that {@link load} would find. */
  loadReceived(
    state: ReceivedSnapshot,
    progressed: Progressed,
    done: (result: Tree | Error) => void,
  ): void
  /** Called when the snapshot from `loadReceived` has replaced the ledger. */
  adoptReceived(done: Done): void
  /** Ends all writes of the current tree. */
  release(done: () => void): void
  /** Like `truncateLog`. The tree has been released. */
  truncate(zxid: Zxid, done: Done): void
  /** The ledger has failed. */
  abandon(): void
}
