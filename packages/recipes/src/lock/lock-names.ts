/** The names of lock nodes in Curator and kazoo, and which kinds block which. */
import { curatorPrefix } from '../foundation/protected-create.ts'
import type { LockLayout } from './lock.ts'

/** How one kind of lock names its nodes, and which nodes block them. */
export interface LockKind {
  /** The part of a node's name between its random id and its number. */
  readonly name: string
  readonly prefixOf: (uuid: string) => string
  /** Whether an earlier node of this kind blocks this lock. */
  readonly waitsFor: (kind: string) => boolean
}

/** The kind of a leader latch's nodes. */
export const latchKind = 'latch-'

/** Every kind of node that can be in the queue of a lock or an election, from any library. All recipes on one path share that queue. */
export const lockKinds: readonly string[] = [
  'lock-',
  latchKind,
  '__lock__',
  '__WRIT__',
  '__READ__',
  '__rlock__',
]

const readerKinds: readonly string[] = ['__READ__', '__rlock__']

/** Whether a node of this kind may be replaced by a read lock in the same position. */
export function mayBeDowngraded(kind: string): boolean {
  return kind === '__WRIT__' || kind === '__lock__'
}

const prefixes = {
  curator: curatorPrefix,
  kazoo: (uuid: string): string => uuid.replaceAll('-', ''),
}

export function exclusive(layout: LockLayout = 'curator'): LockKind {
  const name = { curator: 'lock-', kazoo: '__lock__' }[layout]
  return { name, prefixOf: prefixes[layout], waitsFor: () => true }
}

export function writing(layout: LockLayout = 'curator'): LockKind {
  const name = { curator: '__WRIT__', kazoo: '__lock__' }[layout]
  return { name, prefixOf: prefixes[layout], waitsFor: () => true }
}

export function reading(layout: LockLayout = 'curator'): LockKind {
  const name = { curator: '__READ__', kazoo: '__rlock__' }[layout]
  return {
    name,
    prefixOf: prefixes[layout],
    waitsFor: (kind) => !readerKinds.includes(kind),
  }
}
