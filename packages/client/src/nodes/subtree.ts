/** Lists and deletes a node with everything below it. Neither is atomic: others may change the subtree meanwhile. */
import { utf8Length } from '@quorate/protocol/platform/utf8'
import type { DeleteProgress } from '../options.ts'
import { partlyDone, unless, ZooKeeperError } from '../zookeeper-error.ts'

/** The operations that listing and deleting need from the client. */
export interface SubtreeAccess {
  children(path: string): Promise<readonly string[]>
  /** Deletes all of them or none. */
  deleteTogether(paths: readonly string[]): Promise<void>
}

/** A recursive delete in progress. */
export interface SubtreeDeletion {
  readonly root: string
  readonly version: number
  readonly batchSize: number
  readonly onProgress: ((progress: DeleteProgress) => void) | undefined
  deleted: number
}

/** The error as the caller sees it: `applied` is 'unknown' once some nodes have been deleted. */
export function failureOf(
  { root, deleted }: SubtreeDeletion,
  error: ZooKeeperError,
): ZooKeeperError {
  return deleted > 0 ? partlyDone(error, `Part of ${root} was deleted before this error`) : error
}

/** The node and all below it, each after its parent. @throws ZooKeeperError NoNode if the node does not exist */
export async function listSubtree(
  access: SubtreeAccess,
  root: string,
  onFound?: (count: number) => void,
): Promise<readonly string[]> {
  const paths = [root]
  for (let at = 0; at < paths.length;) {
    const parents = paths.slice(at, at + listsAtOnce)
    at += parents.length
    const lists = await Promise.all(
      parents.map((parent) =>
        parent === root ? access.children(parent) : childrenIfThere(access, parent),
      ),
    )
    for (const [i, children] of lists.entries())
      for (const child of children) paths.push(childPath(parents[i]!, child))
    onFound?.(paths.length)
  }
  return paths
}

/**
 * Deletes leaves first, in transactions of at most `batchSize` nodes. Starts over when others created or deleted nodes
 * meanwhile.
 * @throws ZooKeeperError the error of the failed transaction. Earlier transactions are not undone; if there were any, `applied` is
 * 'unknown'.
 */
export async function deleteSubtree(
  access: SubtreeAccess,
  deletion: SubtreeDeletion,
): Promise<void> {
  const { root, batchSize, onProgress } = deletion
  let found = 0
  // A chroot lengthens the paths, and `requestBytesMax` may be below the default.
  const deleteBatch = async (batch: readonly string[]): Promise<void> => {
    try {
      await access.deleteTogether(batch)
    } catch (error) {
      const isTooLarge = error instanceof ZooKeeperError && error.code === 'RequestTooLarge'
      if (!(isTooLarge || crossesUnits(error, batch)) || batch.length === 1) throw error
      await deleteBatch(batch.slice(0, batch.length >> 1))
      return deleteBatch(batch.slice(batch.length >> 1))
    }
    deletion.deleted += batch.length
    onProgress?.({ found, deleted: deletion.deleted })
  }
  const onFound = (count: number): void => {
    found = deletion.deleted + count
    onProgress?.({ found, deleted: deletion.deleted })
  }
  for (let round = 1; ; round++) {
    try {
      const paths = await listSubtree(access, root, onFound)
      for (const batch of batches(paths.toReversed(), batchSize)) await deleteBatch(batch)
      return
    } catch (error) {
      if (!(error instanceof ZooKeeperError)) throw error
      const isGone = error.code === 'NoNode' && error.path === root
      if (isGone && (round > 1 || deletion.deleted > 0)) return
      if (isGone || round === roundsMax || !changedMeanwhile.has(error.code))
        throw failureOf(deletion, error)
    }
  }
}

/** Whether a partitioned ensemble refused a multi that spans partitions. Otherwise BadArguments means a system node was named. */
export function crossesUnits(error: unknown, paths: readonly string[]): boolean {
  const isRefused = error instanceof ZooKeeperError && error.code === 'BadArguments'
  return isRefused && !paths.some((path) => /^\/(zookeeper(\/|$)|$)/.test(path))
}

/** Joins the path of a parent and the name of a child. Handles the root: `childPath('/', 'a')` is `/a`. */
export function childPath(parent: string, child: string): string {
  return parent === '/' ? `/${child}` : `${parent}/${child}`
}

export const changedMeanwhile: ReadonlySet<string> = new Set(['NoNode', 'NotEmpty'])
export const roundsMax = 10
const listsAtOnce = 500
/** Half of a server's default request size limit. */
const batchBytesMax = 512 * 1024
const deleteBytesFixed = 17

async function childrenIfThere(access: SubtreeAccess, path: string): Promise<readonly string[]> {
  return (await unless(access.children(path), 'NoNode')) ?? []
}

function* batches(paths: readonly string[], batchSize: number): Generator<readonly string[]> {
  let batch: string[] = []
  let bytes = 0
  for (const path of paths) {
    const pathBytes = deleteBytesFixed + utf8Length(path)
    if (batch.length > 0 && (batch.length >= batchSize || bytes + pathBytes > batchBytesMax)) {
      yield batch
      batch = []
      bytes = 0
    }
    batch.push(path)
    bytes += pathBytes
  }
  if (batch.length > 0) yield batch
}
