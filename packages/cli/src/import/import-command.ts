/** `quorate import`: creates a subtree from the JSON that `quorate export` writes. */
import { childPath, openAcl, ZooKeeperError } from '@quorate/client'
import { hasCode } from '@quorate/client/internal-core'
import { counted, reasonOf } from '@quorate/data-tools/reporting'
import { nodeExists, olderLeader, versionRisk, withOlderLeader } from '@quorate/data-tools/undo'
import { parentOf } from '@quorate/protocol/internal'
import { type Command, defineCommand } from '../arguments/command.ts'
import { type Client, isSystemPath, withSession } from '../connection/tool-session.ts'
import type { Messages } from '../terminal/messages.ts'
import { DataToolError } from '../backup/data-tool-error.ts'
import { withInputFile } from '../backup/piped-input.ts'
import type { ExportedNode } from '../export/export-format.ts'
import { ExportFile, type Outline } from './export-file.ts'
import { type ImportArguments, importSyntax } from './import-arguments.ts'
import { MissingSequences, sequenceAfter } from './missing-sequences.ts'
import { SubtreeWriter } from './subtree-writer.ts'
import { startProgress } from '../terminal/progress.ts'

export const run: Command = defineCommand(importSyntax, (options, messages) =>
  withInputFile(options.file, (path) => work(path, options, messages)),
)

async function work(path: string, options: ImportArguments, messages: Messages): Promise<void> {
  const file = new ExportFile(path, options.file === '-' ? 'standard input' : options.file)
  try {
    const versioned: string[] = []
    const outline = file.validate((node, root) => {
      checkNode(placed(node, root, options), options)
      if (node.version !== 0) versioned.push(movedPath(node.path, root, options.to))
    })
    const root = options.to ?? outline.root
    await withSession(options, messages, async (zk, { digest, sasl, tls }) => {
      const writer = new SubtreeWriter(zk, options, (digest ?? sasl ?? tls?.cert) !== undefined)
      const sequences = new MissingSequences(outline)
      const total = outline.childCountByPath.size
      const progress = startProgress('Importing')
      try {
        if (options.existing === 'fail') await checkAbsent(zk, outline, options)
        // A new subtree begins in one group, so one probe covers all of its units.
        const isNew = options.existing === 'fail'
        const found = await withOlderLeader(zk, isNew ? versioned.slice(0, 1) : versioned, options)
        const older = new Set(isNew && found.length > 0 ? versioned : found)
        if (older.size > 0)
          messages.warn(
            `The version of ${counted(older.size, 'node')} cannot be imported, because ${olderLeader}. ${versionRisk}`,
          )
        if (options.isDryRun)
          return messages.say(
            `Dry run: the file is valid, and has ${counted(total, 'node')} for ${root}.`,
          )
        await createAncestors(writer, root, options, messages)
        for (const node of file.nodes()) {
          if (writer.failure !== undefined) break
          const moved = { ...placed(node, outline.root, options), sequence: sequences.of(node) }
          await writer.write(
            older.has(moved.path) ? { ...moved, version: 0 } : moved,
            outline.childCountByPath.get(node.path) !== 0,
          )
          progress.update({
            done: writer.createdCount + writer.existingCount,
            total,
            unit: 'nodes',
          })
        }
        await writer.raiseCounters()
      } catch (error) {
        if (error instanceof DataToolError) throw error
        writer.failure ??= error
      } finally {
        await writer.finish()
        progress.end()
      }
      warnOfCounters(writer, sequences, messages)
      if (writer.failure !== undefined) throw incomplete(writer, options)
      const verb = options.existing === 'overwrite' ? 'overwrote' : 'kept'
      const others =
        writer.existingCount === 0
          ? ''
          : `, and ${verb} ${counted(writer.existingCount, 'existing node')}`
      messages.say(`Created ${counted(writer.createdCount, 'node')} at ${root}${others}.`)
      checkCounters(writer, outline, options)
    })
  } finally {
    file.close()
  }
}

function movedPath(path: string, root: string, to = root): string {
  return path === root ? to : childPath(to, path.slice(root === '/' ? 1 : root.length + 1))
}

function placed(
  node: ExportedNode,
  root: string,
  { to, defaultAcl: acl, writesAcls }: ImportArguments,
): ExportedNode {
  return {
    ...node,
    path: movedPath(node.path, root, to),
    acl: acl ?? (writesAcls ? node.acl : undefined),
  }
}

/** A server closes the connection of a request that is too large, without a reason. */
function checkNode(
  { path, data, acl = openAcl, ttl }: ExportedNode,
  options: ImportArguments,
): void {
  if (isSystemPath(options, path))
    throw new Error(`${path} belongs to the server. Choose another path with --to`)
  const aclBytes = acl.reduce((sum, { id }) => sum + 12 + Buffer.byteLength(id.scheme + id.id), 0)
  const bytes =
    (ttl === undefined ? 24 : 32) +
    Buffer.byteLength(options.chroot + path) +
    (data?.length ?? 0) +
    aclBytes
  if (bytes > options.requestBytesMax)
    throw new Error(
      `${path} needs a request of ${bytes} bytes, and the limit is ${options.requestBytesMax}. If the server allows more, pass --jute-maxbuffer`,
    )
}

/** The root of the whole tree always exists, so there only its children can conflict. */
async function checkAbsent(
  zk: Client,
  { root, childCountByPath }: Outline,
  { to = root }: ImportArguments,
): Promise<void> {
  const paths =
    to === '/'
      ? [...childCountByPath.keys()].filter((path) => path !== root && parentOf(path) === root)
      : [root]
  for (const path of paths.map((each) => movedPath(each, root, to)))
    if (await nodeExists(zk, path))
      throw new DataToolError(
        'IMPORT_NODE_EXISTS',
        `${path} exists already. Nothing was written. Choose another path with --to, or pass --existing skip or --existing overwrite.`,
      )
}

async function createAncestors(
  writer: SubtreeWriter,
  root: string,
  { defaultAcl: acl }: ImportArguments,
  { say }: Messages,
): Promise<void> {
  const path = parentOf(root)
  if (await writer.writeAncestor({ path, acl, sequence: sequenceAfter(root) }))
    say(`Created the missing parent ${path} with ${acl ? 'the given' : 'an open'} ACL.`)
}

function warnOfCounters(
  { lowCounters }: SubtreeWriter,
  { doubtfulPaths }: MissingSequences,
  messages: Messages,
): void {
  for (const low of lowCounters)
    messages.warn(
      `Could not restore the sequence counter of ${low.path}, so new sequential nodes there may fail or sort before old ones. ${low.reason}`,
    )
  if (doubtfulPaths.length > 0)
    messages.warn(
      `Below ${counted(doubtfulPaths.length, 'node')}, names such as ${doubtfulPaths[0]} seem to end in a time or an ID, and did not raise the sequence counter. If they are sequential nodes, add "sequence" with the next number to their parent in the file, and repeat the import with --existing skip.`,
    )
}

/** The counters for a file of version 1 are only guessed from names, so a warning is enough there. */
function checkCounters(
  { lowCounters }: SubtreeWriter,
  { version }: Outline,
  { sequenceStepsMax }: ImportArguments,
): void {
  if (lowCounters.length === 0 || version === 1 || sequenceStepsMax === 0) return
  throw new DataToolError(
    'IMPORT_INCOMPLETE',
    `All nodes were imported, but ${counted(lowCounters.length, 'sequence counter')} stayed too low. The warnings have the remedy. To accept low counters, pass --sequence-steps 0.`,
  )
}

function incomplete(
  { failure, createdCount, unsecuredPaths }: SubtreeWriter,
  { existing }: ImportArguments,
): DataToolError {
  const path =
    failure instanceof ZooKeeperError && failure.path !== undefined ? ` at ${failure.path}` : ''
  const parts = [
    `The import failed${path}, after creating ${counted(createdCount, 'node')}: ${reasonOf(failure)}.`,
    hasCode(failure, 'Unimplemented') && 'TTL nodes need extendedTypesEnabled=true on the server.',
    hasCode(failure, 'BadVersion') && `Versions cannot be imported while ${olderLeader}.`,
    unsecuredPaths.length > 0 &&
      `The final ACL is missing on ${counted(unsecuredPaths.length, 'node')}, such as ${unsecuredPaths[0]}.`,
    // Do not suggest `overwrite` after `skip`, because it would replace the nodes that the user asked to keep.
    existing === 'skip'
      ? 'Fix the cause, and repeat the import with --existing skip, which changes no existing node or ACL.'
      : 'Fix the cause, and repeat the import with --existing overwrite.',
  ]
  return new DataToolError('IMPORT_INCOMPLETE', parts.filter(Boolean).join(' '), failure)
}
