/**
 * The keys of a stored tree (docs/internals/record-layouts.md). A node's key is
 *
 *     "n" · int depth · parent path · "/" · name
 *
 * so the children of a node are one range, and a scan of all nodes yields each parent before its children. The root has depth 0 and
 * the path "/". A long parent path is replaced by "#" and its SHA-256; a long name keeps its beginning, followed by its SHA-256.
 */
import { concatBytes, writeInt32 } from '@quorate/protocol/jute/bytes'
import { keyAfter, prefixRange } from '../ports/key-order.ts'
import type { KeyRange } from '../ports/key-value-store.ts'

/** The first byte of a key. */
export const KeyKind = {
  acl: 0x41,
  sessionEnds: 0x45,
  outcomes: 0x4f,
  session: 0x53,
  tree: 0x54,
  data: 0x64,
  node: 0x6e,
  owned: 0x6f,
} as const

const slash = 0x2f
const hashMarker = Uint8Array.of(0x23)
const parentLengthMax = 512
const nameLengthMax = 255
/** Kind and depth. */
const nodeHeadLength = 5

export const rootPath: Uint8Array = Uint8Array.of(slash)

export function kindRange(kind: number): KeyRange {
  return prefixRange(Uint8Array.of(kind))
}

/** A kind followed by a 64-bit id. */
export function idKey(kind: number, high: number, low: number): Uint8Array {
  const key = new Uint8Array(9)
  key[0] = kind
  writeInt32(key, 1, high)
  writeInt32(key, 5, low)
  return key
}

/** The number of names in a path. The root, "/" or "", has none. */
export function depthOf(path: Uint8Array): number {
  if (path.length <= 1) return 0
  let depth = 0
  for (let i = 0; i < path.length; i++) if (path[i] === slash) depth++
  return depth
}

/** Whether the key of this path contains a hash. The node's record then holds the path. */
export function isAbbreviated(path: Uint8Array): boolean {
  if (path.length <= nameLengthMax) return false
  const cut = path.lastIndexOf(slash)
  return cut > parentLengthMax || path.length - cut - 1 > nameLengthMax
}

/** @param path starts with "/"; the empty path is the root's. Any other path gives a key that no node has. */
export function nodeKey(path: Uint8Array): Uint8Array {
  if (path.length === 0) return nodeKey(rootPath)
  if (!isAbbreviated(path) && path[0] === slash) return withHead(depthOf(path), path)
  if (path[0] !== slash) return withHead(-1, sha256(path))
  const cut = path.lastIndexOf(slash)
  const parts = [childPrefix(path.subarray(0, cut)), namePart(path.subarray(cut + 1))]
  return withHead(depthOf(path), concatBytes(parts))
}

/** The path in a node key that is not abbreviated. */
export function pathInKey(key: Uint8Array): Uint8Array {
  return key.subarray(nodeHeadLength)
}

/** The key of a node's data, if that is too long for its record. */
export function dataKey(ofNodeKey: Uint8Array): Uint8Array {
  const key = new Uint8Array(ofNodeKey)
  key[0] = KeyKind.data
  return key
}

/**
 * The keys of a node's children. Their order is that of the names' bytes, except among names that share their first 255 bytes.
 * @param afterName if given, the range starts after this child, which need not exist
 */
export function childRange(parentPath: Uint8Array, afterName?: Uint8Array): KeyRange {
  const parent = parentPath.length <= 1 ? parentPath.subarray(0, 0) : parentPath
  const range = prefixRange(withHead(depthOf(parent) + 1, childPrefix(parent)))
  if (afterName === undefined) return range
  return { start: keyAfter(concatBytes([range.start, namePart(afterName)])), end: range.end }
}

/** The keys of all nodes at one depth. */
export function depthRange(depth: number): KeyRange {
  return prefixRange(withHead(depth, new Uint8Array(0)))
}

function withHead(depth: number, rest: Uint8Array): Uint8Array {
  const key = new Uint8Array(nodeHeadLength + rest.length)
  key[0] = KeyKind.node
  writeInt32(key, 1, depth)
  key.set(rest, nodeHeadLength)
  return key
}

/** @param parent empty for the root */
function childPrefix(parent: Uint8Array): Uint8Array {
  const parts = parent.length > parentLengthMax ? [hashMarker, sha256(parent)] : [parent]
  return concatBytes([...parts, rootPath])
}

function namePart(name: Uint8Array): Uint8Array {
  if (name.length <= nameLengthMax) return name
  return concatBytes([name.subarray(0, nameLengthMax), sha256(name)])
}

/** The part of Node's API that {@link sha256} uses. This package compiles without Node's types, and imports none of its modules. */
declare const process: {
  getBuiltinModule(id: 'node:crypto'): {
    hash(algorithm: 'sha256', data: Uint8Array, encoding: 'buffer'): Uint8Array
  }
}

function sha256(bytes: Uint8Array): Uint8Array {
  return process.getBuiltinModule('node:crypto').hash('sha256', bytes, 'buffer')
}
