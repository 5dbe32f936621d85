/** A tree as plain data, to compare with another or with a model. */
import type { SessionId, Zxid } from '@quorate/protocol/txn/zxid'
import { accessPath } from '@quorate/replica/access/access-rules'
import { rootNode } from '@quorate/tree/store/node-store'
import type { Tree } from '@quorate/tree/tree'

export interface NodeView {
  /** One character per byte, or null for null data. */
  readonly data: string | null
  readonly czxid: Zxid
  readonly mzxid: Zxid
  readonly pzxid: Zxid
  readonly ctime: number
  readonly mtime: number
  readonly version: number
  /** The number of children created so far, as stored. Clients are shown a different number. */
  readonly cversion: number
  readonly aversion: number
  readonly owner: SessionId
}

export interface TreeView {
  readonly lastZxid: Zxid
  readonly digest: string
  /** By path. Nodes below /zookeeper have special counters and are left out. */
  readonly nodes: ReadonlyMap<string, NodeView>
  readonly timeoutMsBySession: ReadonlyMap<SessionId, number>
  /** The stored users and grants, if there are any. */
  readonly accessRules?: string | undefined
}

export function viewTree(tree: Tree): TreeView {
  const nodes = new Map<string, NodeView>()
  let accessRules: string | undefined
  for (const node of [rootNode, ...tree.znodes.descendants(rootNode)]) {
    const path = tree.znodes.pathText(node) || '/'
    if (!path.startsWith('/zookeeper')) nodes.set(path, viewNode(tree, node))
    else if (path === accessPath) accessRules = charsOf(tree.znodes.dataCopy(node)) ?? undefined
  }
  return {
    lastZxid: tree.lastZxid,
    digest: digestOf(tree),
    nodes,
    timeoutMsBySession: new Map(tree.timeoutMsBySession),
    accessRules,
  }
}

/** The tree's digest as text, for comparison. */
export function digestOf({ digest }: Tree): string {
  return `${digest.high}:${digest.low}`
}

function viewNode(tree: Tree, node: number): NodeView {
  const nodes = tree.znodes
  const high = nodes.ownerHigh(node)
  const low = nodes.ownerLow(node)
  return {
    data: charsOf(nodes.dataCopy(node)),
    czxid: nodes.czxid(node),
    mzxid: nodes.mzxid(node),
    pzxid: nodes.pzxid(node),
    ctime: nodes.ctime(node),
    mtime: nodes.mtime(node),
    version: nodes.version(node),
    cversion: nodes.cversion(node),
    aversion: nodes.aversion(node),
    owner: ((BigInt(high >>> 0) << 32n) | BigInt(low >>> 0)) as SessionId,
  }
}

/** The owner field of a container or a TTL node is not a session ID. */
export function isSessionOwner(owner: SessionId): boolean {
  return owner !== 0n && owner !== 1n << 63n && owner >> 56n !== 0xffn
}

const callBytesMax = 4_096

/** Converts any bytes to a string with one character per byte, which is easy to compare and is readable if they are text. */
export function charsOf(bytes: Uint8Array | null): string | null {
  if (bytes === null) return null
  if (bytes.length <= callBytesMax) return String.fromCharCode(...bytes)
  let text = ''
  for (let at = 0; at < bytes.length; at += callBytesMax)
    text += Reflect.apply(String.fromCharCode, undefined, bytes.subarray(at, at + callBytesMax))
  return text
}
