/** The subtrees to which enforced grants confine the user. */
import { computed } from '@preact/signals'
import { ancestorsOf, isBelow } from '../pages/tree/paths.ts'
import { identity } from './identity.ts'

/** None lies within another. A user who is not confined has only the root. */
export const ownSubtrees = computed(() => {
  const paths = new Set(identity.value?.grants?.map(({ path }) => path) ?? ['/'])
  return [...paths].filter((path) => !ancestorsOf(path).some((above) => paths.has(above)))
})

/** Where a page starts if its address names no path. */
export const startPath = computed(
  () => ownSubtrees.value.find((path) => !isBelow(path, '/zookeeper')) ?? '/',
)

export function ownSubtreeOf(path: string): string | undefined {
  return ownSubtrees.value.find((top) => path === top || isBelow(path, top))
}

/** The sorted names of the children that lead to the user's subtrees, for a node above them. */
export function namesTowardsGrants(path: string): string[] {
  const level = path === '/' ? 1 : path.split('/').length
  const below = ownSubtrees.value.filter((top) => isBelow(top, path))
  return [...new Set(below.map((top) => top.split('/')[level]!))].toSorted()
}
