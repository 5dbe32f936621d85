/**
 * setWatches and setWatches2: a client that reconnects sends its watches and the last zxid it has seen. Changes since then are reported
 * at once, with the zxid −1, and the other watches are set again.
 *
 * 1. An event for a node that exists needs the READ permission, as it does for a watch that stayed connected.
 * 2. A watch on an unreadable node is always set, or checkWatches would reveal whether the node has changed.
 * 3. A missing node is reported to any client, because its ACL is gone and `exists` reveals the same.
 * 4. Compatibility: a one-time watch that lacked a grant at that zxid fires even without a later change; see `past-rules.ts`.
 */
import { EventType } from '@quorate/protocol/client/watch-event'
import { JuteError } from '@quorate/protocol/jute/jute-error'
import type { JuteReader } from '@quorate/protocol/jute/jute-reader'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { PathObserver } from '@quorate/tree/apply/txn-applier'
import { absent } from '@quorate/tree/store/node-store'
import type { Tree } from '@quorate/tree/tree'
import type { WatchKind } from '@quorate/tree/watches/watch-table'
import { Right } from '../access/grant-tree.ts'
import type { ClientConnection } from '../connection/client-connection.ts'
import type { PastRules } from './past-rules.ts'
import type { WatchBudget } from './watch-budget.ts'

/** @throws JuteError if the request cannot be decoded; no event is then sent and no watch is set */
export function catchUpWatches(
  { tree, budget, pastRules }: Readonly<{ tree: Tree; budget: WatchBudget; pastRules: PastRules }>,
  connection: ClientConnection,
  reader: JuteReader,
  hasPersistent: boolean,
): void {
  const { znodes } = tree
  const bodyStart = reader.position
  checkLists(reader, hasPersistent ? 5 : 3)
  reader.reset(reader.bytes, bodyStart, reader.end)
  const relativeZxid: Zxid = reader.readLong()
  connection.beginWithholding()
  const wasHidden = pastRules.hiddenAt(relativeZxid, connection)
  let refusedCount = 0
  const watch = (kind: WatchKind, bytes: Uint8Array, start: number, end: number): void => {
    if (!budget.add(kind, bytes, start, end, connection)) refusedCount++
  }
  const restore = (kind: WatchKind, missed: (node: number) => EventType | undefined): void =>
    eachPath(tree, reader, (bytes, start, end, node) => {
      const change = missed(node)
      const right = kind === 'child' ? Right.read : Right.probe
      const isInDoubt = node !== absent && wasHidden?.(right, bytes, start, end) === true
      const type = change ?? (isInDoubt ? possibleEvent(tree, kind, node) : undefined)
      const isSent =
        type !== undefined &&
        (node === absent || connection.admitsEvent(type, bytes, start, end, znodes.aclId(node)))
      if (isSent) connection.sendEvent({ type, zxid: -1 }, bytes, start, end)
      // A moving client discards these events in favour of its old connection's, which has none without a change.
      if (!isSent || change === undefined) watch(kind, bytes, start, end)
    })

  restore('data', (node) => {
    if (node === absent) return EventType.nodeDeleted
    return znodes.mzxid(node) > relativeZxid ? EventType.nodeDataChanged : undefined
  })
  restore('data', (node) => (node === absent ? undefined : EventType.nodeCreated))
  restore('child', (node) => {
    if (node === absent) return EventType.nodeDeleted
    return znodes.pzxid(node) > relativeZxid ? EventType.nodeChildrenChanged : undefined
  })
  if (hasPersistent) {
    eachPath(tree, reader, (bytes, start, end) => watch('persistent', bytes, start, end))
    eachPath(tree, reader, (bytes, start, end) => watch('recursive', bytes, start, end))
  }
  if (refusedCount > 0) budget.disconnect(connection)
}

function possibleEvent({ znodes }: Tree, kind: WatchKind, node: number): EventType | undefined {
  if (kind === 'child') return EventType.nodeChildrenChanged
  // A sequential name is not used twice, so the version proves that nothing was missed. Some locks expect no event but the deletion.
  const isUnchanged = znodes.version(node) === 0 && /\d{10}$/.test(znodes.pathText(node))
  return isUnchanged ? undefined : EventType.nodeDataChanged
}

/** Validates the whole request: neither a list nor a path may be null. */
function checkLists(reader: JuteReader, listCount: number): void {
  reader.readLong()
  for (let list = 0; list < listCount; list++) {
    const count = reader.readCount()
    if (count < 0) throw new JuteError('JUTE_NULL', 'a list of watches is null')
    for (let i = 0; i < count; i++) {
      if (reader.skipBuffer() < 0) throw new JuteError('JUTE_NULL', 'the path of a watch is null')
    }
  }
}

function eachPath(tree: Tree, reader: JuteReader, handle: PathObserver): void {
  const count = reader.readCount()
  for (let i = 0; i < count; i++) {
    const length = reader.skipBuffer()
    const { bytes, position: end } = reader
    handle(bytes, end - length, end, tree.znodes.find(bytes, end - length, end))
  }
}
