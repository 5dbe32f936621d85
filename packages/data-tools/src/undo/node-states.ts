/** The two states that an undo compares, and the reading of the present one. */
import type { Acl, Stat, ZooKeeper } from '@quorate/client'
import { childPath } from '@quorate/client/nodes/subtree'
import { hasCode, unless } from '@quorate/client/zookeeper-error'
import { type GetNodeTypeResponse, nodeTypeNames } from '@quorate/protocol/client/node-type'
import { parentOf } from '@quorate/protocol/client/path-relations'
import { sequenceMarker } from '@quorate/tree/prepare/sequential-path'
import { denied, UndoError } from './undo-error.ts'

export type Client = ZooKeeper<'bytes'>

/** The nodes to put back: a subtree, and its missing ancestors up to `top`. */
export interface Scope {
  readonly top: string
  readonly has: (path: string) => boolean
}

export interface UndoLimit {
  readonly nodeCount: number
  readonly valueBytes: number
}

export interface NodeState {
  readonly value: Uint8Array | null
  readonly acl: readonly Acl[]
  /** Undefined if the source does not show it. */
  readonly kind: { readonly type: string; readonly ttl?: number } | undefined
}

export interface PastNode
  extends NodeState, Pick<Stat, 'czxid' | 'ctime' | 'version' | 'aversion'> {
  /** The lowest number that its next sequential child may get. */
  sequence: number
  /** Of the nodes that were deleted at its path since, the one with the highest version. */
  highest?: Stat | undefined
  /** No source has its value. */
  readonly isLost?: boolean
  /** If it is lost, whether that is because of `quorate history --forget`. */
  readonly isForgotten?: boolean | undefined
}

export interface LiveNode extends NodeState {
  readonly stat: Stat
}

/** Undefined is a node that did not exist. A path that is not listed stays as it is. */
export type PastNodes = Map<string, PastNode | undefined>
export type LiveNodes = Map<string, LiveNode>

const nodeCountMax = 1_000_000
const inFlightMax = 64
const markerPrefix = `/${sequenceMarker(0).slice(0, -10)}`

export function kindOf({ type, ttl }: GetNodeTypeResponse): NodeState['kind'] {
  const name = nodeTypeNames[type]
  return name === 'ttl' ? { type: name, ttl } : name && { type: name }
}

export function checkCount(
  { size }: { readonly size: number },
  limit?: UndoLimit,
  valueBytes = 0,
): void {
  const { nodeCount = nodeCountMax, valueBytes: bytesMax = Infinity } = limit ?? {}
  if (size <= nodeCount && valueBytes <= bytesMax) return
  const most = size > nodeCount ? `${nodeCount} nodes` : `${bytesMax} bytes of values`
  const remedy = limit ? 'Use "quorate undo"' : 'Undo the subtree in parts'
  throw new UndoError('UNDO_TOO_LARGE', `This undo compares at most ${most}. ${remedy}.`)
}

export function isMarker(path: string): boolean {
  return path.includes(markerPrefix) && path.startsWith(markerPrefix, path.lastIndexOf('/'))
}

/** The nearest queue item, which is a node with a sequential name, at or above the path. */
export function itemOf(path: string): string | undefined {
  // Most paths have no item, and the first pattern shows that without backtracking.
  return /\d{10}/.test(path) ? /^.*\d{10}(?=\/|$)/.exec(path)?.[0] : undefined
}

/** A restored node gets its version in the transaction that creates it. */
export function isUnwritten({ version, czxid, mzxid, dataLength }: Stat): boolean {
  return (version === 0 || mzxid === czxid) && dataLength === 0
}

/** Versions wrap around to negative numbers, so they are compared as unsigned. */
export function isAbove(version: number, other: number): boolean {
  return version >>> 0 > other >>> 0
}

/**
 * The Stat with the higher version, or else the first. At equal versions, a restored copy gives way to a node that a client has
 * written, because only that node shows that the version was used for another value.
 */
export function higherOf(first: Stat | undefined, second: Stat): Stat {
  if (first === undefined || isAbove(second.version, first.version)) return second
  const givesWay = first.mzxid === first.czxid && second.mzxid !== second.czxid
  return second.version === first.version && givesWay ? second : first
}

/** The version for an earlier value. It passes that of a later node at the path, unless that node was itself a restored copy. */
export function versionAfter(
  past: Pick<Stat, 'czxid' | 'version'>,
  later: Stat | undefined,
): number {
  if (later === undefined || isAbove(past.version, later.version)) return past.version
  const isSame = later.version === past.version && [past.czxid, later.mzxid].includes(later.czxid)
  return isSame ? past.version : (later.version + 1) | 0
}

/** All ancestors of these paths within the scope. */
export function ancestorsOf(paths: Iterable<string>, scope: Scope): Set<string> {
  const ancestors = new Set<string>()
  for (const path of paths)
    for (let at = parentOf(path); !ancestors.has(at) && scope.has(at); at = parentOf(at))
      ancestors.add(at)
  return ancestors
}

/** The counter counts the creates of children. A Stat's `cversion` also counts their deletes, and overflows sooner. */
export function sequenceOf({ cversion, numChildren }: Stat): number {
  return (cversion + numChildren) >>> 1
}

/** A node that the client may not read also counts as existing. */
export async function nodeExists(zk: Client, path: string): Promise<boolean> {
  return (await unless(zk.exists(path), 'NoAuth')) !== null
}

export function depthOf(path: string): number {
  if (path === '/') return 0
  let depth = 0
  for (let at = 0; at >= 0; at = path.indexOf('/', at + 1)) depth++
  return depth
}

export async function inParallel<T>(
  items: readonly T[],
  work: (item: T) => Promise<void>,
): Promise<void> {
  for (let at = 0; at < items.length; at += inFlightMax)
    await Promise.all(items.slice(at, at + inFlightMax).map(work))
}

/** The Stat is read first, so a write that depends on it fails if the rest is newer. */
export async function readNode(zk: Client, path: string): Promise<LiveNode | undefined> {
  const kindRead = (): Promise<NodeState['kind']> => unless(zk.nodeType(path), 'Unimplemented')
  const reads = await unless(
    Promise.all([zk.getWithStat(path), zk.getAcl(path), kindRead()]),
    'NoNode',
  )
  return reads && { ...reads[0], acl: reads[1].acl, kind: reads[2] }
}

/** @param isFound whether to read a child of a node too. Without it, no children are listed. */
export async function readLive(
  zk: Client,
  paths: Iterable<string>,
  isFound?: (path: string) => boolean,
  limit?: UndoLimit,
): Promise<LiveNodes> {
  let bytes = 0
  const live: LiveNodes = new Map()
  const pathsByDepth: (string[] | undefined)[] = []
  const add = (path: string): unknown => (pathsByDepth[depthOf(path)] ??= []).push(path)
  const read = async (path: string): Promise<void> => {
    const node = await readNode(zk, path)
    if (node === undefined) return
    checkCount(live.set(path, node), limit, (bytes += node.stat.dataLength))
    if (isFound === undefined || node.stat.numChildren === 0) return
    for (const name of (await unless(zk.children(path), 'NoNode')) ?? [])
      if (isFound(childPath(path, name))) add(childPath(path, name))
  }
  for (const path of paths) add(path)
  for (const [depth, level = []] of pathsByDepth.entries()) {
    const missing = new Set(pathsByDepth[depth - 1]?.filter((path) => !live.has(path)))
    const unknown = new Set(level.filter((path) => !missing.has(parentOf(path))))
    await inParallel([...unknown], (path) =>
      read(path).catch((error: unknown) => {
        throw hasCode(error, 'NoAuth') ? denied(path) : error
      }),
    )
  }
  return live
}
