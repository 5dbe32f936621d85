/** Where the nodes of a source go, and whether they can. */
import { openAcl } from '@quorate/client'
import { childPath } from '@quorate/client/nodes/subtree'
import type { RequestLimits } from '../undo/undo-batches.ts'
import { isSystemPath } from './export-format.ts'
import type { WantedNode } from './subtree-plan.ts'

/** The sentences that follow each problem. */
export interface PlacementAdvice {
  readonly systemPath: string
  readonly tooLarge: string
}

export function movedPath(path: string, root: string, to: string = root): string {
  if (to === root) return path
  return path === root ? to : childPath(to, path.slice(root === '/' ? 1 : root.length + 1))
}

/** A server closes the connection of a request that is too large, without a reason. @throws Error */
export function checkPlacement(
  { path, data, acl = openAcl, ttl }: Pick<WantedNode, 'path' | 'data' | 'acl' | 'ttl'>,
  limits: RequestLimits,
  advice: PlacementAdvice,
): void {
  if (isSystemPath(limits, path))
    throw new Error(`${path} belongs to the server. ${advice.systemPath}`)
  const aclBytes = acl.reduce((sum, { id }) => sum + 12 + Buffer.byteLength(id.scheme + id.id), 0)
  const bytes =
    (ttl === undefined ? 24 : 32) +
    Buffer.byteLength(limits.chroot + path) +
    (data?.length ?? 0) +
    aclBytes
  if (bytes > limits.requestBytesMax)
    throw new Error(
      `${path} needs a request of ${bytes} bytes, and the limit is ${limits.requestBytesMax}. ${advice.tooLarge}`,
    )
}
