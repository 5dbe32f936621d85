/** The nodes that `quorate apply` takes from a directory or from an export file, with their new paths. */
import { isDeepStrictEqual } from 'node:util'
import { type Acl, openAcl } from '@quorate/client'
import { parentOf } from '@quorate/protocol/client/path-relations'
import { type Progress, reasonOf } from '../reporting.ts'
import type { RequestLimits } from '../undo/undo-batches.ts'
import type { DirectoryNode } from './directory-reader.ts'
import type { ExportContent } from './export-content.ts'
import { MissingSequences } from './missing-sequences.ts'
import { checkPlacement, movedPath } from './node-placement.ts'
import { SubtreeError } from './subtree-error.ts'
import type { WantedNode } from './subtree-plan.ts'

export type SourceNode = Omit<WantedNode, 'needsCreate' | 'version'>

export interface ApplySource {
  readonly root: string
  /** Every path, parents first, with whether it has children. */
  readonly isParentByPath: ReadonlyMap<string, boolean>
  /** The nodes whose directories are empty, which may be the remains of an incomplete checkout. */
  readonly barePaths: ReadonlySet<string>
  /** A file cannot tell null from an empty value. */
  readonly knowsNull: boolean
  /** An undefined `acl` leaves the choice to `new-acls.ts`. */
  nodes(): Iterable<SourceNode>
}

type Target = RequestLimits & { readonly root: string }

const advice = {
  systemPath: 'Choose another path',
  tooLarge: 'If the server allows more, pass --jute-maxbuffer',
}

/** @throws SubtreeError DIRECTORY_FILE_REFUSED */
export function directorySource(files: readonly DirectoryNode[], target: Target): ApplySource {
  const { root } = target
  const nodes = files.map(({ path, data, file }): SourceNode => {
    const node = {
      path: movedPath(path, '/', root),
      data,
      acl: undefined,
      type: 'persistent',
    } as const
    try {
      checkPlacement(node, target, advice)
    } catch (cause) {
      const message = `Cannot apply ${file}: ${reasonOf(cause)}. Nothing was written.`
      throw new SubtreeError('DIRECTORY_FILE_REFUSED', message, cause)
    }
    return node
  })
  const isParentByPath = new Map(nodes.map(({ path }) => [path, false]))
  for (const { path } of nodes.slice(1)) isParentByPath.set(parentOf(path), true)
  const bare = files.filter(({ isBare }) => isBare).map(({ path }) => movedPath(path, '/', root))
  return { root, isParentByPath, barePaths: new Set(bare), knowsNull: false, nodes: () => nodes }
}

/** @throws SubtreeError IMPORT_FILE_INVALID */
export function exportSource(
  content: ExportContent,
  target: Target,
  progress: Progress,
): ApplySource {
  const { root } = target
  const protectedPaths = new Set<string>()
  const outline = content.validate((node, from) => {
    checkPlacement({ ...node, path: movedPath(node.path, from, root) }, target, advice)
    if (!isOpen(node.acl)) protectedPaths.add(node.path)
  }, progress)
  const moved = (path: string): string => movedPath(path, outline.root, root)
  const sequences = new MissingSequences(outline)
  const counts = outline.childCountByPath.entries()
  return {
    root,
    isParentByPath: new Map(counts.map(([path, count]) => [moved(path), count > 0])),
    barePaths: new Set(),
    knowsNull: true,
    *nodes() {
      for (const node of content.nodes()) {
        const { path, data, type, ttl } = node
        // Nodes are open by default, so that ACL states an intention only below a protected parent.
        const isStated = protectedPaths.has(path) || protectedPaths.has(parentOf(path))
        const acl = isStated ? node.acl : undefined
        yield { path: moved(path), data, acl, type, ttl, sequence: sequences.of(node) }
      }
    },
  }
}

function isOpen(acl: readonly Acl[] = openAcl): boolean {
  return isDeepStrictEqual(acl, openAcl)
}
