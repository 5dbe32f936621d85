/**
 * The changes of the committed history, as a stream must show them.
 *
 * 1. Changes are ordered within a lane: a unit of a partitioned tree, or all nodes outside units. Their zxids rise within it.
 * 2. A reader is shown a change in full only if it could read the node then, can under that node's latest ACL, and can read the node
 *    that has the path now. Servers lag, so both answers can be right.
 */
import { OpCode } from '@quorate/protocol/client/op-code'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { forgottenPath, type ForgottenPath } from '@quorate/replica/access/forgotten-paths'
import { textOf } from '../../client/operation-codec.ts'
import type { CommittedTree } from '../../history/committed-tree.ts'
import type { ModelChange, ModelNode } from '../../history/model-tree.ts'
import type { StreamItem } from '../../history/stream-observation.ts'
import { CommittedCursor, formatZxid } from '../../history/txn-chronicle.ts'
import { isAtOrBelow } from '../../partitions/model/units.ts'
import { statProblem } from '../read-state.ts'

/** How the committed history maps to a partitioned tree. */
export interface Lanes {
  laneOf(path: string): string
  /** The zxid that clients see for a transaction of the history. */
  shownZxid(zxid: Zxid): Zxid
}

export const singleLane: Lanes = { laneOf: () => '/', shownZxid: (zxid) => zxid }

export interface Change extends ModelChange {
  readonly zxid: Zxid
  readonly lane: string
  /** The number of changes before this one: in all lanes, and in its own. */
  readonly ordinal: number
  readonly indexInLane: number
  /** All changes of its transaction. */
  readonly transaction: readonly Change[]
  /** The previous and the next change of the same path. */
  readonly previous: Change | undefined
  next: Change | undefined
  /** Whether a request to forget its path was committed after it. */
  precedesForget: boolean
}

export class CommittedChanges {
  readonly lanes: Lanes
  /** The requests to forget, each with the list that it has stored. */
  readonly forgets: { readonly path: string; readonly text: string }[] = []
  readonly #committed: CommittedTree
  readonly #txns: CommittedCursor
  readonly #byLane = new Map<string, Change[]>()
  readonly #lastByPath = new Map<string, Change>()
  #transaction: Change[] = []
  #count = 0

  constructor(committed: CommittedTree, lanes: Lanes) {
    this.#committed = committed
    this.#txns = new CommittedCursor(committed.chronicle)
    this.lanes = lanes
  }

  get count(): number {
    return this.#count
  }

  get byLane(): ReadonlyMap<string, readonly Change[]> {
    return this.#byLane
  }

  lastOf(path: string): Change | undefined {
    return this.#lastByPath.get(path)
  }

  /** Adds the changes that have been committed since the last call. */
  update(): void {
    const { changes } = this.#committed.now
    while (this.#count < changes.length) this.#add(changes[this.#count]!)
    for (let next = this.#txns.next(); next !== undefined; next = this.#txns.next()) {
      const { body } = next.txn
      if (body.type !== OpCode.setData || body.path !== forgottenPath) continue
      const text = textOf(body.data)
      const { path } = (JSON.parse(text) as { paths: ForgottenPath[] }).paths.at(-1)!
      this.forgets.push({ path, text })
      for (const it of this.#byLane.get(this.lanes.laneOf(path)) ?? [])
        it.precedesForget ||= it.header.zxid < next.zxid && isAtOrBelow(it.path, path)
    }
  }

  /** The node as of a zxid of its lane. */
  nodeAt(path: string, zxid: Zxid): ModelNode | undefined {
    const states = this.#committed.now.statesOf(path)
    const node = states.findLast((state) => this.lanes.shownZxid(state.zxid) <= zxid)?.node
    return node && this.#shown(node)
  }

  #add(modelled: ModelChange): void {
    const { path, header, node } = modelled
    const lane = this.lanes.laneOf(path)
    const inLane = this.#byLane.get(lane) ?? []
    if (this.#transaction[0]?.header !== header) this.#transaction = []
    const change: Change = {
      type: modelled.type,
      path,
      header,
      node: this.#shown(node),
      zxid: this.lanes.shownZxid(header.zxid),
      lane,
      ordinal: this.#count++,
      indexInLane: inLane.length,
      transaction: this.#transaction,
      previous: this.#lastByPath.get(path),
      next: undefined,
      precedesForget: false,
    }
    if (change.previous !== undefined) change.previous.next = change
    this.#transaction.push(change)
    this.#lastByPath.set(path, change)
    if (inLane.push(change) === 1) this.#byLane.set(lane, inLane)
  }

  #shown(node: ModelNode): ModelNode {
    const { lanes } = this
    if (lanes === singleLane) return node
    const czxid = lanes.shownZxid(node.czxid)
    const mzxid = lanes.shownZxid(node.mzxid)
    return { ...node, czxid, mzxid, pzxid: lanes.shownZxid(node.pzxid) }
  }
}

/** The ephemerals of an ended session may be deleted in any order. */
export function hasOrder({ header }: Change): boolean {
  return header.type === OpCode.multi
}

/** Whether a reader may be given nothing for this change. It must learn of creations, deletions and the loss of its access. */
export function mayOmit(change: Change, knownCount = 0): boolean {
  const { type, node, previous } = change
  const isRevoked = type === 'acl' && node.isPrivate && !previous!.node.isPrivate
  return (
    (type === 'changed' || type === 'acl') && !isRevoked && !aclVerdict(change, knownCount).must
  )
}

/**
 * Compares an item with the change that it reports.
 * @param knownCount how many changes the server is known to have applied
 */
export function changeProblem(
  item: StreamItem,
  change: Change,
  knownCount: number,
): string | undefined {
  const { may, must } = aclVerdict(change, knownCount)
  if (item.stat === undefined)
    return must && !mayBeForgotten(change)
      ? 'it is withheld, although the reader may read it'
      : undefined
  if (!may) return 'it is shown, although the reader may not read it'
  return nodeProblem(item, change.node)
}

export function nodeProblem(item: StreamItem, node: ModelNode): string | undefined {
  const { type, path, value, stat } = item
  if (stat === undefined) return node.isPrivate ? undefined : 'it is withheld without a reason'
  if (node.isPrivate) return 'it is shown, although the reader may not read it'
  const data = node.data ?? ''
  if (type !== 'deleted' && value !== data)
    return `its value is "${value?.slice(0, 40)}" and should be "${data.slice(0, 40)}"`
  if (stat.dataLength !== data.length)
    return `its length is ${stat.dataLength} and should be ${data.length}`
  return statProblem(path, node, stat)
}

export function describeChange({
  type,
  path,
  zxid,
}: Pick<StreamItem, 'type' | 'path' | 'zxid'>): string {
  return `${type} ${path} at ${formatZxid(zxid)}`
}

/** The change that has replaced or deleted the value which this one left. */
export function endOfValue({ next }: Change): Change | undefined {
  return next?.type === 'acl' ? endOfValue(next) : next
}

/** A server that reads forwards knows that a value has been replaced, but not whether that preceded the request to forget. */
export function mayBeForgotten(change: Change): boolean {
  return change.precedesForget && change.type !== 'deleted' && endOfValue(change) !== undefined
}

/** Whether something is to be shown in some state that the server may have been in, and whether in all of them. */
export interface Verdict {
  readonly may: boolean
  readonly must: boolean
}

export function aclVerdict(
  change: Change,
  knownCount: number,
  isClosed = (node: ModelNode): boolean => node.isPrivate,
): Verdict {
  let may = false
  let must = true
  let own = change
  let wasDeletedClosed = false
  for (let at: Change | undefined = change; at !== undefined; at = at.next) {
    const isGone = at.type === 'deleted'
    if (own.type !== 'deleted') own = at
    wasDeletedClosed ||= isGone && isClosed(at.node)
    if ((at.next?.ordinal ?? Infinity) < knownCount) continue
    const isAllowed =
      !isClosed(change.node) && !isClosed(own.node) && (isGone || !isClosed(at.node))
    may ||= isAllowed
    // While the path has no node, the ACL of a later, deleted one may still apply.
    must &&= isAllowed && !(isGone && wasDeletedClosed)
  }
  return { may, must }
}
