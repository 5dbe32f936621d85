/** The subtrees that clients work in. Each has the same nodes, and all but one can move between groups. */
import { CreateMode } from '@quorate/protocol/client/create-mode'
import type { WriteOperation } from '../../client/operation.ts'

export const lastingUnits: readonly string[] = [
  '/units/a',
  '/units/b',
  '/units/c',
  '/apps/web/shard-1',
]

/** Movable subtrees that clients create and delete. */
export const passingUnits: readonly string[] = ['/units/p', '/apps/web/shard-2']

/** A subtree above two movable subtrees, parents first. Clients create it and delete it recursively. */
export const passingTree: readonly string[] = [
  '',
  '/note',
  '/shard-1',
  '/shard-1/dir',
  '/shard-1/dir/x',
  '/shard-1/dir/y',
  '/shard-2',
].map((name) => `/apps/temporary${name}`)

export const areas: readonly string[] = [...lastingUnits, '/shared']

/** The ancestors of the movable subtrees. */
export const ancestors: readonly string[] = ['/', '/units', '/apps', '/apps/web']

const areaNodes = ['', '/x', '/y', '/queue', '/members', '/lock', '/fence']

export function create(
  path: string,
  mode: CreateMode = CreateMode.persistent,
  data = '',
): Extract<WriteOperation, { readonly type: 'create' }> {
  return { type: 'create', path, data, mode }
}

/** The nodes that exist before the load begins, parents first. */
export const initialPaths: readonly string[] = [
  ...ancestors.slice(1),
  ...areas.flatMap((area) => areaNodes.map((name) => area + name)),
]
