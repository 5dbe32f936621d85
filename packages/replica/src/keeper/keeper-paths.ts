/** The children of `/keeper`. */
import { spanEquals } from '@quorate/protocol/jute/bytes'
import { utf8Encode } from '@quorate/protocol/platform/utf8'

const flagNames = ['feature_flags', 'api_version']
export const keeperChildNames: readonly string[] = [...flagNames, 'availability_zone']
export const keeperChildPaths: readonly Uint8Array[] = keeperChildNames.map((name) =>
  utf8Encode(`/keeper/${name}`),
)
const flagPaths = keeperChildPaths.slice(0, flagNames.length)

/** Whether the path is one of those that ClickHouse reads to learn what a server can do. */
export function isKeeperFlagsPath(bytes: Uint8Array, start: number, end: number): boolean {
  // Every getData comes here, so it allocates no closure.
  for (const path of flagPaths) if (spanEquals(path, bytes, start, end)) return true
  return false
}
