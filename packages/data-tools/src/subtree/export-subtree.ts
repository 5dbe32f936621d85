/** Writes a subtree as the lines of an export file. */
import { counted, type Reporter } from '../reporting.ts'
import {
  type Client,
  type ExportedNode,
  headLine,
  isSystemPath,
  nodeCountMax,
  NodeEncoder,
} from './export-format.ts'
import { SubtreeError } from './subtree-error.ts'
import { SubtreeReader } from './subtree-reader.ts'

export interface ExportOptions {
  readonly root: string
  readonly chroot: string
  readonly readsAcls: boolean
  readonly skipsUnreadable: boolean
  /** The default names the flags of the command. */
  readonly advice?: ExportAdvice
}

/** The remedies for a node that cannot be read, and for an ACL whose hashes are hidden. */
export type ExportAdvice = Readonly<Record<'skip' | 'masked', string>>

const commandAdvice: ExportAdvice = {
  skip: 'To leave out such subtrees, pass --skip-unreadable',
  masked: 'Authenticate, or pass --without-acls',
}

/**
 * @returns the number of nodes
 * @throws SubtreeError; the error of `write`
 */
export async function exportSubtree(
  zk: Client,
  options: ExportOptions,
  reporter: Omit<Reporter, 'say'>,
  write: (line: string) => void,
): Promise<number> {
  const encoder = new NodeEncoder()
  // A line is written when it is known whether a comma follows it.
  let line = headLine(options.root)
  const count = await readExport(zk, options, reporter, (node) => {
    write(node.path === options.root ? line : `${line},`)
    line = encoder.toJson(node)
  })
  write(line)
  write(']}')
  return count
}

/**
 * Passes on each node of an export after its parent, and reports what is left out.
 * @returns the number of nodes
 * @throws SubtreeError; the error of `take`
 */
export async function readExport(
  zk: Client,
  options: ExportOptions,
  { warn, startProgress }: Omit<Reporter, 'say'>,
  take: (node: ExportedNode) => void,
): Promise<number> {
  const { root, readsAcls, skipsUnreadable, advice = commandAdvice } = options
  const progress = startProgress('Exporting')
  const reader = new SubtreeReader(zk, {
    readsAcls,
    maskedAdvice: advice.masked,
    isExcluded: (path) => isSystemPath(options, path) && !isSystemPath(options, root),
    unreadable: (path, reason, cause) => {
      if (!skipsUnreadable)
        throw new SubtreeError(
          'EXPORT_UNREADABLE',
          `Cannot export ${path}: ${reason}. ${advice.skip}.`,
          cause,
        )
      progress.clear()
      warn(`Left out ${path} and its descendants: ${reason}.`)
    },
  })
  let count = 0
  try {
    for await (const nodes of reader.nodes(root)) {
      for (const node of nodes) take(node)
      count += nodes.length
      if (count > nodeCountMax)
        throw new SubtreeError(
          'EXPORT_TOO_LARGE',
          `${root} has more than ${nodeCountMax} nodes. Export it in parts, or use "quorate backup".`,
        )
      progress.update({ done: count, unit: 'nodes' })
    }
  } finally {
    progress.end()
  }
  if (reader.ephemeralCount > 0)
    warn(`Left out ${counted(reader.ephemeralCount, 'ephemeral node')}.`)
  if (!reader.knowsTypes)
    warn(
      'This server does not report node types, so any container and TTL nodes are exported as persistent nodes.',
    )
  return count
}
