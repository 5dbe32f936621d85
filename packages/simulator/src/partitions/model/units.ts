/** The units of a simulated ensemble. The checkers recognise them without the code under test. */

/** The subtrees of the standard workloads and of the recipes that are one unit each. */
export const workloadUnits: readonly string[] = [
  '/registers',
  '/pairs',
  '/recipes',
  '/data-recipes',
  '/member-recipes',
]

export const unitPatternTexts: readonly string[] = ['/units/*', '/apps/*/shard-*', ...workloadUnits]

/** Creating this node would limit several units together. */
export const quotaAboveUnits = '/zookeeper/quota/units/zookeeper_limits'

const topNode = /^(?:\/units\/[^/]+|\/apps\/[^/]+\/shard-[^/]*)/

/** The top node of the unit that contains the path, or undefined for a path outside all units. */
export function unitOf(path: string): string | undefined {
  return topNode.exec(path)?.[0] ?? workloadUnits.find((unit) => isAtOrBelow(path, unit))
}

export function isAtOrBelow(path: string, ancestor: string): boolean {
  if (ancestor === '/' || path === ancestor) return true
  return path.startsWith(ancestor) && path[ancestor.length] === '/'
}
