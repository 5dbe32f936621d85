/** The public types of a change stream. */
import type { Stat } from '@quorate/protocol/client/stat'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { AbortSignalLike } from '../calls/calls-by-signal.ts'
import type { ZooKeeperError } from '../zookeeper-error.ts'

/** The options of `changes`. */
export interface ChangeStreamOptions {
  /** Also reports the changes of all descendants. */
  readonly recursive?: boolean
  /** Also reports the changes of the node's children, but not those of their descendants. */
  readonly children?: boolean
  /** The cursor to continue after. By default, the stream starts at the present. */
  readonly from?: string | undefined
  /**
   * Without `from`, starts with an `existing` item for each node, parents first, and then one `ready`. Changes to nodes that are already
   * listed can come in between. A cursor from before `ready` continues the listing, and a later one does not repeat it.
   */
  readonly initial?: boolean
  /** Yields a `progress` item with the latest cursor every few seconds while there are no changes. */
  readonly progress?: boolean
  /** Aborting the signal ends the stream with `Aborted`. */
  readonly signal?: AbortSignalLike
}

/**
 * An item of a {@link ChangeStream}.
 *
 * - `created`, `changed`, `acl` and `existing` have the node's value and Stat after the change. If there is no value, `error` says why:
 *   `NoAuth`, without a Stat, or `InvalidValue` if the codec failed. The stream continues either way.
 * - `deleted` has the node's last Stat, if the client could read it.
 * - `ready` ends the initial listing: the items so far give the exact state at its cursor.
 * - `progress` only has a cursor.
 */
export type StreamedChange<V> = {
  /** The node's path, relative to the client's chroot. For `ready` and `progress` it is the path of the stream. */
  readonly path: string
  /** The transaction of the change. For other items it is the stream's position, or −1 if the stream covers several units. */
  readonly zxid: Zxid
  /** Pass it as `from` to continue after this item. It is URL-safe text. It is a getter, so spreading the item does not copy it. */
  readonly cursor: string
  /** False if the next item belongs to the same transaction. That item has already arrived. */
  readonly endsTransaction: boolean
  /** Set if the value was forgotten, in which case `error` is `NoAuth`. A later change replaces the value or deletes the node. */
  readonly isForgotten?: true
} & (
  | {
      readonly type: 'existing' | 'created' | 'changed' | 'acl'
      readonly value: V
      readonly stat: Stat
      readonly error: undefined
    }
  | {
      readonly type: 'existing' | 'created' | 'changed' | 'acl'
      readonly value: undefined
      readonly stat: Stat | undefined
      readonly error: ZooKeeperError
    }
  | {
      readonly type: 'deleted'
      readonly value: undefined
      readonly stat: Stat | undefined
      readonly error: undefined
    }
  | {
      readonly type: 'ready' | 'progress'
      readonly value: undefined
      readonly stat: undefined
      readonly error: undefined
    }
)

/**
 * Every committed change, in order and exactly once. The stream continues through reconnections and renewed sessions, and reads ahead of its
 * consumer by at most two pages. It ends when the consumer leaves the loop or disposes of it, or when the client is closed.
 */
export interface ChangeStream<V>
  extends
    AsyncIterableIterator<StreamedChange<V>, undefined, undefined>,
    AsyncDisposable,
    Disposable {
  /**
   * Continues after the items that have been yielded, also once the stream has ended. It advances while there are no changes. Until a
   * server has answered, it is the option `from`.
   */
  readonly cursor: string | undefined
  /** Every change up to this zxid has been yielded. Undefined until a server has answered, and on a partitioned ensemble. */
  readonly zxid: Zxid | undefined
  /** Waits for an item, and returns it with those that arrived together with it: always whole transactions. Undefined at the end. */
  nextBatch(): Promise<readonly StreamedChange<V>[] | undefined>
  /**
   * Resolves when a server has accepted the stream. Await it before another client makes a write that the stream must not miss.
   * @throws ZooKeeperError the error that ended the stream, or `Closed`
   */
  opened(): Promise<void>
  /**
   * Resolves when the consumer has taken every change that the connected server has applied by now, and has asked for more. Do not await it
   * inside the loop that consumes the stream.
   * @throws ZooKeeperError the error that ended the stream, or `Closed`
   */
  caughtUp(): Promise<void>
  /** Ends the stream, and discards the items that have not been yielded. */
  return(): Promise<IteratorResult<StreamedChange<V>, undefined>>
}
