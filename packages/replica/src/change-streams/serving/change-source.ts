/** What pages of changes are built from, and for whom. */
import type { Acl } from '@quorate/protocol/client/acl'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { Identity } from '@quorate/tree/acl/identity'
import type { Tree } from '@quorate/tree/tree'
import type { AccessPolicy } from '../../access/access-policy.ts'
import type { ForgottenList } from '../../access/forgotten-paths.ts'
import type { PastBounds } from '../../access/past-bounds.ts'
import type { ChangeJournal } from '../../change-journal/change-journal.ts'
import type { CursorSigner } from './cursor-signer.ts'

/** Only tests change these. Each works down to 1. */
export interface ChangeLimits {
  /** A page ends with the change that takes it to this size. */
  readonly pageBytes: number
  /** A page ends with the transaction that takes the journal entries read for it to this size. */
  readonly scanBytes: number
  /** The nodes that one page of a listing visits. */
  readonly listedNodes: number
  /** The work for all pages of one event-loop iteration, in bytes read and written. */
  readonly turnBytes: number
  /** A stream that has waited this long gets a progress cursor at the next tick. */
  readonly progressMs: number
  readonly waitingPerConnection: number
  readonly waitingPerServer: number
}

export const changeLimitDefaults: ChangeLimits = {
  pageBytes: 256 * 1_024,
  scanBytes: 1_048_576,
  listedNodes: 2_048,
  turnBytes: 4 * 1_048_576,
  progressMs: 5_000,
  waitingPerConnection: 10_000,
  waitingPerServer: 100_000,
}

export interface ChangeSource {
  readonly tree: Tree
  readonly journal: ChangeJournal
  readonly limits: ChangeLimits
  readonly access?: { readonly policy: AccessPolicy; readonly forgotten?: ForgottenList }
  readonly options: {
    readonly skipAcl: boolean
    readonly anySaslUserId?: string | undefined
    readonly cursorSigner?: CursorSigner | undefined
  }
}

/** One client connection, which is the unit of limits and of fairness. */
export interface ChangeReader {
  /** Read whenever a page is built. */
  readonly identities: readonly Identity[]
  /** Whether its pages must wait, because it does not read its output. */
  readonly isBlocked?: boolean
}

/** Adapts a request to one group of a partitioned ensemble. It is consulted while a page is built. */
export interface GroupView {
  /** The gateway has the rules, and a data group does not. */
  readonly bounds?: PastBounds | undefined
  /** A stream reads no transaction after this zxid. A page that stops there is not caught up. */
  readonly untilZxid?: Zxid | undefined
  /** A history ends without the transactions up to this zxid, and without the earlier state. */
  readonly downToZxid?: Zxid | undefined
  /** `PageBuilder.hiddenUntil`, before and after the page. The gateway keeps it, because all groups share one listing. */
  hiddenUntil?: Uint8Array | undefined
  /** The page lists only this subtree of the stream's nodes. The listing has not passed its end. */
  readonly listedTop?: Uint8Array | undefined
  /** `skip` leaves out the node and its descendants. `stop` ends the page before the node. */
  lists(path: Uint8Array): 'node' | 'skip' | 'stop'
  /** What other groups know of a node that has left this one since `zxid`. Undefined if it has not left. `path` is a view. */
  departedNode(path: Uint8Array, czxid: Zxid, zxid: Zxid): DepartedNode | undefined
}

export interface DepartedNode {
  /** Its own latest ACL, if that has been changed. */
  readonly acl: readonly Acl[] | undefined
  readonly latest: LatestNode | undefined
}

/** The latest known node at a path. It has versions only while it exists. */
export interface LatestNode {
  /** When it had the ACL. For a node that exists, it is above every zxid. */
  readonly zxid: Zxid
  readonly czxid: Zxid
  readonly acl: readonly Acl[]
  readonly version?: number
  readonly aversion?: number
}

/** A page makes about this many blocking reads of a stored tree at most, which is half of what an event-loop iteration allows. */
export const blockingReadsPerPageMax = 64

export function blockingReadsOf({ storage }: Tree): number {
  return storage === undefined ? 0 : storage.blockingReads
}
