/** The locks, leases and leaderships that recipe clients contend for. */

export interface Contended {
  /**
   * The lock's name. The two halves of a read-write lock share a name, as do recipes that use the same queue of contenders. Locks that are
   * held together keep their own names.
   */
  readonly name: string
  readonly kind: 'mutex' | 'read' | 'write' | 'semaphore' | 'latch' | 'multi' | 'selector' | 'task'
  readonly path: string
  /** The maximum number of holders, or Infinity if there is no limit. */
  readonly leaseCount: number
}

export const contendedRoot = '/recipes'
const leaseCount = 2

export const contended: readonly Contended[] = [
  { name: 'mutex', kind: 'mutex', path: `${contendedRoot}/mutex`, leaseCount: 1 },
  { name: 'rw', kind: 'read', path: `${contendedRoot}/rw`, leaseCount: Infinity },
  { name: 'rw', kind: 'write', path: `${contendedRoot}/rw`, leaseCount: 1 },
  { name: 'semaphore', kind: 'semaphore', path: `${contendedRoot}/semaphore`, leaseCount },
  { name: 'latch', kind: 'latch', path: `${contendedRoot}/latch`, leaseCount: 1 },
  { name: 'multi', kind: 'multi', path: `${contendedRoot}/mutex`, leaseCount: 1 },
  { name: 'selector', kind: 'selector', path: `${contendedRoot}/selector`, leaseCount: 1 },
  { name: 'selector', kind: 'latch', path: `${contendedRoot}/selector`, leaseCount: 1 },
  { name: 'selector', kind: 'task', path: `${contendedRoot}/selector`, leaseCount: 1 },
]

/** The locks of the multi-lock. Other clients also take the first one alone. They are deliberately not in path order. */
export const heldTogether: readonly { readonly name: string; readonly path: string }[] = [
  { name: 'mutex', path: `${contendedRoot}/mutex` },
  { name: 'account', path: `${contendedRoot}/account` },
]

const tokenPrefix = `${contendedRoot}/token-`

/** Where the holders of a lock write their tokens, guarded by the lock. */
export function tokenPath(lock: string): string {
  return tokenPrefix + lock
}

/** The lock whose holders write their tokens to this path, if any. */
export function lockOfTokenPath(path: string): string | undefined {
  return path.startsWith(tokenPrefix) ? path.slice(tokenPrefix.length) : undefined
}

/** The maximum number of simultaneous holders while this node holds the lock. Infinity means any number of readers. */
export function holdersMax(lock: string, nodePath: string): number {
  if (lock === 'semaphore') return leaseCount
  return nodePath.includes('__READ__') ? Infinity : 1
}
