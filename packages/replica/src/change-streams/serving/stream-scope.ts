/** The nodes that a stream covers, and hashes by which the streams of a path are found. */
import { ChangeScope } from '@quorate/protocol/client/change-records'
import { lastSlash, slash } from '@quorate/protocol/client/path'
import { spanEquals } from '@quorate/protocol/jute/bytes'

export interface StreamScope {
  /** A valid path. */
  readonly path: Uint8Array
  /** A ChangeScope. */
  readonly scope: number
}

export function covers(
  { path, scope }: StreamScope,
  bytes: Uint8Array,
  start: number,
  end: number,
): boolean {
  const topEnd = start + path.length
  if (end <= topEnd) return spanEquals(path, bytes, start, end)
  if (scope === ChangeScope.node) return false
  const slashAt = path.length === 1 ? start : topEnd
  if (bytes[slashAt] !== slash || !spanEquals(path, bytes, start, topEnd)) return false
  return scope === ChangeScope.subtree || lastSlash(bytes, start, end) === slashAt
}

/** Part of the cursor format. */
export function scopeHash({ path, scope }: StreamScope): number {
  return withScope(path.reduce(withByte, emptyHash), scope)
}

/** Visits the {@link scopeHash} of every scope that covers the path, in one pass over it. */
export function visitCoveringHashes(
  bytes: Uint8Array,
  start: number,
  end: number,
  visit: (hash: number) => void,
): void {
  let hash = withByte(emptyHash, slash)
  if (end - start > 1) {
    let parent = hash
    visit(withScope(parent, ChangeScope.subtree))
    for (let at = start + 1; at < end; at++) {
      const byte = bytes[at]!
      if (byte === slash) visit(withScope((parent = hash), ChangeScope.subtree))
      hash = withByte(hash, byte)
    }
    visit(withScope(parent, ChangeScope.children))
  }
  visit(withScope(hash, ChangeScope.node))
  visit(withScope(hash, ChangeScope.children))
  visit(withScope(hash, ChangeScope.subtree))
}

/** FNV-1a. */
const emptyHash = 0x811c_9dc5 | 0

function withByte(hash: number, byte: number): number {
  return Math.imul(hash ^ byte, 0x0100_0193)
}

/** 30 bits, so that the result is a small integer in every JavaScript engine. */
function withScope(hash: number, scope: number): number {
  return withByte(hash, scope) >>> 2
}
