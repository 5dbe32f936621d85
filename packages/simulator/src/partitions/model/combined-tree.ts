/**
 * The one tree that clients believe they use: the changes of all groups, applied in the order of their commits. It counts versions
 * and children itself, and knows nothing of moves, so a move that alters a node makes a later reply or transaction disagree with it.
 *
 * 1. An index is the number of transactions that all groups together have committed.
 * 2. Nodes are values, and every earlier state stays available.
 */
import { OpCode } from '@quorate/protocol/client/op-code'
import { EventType } from '@quorate/protocol/client/watch-event'
import type { TxnBody, TxnHeader } from '@quorate/protocol/txn/txn-records'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import {
  containerOwner,
  type ModelNode,
  newNode,
  noOwner,
  ttlOwner,
} from '../../history/model-tree.ts'
import { charsOf } from '../../history/tree-view.ts'
import { parentOf } from '../../history/txn-steps.ts'

export interface CombinedNode extends ModelNode {
  readonly children: readonly string[]
}

/** A path holds `node` from index `from` up to and including `to`. */
export interface NodeSpan {
  readonly from: number
  to: number
  readonly node: CombinedNode | undefined
}

/** A change as a watch reports it. */
export interface Change {
  readonly path: string
  readonly event: EventType
  readonly index: number
  /** The change's position among the changes of its path. */
  readonly ordinal: number
}

/** When a transaction took effect. */
export interface Moment {
  readonly index: number
  /** The zxid that Stats show for it. */
  readonly statZxid: number
  readonly header: TxnHeader
}

type CreateBody = Extract<TxnBody, { readonly parentCVersion: unknown }>

const neverThere: readonly NodeSpan[] = [{ from: 0, to: Infinity, node: undefined }]

export class CombinedTree {
  /** In the order of their indexes. */
  readonly changes: Change[] = []
  readonly #nodes = new Map<string, CombinedNode>()
  readonly #spansByPath = new Map<string, NodeSpan[]>()
  readonly #changesByPath = new Map<string, Change[]>()

  constructor() {
    const root = newLeaf(0, 0, '', noOwner)
    this.#put('/', 0, { ...root, childCount: 1, children: ['zookeeper'] })
  }

  get nodes(): ReadonlyMap<string, CombinedNode> {
    return this.#nodes
  }

  /** The paths that have ever held a node. */
  everyPath(): Iterable<string> {
    return this.#spansByPath.keys()
  }

  spansOf(path: string): readonly NodeSpan[] {
    return this.#spansByPath.get(path) ?? neverThere
  }

  nodeAt(path: string, index: number): CombinedNode | undefined {
    return this.spansOf(path).findLast(({ from }) => from <= index)?.node
  }

  changesOf(path: string): readonly Change[] {
    return this.#changesByPath.get(path) ?? []
  }

  ephemeralsOf(session: SessionId): readonly string[] {
    return [...this.#nodes].filter(([, { owner }]) => owner === session).map(([path]) => path)
  }

  /** @returns why the operation is impossible in this tree */
  apply(body: TxnBody, moment: Moment): string | undefined {
    switch (body.type) {
      case OpCode.create:
      case OpCode.create2:
        return this.#create(body, moment, body.ephemeral ? moment.header.clientId : noOwner)
      case OpCode.createContainer:
        return this.#create(body, moment, containerOwner)
      case OpCode.createTTL:
        return this.#create(body, moment, (ttlOwner | BigInt(body.ttl)) as SessionId)
      case OpCode.delete:
      case OpCode.deleteContainer:
        return this.#delete(body.path, moment)
      case OpCode.setData:
        return this.#setData(body, moment)
      case OpCode.setACL:
        return this.#setAcl(body.path, moment)
      default:
        return undefined
    }
  }

  /** The node itself is not modelled, but a recursive watch on `/` reports its changes. */
  reconfigured(index: number): void {
    this.#note('/zookeeper/config', EventType.nodeDataChanged, index)
  }

  #create(body: CreateBody, moment: Moment, owner: SessionId): string | undefined {
    const { path } = body
    const { index, statZxid, header } = moment
    const parent = this.#nodes.get(parentOf(path))
    if (this.#nodes.has(path)) return `creates ${path}, which exists`
    if (parent === undefined) return `creates ${path}, which has no parent`
    const cversion = parent.cversion + 1
    if (body.parentCVersion !== cversion)
      return `creates ${path} as child number ${body.parentCVersion}, but it is number ${cversion}`
    this.#put(path, index, newLeaf(statZxid, header.time, charsOf(body.data), owner))
    this.#note(path, EventType.nodeCreated, index)
    this.#setChildren(path, moment, { ...parent, cversion }, [...parent.children, nameOf(path)])
    return undefined
  }

  #delete(path: string, moment: Moment): string | undefined {
    const node = this.#nodes.get(path)
    if (node === undefined) return `deletes ${path}, which does not exist`
    if (node.childCount > 0) return `deletes ${path}, which has the child ${node.children[0]}`
    const parent = this.#nodes.get(parentOf(path))!
    const name = nameOf(path)
    this.#put(path, moment.index, undefined)
    this.#note(path, EventType.nodeDeleted, moment.index)
    const children = parent.children.filter((child) => child !== name)
    this.#setChildren(path, moment, parent, children)
    return undefined
  }

  #setData(
    body: { readonly path: string; readonly data: Uint8Array | null; readonly version: number },
    { index, statZxid, header }: Moment,
  ): string | undefined {
    const { path, version } = body
    const node = this.#nodes.get(path)
    if (node === undefined) return `sets ${path}, which does not exist`
    if (version !== node.version + 1)
      return `gives ${path} version ${version} after version ${node.version}`
    const data = charsOf(body.data)
    this.#put(path, index, { ...node, data, version, mzxid: statZxid, mtime: header.time })
    this.#note(path, EventType.nodeDataChanged, index)
    return undefined
  }

  /** Only the checker of streams knows who may read a node. */
  #setAcl(path: string, { index }: Moment): string | undefined {
    const node = this.#nodes.get(path)
    if (node === undefined) return `sets the ACL of ${path}, which does not exist`
    this.#put(path, index, { ...node, aversion: node.aversion + 1 })
    return undefined
  }

  #setChildren(child: string, moment: Moment, parent: CombinedNode, children: string[]): void {
    const path = parentOf(child)
    const childCount = children.length
    this.#put(path, moment.index, { ...parent, children, childCount, pzxid: moment.statZxid })
    this.#note(path, EventType.nodeChildrenChanged, moment.index)
  }

  #put(path: string, index: number, node: CombinedNode | undefined): void {
    if (node === undefined) this.#nodes.delete(path)
    else this.#nodes.set(path, node)
    let spans = this.#spansByPath.get(path)
    if (spans === undefined) this.#spansByPath.set(path, (spans = [{ ...neverThere[0]! }]))
    const last = spans.at(-1)!
    // States within a transaction are invisible.
    if (last.from === index) spans.pop()
    else last.to = index - 1
    spans.push({ from: index, to: Infinity, node })
  }

  #note(path: string, event: EventType, index: number): void {
    let changes = this.#changesByPath.get(path)
    if (changes === undefined) this.#changesByPath.set(path, (changes = []))
    const change = { path, event, index, ordinal: changes.length }
    changes.push(change)
    this.changes.push(change)
  }
}

function nameOf(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1)
}

function newLeaf(zxid: number, time: number, data: string | null, owner: SessionId): CombinedNode {
  return { ...newNode({ zxid, time }, data, owner), children: [] }
}
