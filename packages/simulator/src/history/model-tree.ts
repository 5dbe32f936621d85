/**
 * A minimal model of the tree: a map from paths to nodes. It counts versions itself instead of trusting the transactions, and shares no
 * code with the tree package.
 *
 * 1. Nodes are immutable. A change replaces the node, and {@link ModelTree.nodeAt} can still find the old one.
 * 2. Nodes below /zookeeper have special counters and are left out. The exception is that {@link ModelTree.nodeAt} knows when the
 *    membership node changed, so that watches on it can be checked.
 */
import { type Acl, Perms } from '@quorate/protocol/client/acl'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { Txn, TxnBody } from '@quorate/protocol/txn/txn-records'
import { makeZxid, type SessionId, type Zxid } from '@quorate/protocol/txn/zxid'
import { addresses } from '../workload/guarded.ts'
import { charsOf, type NodeView } from './tree-view.ts'
import { effectiveBodies, parentOf } from './txn-steps.ts'

export interface ModelNode extends NodeView {
  readonly childCount: number
  /** Whether its ACL keeps the readers of streams from reading it, and whether it does so for the guest. */
  readonly isPrivate: boolean
  readonly barsGuest?: boolean
}

/** What one operation did to a node. */
export interface ModelChange {
  readonly type: 'created' | 'changed' | 'deleted' | 'acl'
  readonly path: string
  readonly header: Txn['header']
  /** The node right after the operation, or its last state if it was deleted. */
  readonly node: ModelNode
}

/** The state of a node from this zxid on. `node` is undefined if the node does not exist. */
export interface NodeState {
  readonly zxid: Zxid
  readonly node: ModelNode | undefined
}

const configPath = '/zookeeper/config'
export const noOwner: SessionId = 0n as SessionId
export const containerOwner: SessionId = (1n << 63n) as SessionId
export const ttlOwner: bigint = 0xffn << 56n

export class ModelTree {
  /** In the order in which they took effect. A parent's counters are not changes of their own. */
  readonly changes: ModelChange[] = []
  readonly #nodes = new Map<string, ModelNode>()
  readonly #statesByPath = new Map<string, NodeState[]>()
  readonly #timeoutMsBySession = new Map<SessionId, number>()
  readonly #pathsByOwner = new Map<SessionId, Set<string>>()
  #lastZxid: Zxid = 0

  constructor() {
    // The first leader gives the initial membership a version, without a transaction.
    this.#statesByPath.set(configPath, [{ zxid: 0, node: membershipNode(makeZxid(1, 0)) }])
    // /zookeeper is the only child that exists from the start.
    this.#put('/', 0, { ...newNode({ zxid: 0, time: 0 }, '', noOwner), childCount: 1 })
  }

  get lastZxid(): Zxid {
    return this.#lastZxid
  }

  get nodes(): ReadonlyMap<string, ModelNode> {
    return this.#nodes
  }

  get timeoutMsBySession(): ReadonlyMap<SessionId, number> {
    return this.#timeoutMsBySession
  }

  /** The paths that have ever held a node. */
  everyPath(): Iterable<string> {
    return this.#statesByPath.keys()
  }

  /** Sets a node's initial state, for a draft of part of another tree. Its parent's counters do not change. */
  assume(path: string, node: ModelNode | undefined): void {
    this.#put(path, 0, node)
  }

  /** The node as of transaction `zxid`, which must not be later than the last applied transaction. */
  nodeAt(path: string, zxid: Zxid): ModelNode | undefined {
    const states = this.#statesByPath.get(path)
    if (states === undefined) return undefined
    for (let at = states.length - 1; at >= 0; at--)
      if (states[at]!.zxid <= zxid) return states[at]!.node
    return undefined
  }

  /** All states of the node so far, oldest first. Empty if the node never existed. */
  statesOf(path: string): readonly NodeState[] {
    return this.#statesByPath.get(path) ?? []
  }

  /** Skips a transaction that was already applied. Returns whether this one is new. */
  apply(txn: Txn): boolean {
    if (txn.header.zxid <= this.#lastZxid) return false
    this.#lastZxid = txn.header.zxid
    for (const body of effectiveBodies(txn)) this.#applyBody(txn, body)
    return true
  }

  #applyBody({ header }: Txn, body: TxnBody): void {
    switch (body.type) {
      case OpCode.createSession:
        this.#timeoutMsBySession.set(header.clientId, body.timeOut)
        break
      case OpCode.closeSession:
        this.#timeoutMsBySession.delete(header.clientId)
        for (const path of this.#pathsByOwner.get(header.clientId) ?? []) this.#delete(path, header)
        this.#pathsByOwner.delete(header.clientId)
        break
      case OpCode.create:
      case OpCode.create2:
        this.#create(header, body, body.ephemeral ? header.clientId : noOwner)
        break
      case OpCode.createContainer:
        this.#create(header, body, containerOwner)
        break
      case OpCode.createTTL:
        this.#create(header, body, (ttlOwner | BigInt(body.ttl)) as SessionId)
        break
      case OpCode.delete:
      case OpCode.deleteContainer:
        this.#delete(body.path, header)
        break
      case OpCode.setData:
        this.#change(body.path, header.zxid, (node) => ({
          data: charsOf(body.data),
          version: node.version + 1,
          mzxid: header.zxid,
          mtime: header.time,
        }))
        this.#record('changed', body.path, header)
        break
      case OpCode.reconfig:
        this.#statesByPath
          .get(configPath)
          ?.push({ zxid: header.zxid, node: membershipNode(header.zxid) })
        break
      case OpCode.setACL:
        this.#change(body.path, header.zxid, ({ aversion }) => ({
          aversion: aversion + 1,
          ...privacyOf(body.acl),
        }))
        this.#record('acl', body.path, header)
        break
      default:
        break
    }
  }

  #create(
    header: Txn['header'],
    { path, data, acl }: Extract<TxnBody, { readonly parentCVersion: unknown }>,
    owner: SessionId,
  ): void {
    if (isSystemPath(path)) return
    const node = newNode(header, charsOf(data), owner)
    this.#put(path, header.zxid, Object.assign(node, privacyOf(acl)))
    this.#record('created', path, header)
    if (owner === header.clientId) {
      const paths = this.#pathsByOwner.get(owner)
      if (paths === undefined) this.#pathsByOwner.set(owner, new Set([path]))
      else paths.add(path)
    }
    this.#change(parentOf(path), header.zxid, ({ cversion, childCount }) => ({
      cversion: cversion + 1,
      childCount: childCount + 1,
      pzxid: header.zxid,
    }))
  }

  #delete(path: string, header: Txn['header']): void {
    const { zxid } = header
    const node = this.#nodes.get(path)
    if (node === undefined) return
    this.#record('deleted', path, header)
    this.#pathsByOwner.get(node.owner)?.delete(path)
    this.#put(path, zxid, undefined)
    this.#change(parentOf(path), zxid, ({ childCount }) => ({
      childCount: childCount - 1,
      pzxid: zxid,
    }))
  }

  #record(type: ModelChange['type'], path: string, header: Txn['header']): void {
    const node = this.#nodes.get(path)
    if (node !== undefined) this.changes.push({ type, path, header, node })
  }

  #change(path: string, zxid: Zxid, change: (node: ModelNode) => Partial<ModelNode>): void {
    const node = this.#nodes.get(path)
    if (node !== undefined) this.#put(path, zxid, { ...node, ...change(node) })
  }

  #put(path: string, zxid: Zxid, node: ModelNode | undefined): void {
    if (node === undefined) this.#nodes.delete(path)
    else this.#nodes.set(path, node)
    const states = this.#statesByPath.get(path)
    if (states === undefined) this.#statesByPath.set(path, [{ zxid, node }])
    else if (states.at(-1)!.zxid === zxid) states[states.length - 1] = { zxid, node }
    else states.push({ zxid, node })
  }
}

function membershipNode(mzxid: Zxid): ModelNode {
  return { ...newNode({ zxid: 0, time: 0 }, '', noOwner), mzxid }
}

function privacyOf(acl: readonly Acl[] | null): Pick<ModelNode, 'isPrivate' | 'barsGuest'> {
  const bars = (address: string): boolean =>
    acl?.some(
      ({ id, perms }) => (id.scheme === 'world' || id.id === address) && (perms & Perms.read) !== 0,
    ) === false
  return { isPrivate: bars(addresses.reader), barsGuest: bars(addresses.tenant) }
}

export function isSystemPath(path: string): boolean {
  return path === '/zookeeper' || path.startsWith('/zookeeper/')
}

export function newNode(
  { zxid, time }: { readonly zxid: Zxid; readonly time: number },
  data: string | null,
  owner: SessionId,
): ModelNode {
  return {
    data,
    czxid: zxid,
    mzxid: zxid,
    pzxid: zxid,
    ctime: time,
    mtime: time,
    version: 0,
    cversion: 0,
    aversion: 0,
    owner,
    childCount: 0,
    isPrivate: false,
    barsGuest: false,
  }
}
