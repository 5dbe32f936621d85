/** What keeps a unit in the root group. Quotas are counted there only, and only it ends sessions and cleans a unit's parent. */
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import type { OwnerKind } from '@quorate/tree/store/node-owner'
import { absent } from '@quorate/tree/store/node-store'
import type { Tree } from '@quorate/tree/tree'

const quotaRoot = '/zookeeper/quota'
const limitsSuffix = '/zookeeper_limits'

const reasonByOwnerKind: Readonly<Record<OwnerKind, string | undefined>> = {
  none: undefined,
  session: 'its top node is ephemeral',
  container: 'its top node is a container',
  ttl: 'its top node has a TTL',
}

/** The reason as a clause, or undefined if the unit may leave. */
export function whyUnitStays(tree: Tree, unit: string, top: OwnerKind): string | undefined {
  return reasonByOwnerKind[top] ?? (hasQuota(tree, unit) ? 'a quota applies to it' : undefined)
}

/** The path whose limits the node at `path` holds, if it is such a node. */
export function limitedPath(path: string): string | undefined {
  if (!path.endsWith(limitsSuffix) || !path.startsWith(`${quotaRoot}/`)) return undefined
  return path.slice(quotaRoot.length, -limitsSuffix.length) || '/'
}

/** A quota above a unit can exist only if it was set before the tree was partitioned. */
export function hasQuota(tree: Tree, unit: string): boolean {
  const { znodes } = tree
  for (let end = unit.length; end > 0; end = unit.lastIndexOf('/', end - 1))
    if (findNode(tree, quotaRoot + unit.slice(0, end) + limitsSuffix) !== absent) return true
  const top = findNode(tree, quotaRoot + unit)
  if (top === absent) return false
  for (const node of znodes.descendants(top))
    if (znodes.pathText(node).endsWith(limitsSuffix)) return true
  return false
}

export function findNode({ znodes }: Tree, path: string): number {
  const bytes = utf8Encode(path)
  return znodes.find(bytes, 0, bytes.length)
}
