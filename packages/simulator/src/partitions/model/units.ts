/** The units of a simulated ensemble: subtrees that move between groups as a whole. Checkers match them without the code under test. */

/** The subtrees of the standard workloads and recipes that each move between groups as a whole. */
export const workloadUnits: readonly string[] = [
  '/registers',
  '/pairs',
  '/recipes',
  '/data-recipes',
  '/member-recipes',
  '/guarded',
  '/past',
]

export const unitPatternTexts: readonly string[] = ['/units/*', '/apps/*/shard-*', ...workloadUnits]

/** A quota node whose limit would span several movable subtrees. */
export const quotaAboveUnits = '/zookeeper/quota/units/zookeeper_limits'

const topNode = /^(?:\/units\/[^/]+|\/apps\/[^/]+\/shard-[^/]*)/

/** The top node of the movable subtree that contains the path, or undefined if there is none. */
export function unitOf(path: string): string | undefined {
  return topNode.exec(path)?.[0] ?? workloadUnits.find((unit) => isAtOrBelow(path, unit))
}

export function isAtOrBelow(path: string, ancestor: string): boolean {
  if (ancestor === '/' || path === ancestor) return true
  return path.startsWith(ancestor) && path[ancestor.length] === '/'
}
