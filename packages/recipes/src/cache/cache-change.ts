/** The changes that a cache reports. */
import type { Zxid } from '@quorate/client/core'

/** A cached node. Child counts and ACL versions are not cached. */
export interface CachedNode<V> {
  readonly path: string
  readonly value: V
  readonly version: number
  readonly czxid: Zxid
  readonly mzxid: Zxid
  /** When this version was written, in ms since the Unix epoch. */
  readonly mtime: number
  /** The id of the owning session, or 0n if the node is not ephemeral. */
  readonly ephemeralOwner: bigint
}

/** A change to one cached node. */
export type CacheChange<V> =
  | { readonly type: 'added'; readonly path: string; readonly node: CachedNode<V> }
  /**
   * Also reported for a node that was quickly deleted and recreated. Its `czxid` then differs from
   * the old one.
   */
  | {
      readonly type: 'changed'
      readonly path: string
      readonly node: CachedNode<V>
      readonly old: CachedNode<V>
    }
  /** `old` is undefined if the cache had no valid value for the node. */
  | {
      readonly type: 'removed'
      readonly path: string
      readonly old: CachedNode<V> | undefined
    }
  /** The node cannot be read or decoded, so the cache has no value for it. */
  | {
      readonly type: 'invalid'
      readonly path: string
      readonly error: unknown
      readonly old: CachedNode<V> | undefined
    }

/**
 * A stream of cache changes. It ends when the reader leaves the loop or disposes of it, or when the
 * cache ends.
 */
export interface CacheChanges<V>
  extends AsyncIterableIterator<CacheChange<V>, undefined, undefined>, AsyncDisposable {}
