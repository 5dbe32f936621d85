/**
 * The first bytes on every connection to the quorum port of a partitioned server, after TLS and SASL:
 *
 *     preamble = "quorate-groups/2" kind:uint8 group:uint32 serverId:uint64 layoutId:uint64
 *     answer   = status:uint8
 *
 * Version 1 has the same fields, but is also known to releases that cannot enforce grants, so no link opens with it (ADR 61). Release
 * 0.9.0 begins with version 1, and repeats its preamble in version 2 when it is asked to.
 *
 * The dialling server sends nothing more until it has the answer. To a server that is not partitioned, the text reads as a quorum
 * packet of 1.8 GB, so it closes the connection at once.
 */
import type { GroupId } from '../../model/records.ts'
import type { LinkKind } from '../local-replicas.ts'

export interface Preamble {
  readonly kind: LinkKind
  readonly group: GroupId
  /** The dialling server. */
  readonly serverId: number
  /** The layout that the group belongs to; 0 for the root group. */
  readonly layoutId: number
}

/** `versionOutdated`: the dialling server must repeat its preamble in version 2. */
export const Answer = {
  accepted: 0,
  groupAbsent: 1,
  versionUnknown: 2,
  versionOutdated: 3,
} as const

const signature = Uint8Array.from('quorate-groups/2', (char) => char.codePointAt(0)!)
const versionOffset = signature.length - 1
const version1 = 0x31
const kinds: readonly LinkKind[] = ['quorum', 'election', 'channel', 'changes']

export const preambleLength: number = signature.length + 21

export function encodePreamble({ kind, group, serverId, layoutId }: Preamble): Uint8Array {
  const bytes = new Uint8Array(preambleLength)
  bytes.set(signature)
  const view = new DataView(bytes.buffer, signature.length)
  view.setUint8(0, kinds.indexOf(kind))
  view.setUint32(1, group)
  view.setBigUint64(5, BigInt(serverId))
  view.setBigUint64(13, BigInt(layoutId))
  return bytes
}

/**
 * Reads the bytes that have arrived so far.
 * @returns `foreign` as soon as they cannot be the start of a preamble
 */
export function decodePreamble(
  bytes: Uint8Array,
): Preamble | 'incomplete' | 'foreign' | 'versionUnknown' | 'versionOutdated' {
  const difference = signature.findIndex((byte, i) => i < bytes.length && bytes[i] !== byte)
  const isOutdated = difference === versionOffset && bytes[versionOffset] === version1
  if (difference >= 0 && !isOutdated)
    return difference === versionOffset ? 'versionUnknown' : 'foreign'
  if (bytes.length < preambleLength) return 'incomplete'
  if (isOutdated) return 'versionOutdated'
  const view = new DataView(bytes.buffer, bytes.byteOffset + signature.length)
  const kind = kinds[view.getUint8(0)]
  const serverId = Number(view.getBigUint64(5))
  const layoutId = Number(view.getBigUint64(13))
  if (kind === undefined || ![serverId, layoutId].every(Number.isSafeInteger)) return 'foreign'
  return { kind, group: view.getUint32(1), serverId, layoutId }
}
