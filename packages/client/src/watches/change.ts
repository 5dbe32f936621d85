/** Watch events. */
import { EventType } from '@quorate/protocol/client/watch-event'
import type { Zxid } from '@quorate/protocol/txn/zxid'

/** The type of a watch event, named as in ZooKeeper. The client itself emits the three `…WatchRemoved` types after `removeWatches`. */
export type ChangeType = Exclude<keyof typeof EventType, 'none'>

/** A watch event. */
export interface Change {
  readonly type: ChangeType
  /** The path of the node, relative to the client's chroot. For `nodeChildrenChanged` it is the path of the parent. */
  readonly path: string
  /**
   * The ID of the transaction that caused the change. Undefined if the server does not report it, as with ZooKeeper before 3.9 and with
   * a partitioned ensemble.
   */
  readonly zxid: Zxid | undefined
}

/** A function that receives watch events. */
export type ChangeListener = (change: Change) => void

const typesByNumber = new Map<number, ChangeType>(
  Object.entries(EventType)
    .filter(([name]) => name !== 'none')
    .map(([name, number]) => [number, name as ChangeType]),
)

export function changeType(number: number): ChangeType | undefined {
  return typesByNumber.get(number)
}
