/** Finds stored evidence that a member has run. The records of roles are lost when the other members restart, but the registry is not. */
import { ClusterError } from '@quorate/cluster/cluster-error'
import { parseRegistry, registryPath } from '@quorate/cluster/registry/registry-format'
import { stat } from '@quorate/protocol/client/stat'
import { decode } from '@quorate/protocol/jute/codec'
import { utf8Decode, utf8Encode } from '@quorate/protocol/platform/utf8'
import { absent } from '@quorate/tree/store/node-store'
import type { Tree } from '@quorate/tree/tree'
import type { RolePeriod } from './role-periods.ts'
import { wallTimeOf } from './wall-time.ts'

/** The length of an encoded Stat. */
const statBytes = 68

/** @returns a test for whether the registry shows that a period's member had run before that period */
export function earlierRunsIn(tree: Tree): (period: RolePeriod) => boolean {
  const path = utf8Encode(registryPath)
  const node = tree.znodes.find(path, 0, path.length)
  if (node === absent) return () => false
  const members = membersOf(tree.znodes.dataCopy(node) ?? new Uint8Array())
  const bytes = new Uint8Array(statBytes)
  tree.writeStat(node, bytes, 0)
  const { mtime } = decode(stat, bytes)
  return ({ serverId, fromMs, toMs }) => {
    const record = members.find(({ id }) => id === serverId)
    if (record === undefined || record.state === 'joining') return false
    // A server with a UUID has asked to join, so it has run before it became a member.
    if (record.uuid !== undefined) return true
    // Any other member sets this flag after its first start, which may be what has ended the period.
    return record.hasAgent === true && (toMs === undefined || mtime <= wallTimeOf(fromMs))
  }
}

/** An unreadable registry, which the agent reports, shows nothing. */
function membersOf(data: Uint8Array): ReturnType<typeof parseRegistry>['members'] {
  try {
    return parseRegistry(utf8Decode(data)).members
  } catch (error) {
    if (error instanceof ClusterError) return []
    throw error
  }
}
