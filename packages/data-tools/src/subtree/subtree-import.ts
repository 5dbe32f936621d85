/** Creates the nodes of an export. The whole file is validated before anything is written. */
import { type Acl, openAcl, ZooKeeperError } from '@quorate/client'
import { childPath } from '@quorate/client/nodes/subtree'
import { hasCode } from '@quorate/client/zookeeper-error'
import { parentOf } from '@quorate/protocol/client/path-relations'
import { counted, type Messages, reasonOf, type Reporter } from '../reporting.ts'
import { nodeExists } from '../undo/node-states.ts'
import { apacheLeader, versionRisk, withApacheLeader } from '../undo/node-versions.ts'
import type { CounterLimits } from '../undo/sequence-counters.ts'
import type { ExportContent, Outline } from './export-content.ts'
import { type Client, type ExportedNode, isSystemPath } from './export-format.ts'
import { MissingSequences, sequenceAfter } from './missing-sequences.ts'
import { SubtreeError } from './subtree-error.ts'
import { type Existing, SubtreeWriter } from './subtree-writer.ts'

export interface ImportOptions extends CounterLimits {
  /** If undefined, the exported path is used. */
  readonly to: string | undefined
  readonly existing: Existing
  readonly writesAcls: boolean
  /** Replaces the ACLs in the file. */
  readonly defaultAcl?: readonly Acl[] | undefined
  readonly isDryRun: boolean
  /** Ends the message of a failed import. The default names the flags of the command. */
  readonly remedy?: string
}

export class SubtreeImport {
  /** Where the subtree goes. */
  readonly root: string
  readonly #content: ExportContent
  readonly #options: ImportOptions
  readonly #reporter: Reporter
  readonly #outline: Outline
  /** The new paths of the nodes whose version is not 0. */
  readonly #versioned: string[] = []

  /** @throws SubtreeError IMPORT_FILE_INVALID */
  constructor(content: ExportContent, options: ImportOptions, reporter: Reporter) {
    this.#content = content
    this.#options = options
    this.#reporter = reporter
    this.#outline = content.validate((node, root) => {
      const moved = placed(node, root, options)
      checkNode(moved, options)
      if (node.version !== 0) this.#versioned.push(moved.path)
    }, reporter.startProgress('Validating'))
    this.root = options.to ?? this.#outline.root
  }

  get nodeCount(): number {
    return this.#outline.childCountByPath.size
  }

  /** With their new paths and ACLs. Each follows its parent. */
  *nodes(): Generator<ExportedNode> {
    for (const node of this.#content.nodes()) yield placed(node, this.#outline.root, this.#options)
  }

  /** @throws SubtreeError */
  async run(zk: Client, isAuthenticated: boolean): Promise<void> {
    const { root } = this
    const options = this.#options
    const outline = this.#outline
    const reporter = this.#reporter
    const writer = new SubtreeWriter(zk, options, isAuthenticated)
    const sequences = new MissingSequences(outline)
    const total = outline.childCountByPath.size
    const progress = reporter.startProgress('Importing')
    try {
      if (options.existing === 'fail') await checkAbsent(zk, outline, options)
      const unversioned = await this.#pathsWithoutVersion(zk)
      if (options.isDryRun)
        return reporter.say(
          `Dry run: the file is valid, and has ${counted(total, 'node')} for ${root}.`,
        )
      await createAncestors(writer, root, options, reporter)
      for (const node of this.#content.nodes()) {
        if (writer.failure !== undefined) break
        const moved = placed(node, outline.root, options, sequences.of(node))
        await writer.write(
          unversioned.has(moved.path) ? { ...moved, version: 0 } : moved,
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
      if (error instanceof SubtreeError) throw error
      writer.failure ??= error
    } finally {
      await writer.finish()
      progress.end()
    }
    warnOfCounters(writer, sequences, reporter)
    if (writer.failure !== undefined) throw incomplete(writer, options)
    const verb = options.existing === 'overwrite' ? 'overwrote' : 'kept'
    const others =
      writer.existingCount === 0
        ? ''
        : `, and ${verb} ${counted(writer.existingCount, 'existing node')}`
    reporter.say(`Created ${counted(writer.createdCount, 'node')} at ${root}${others}.`)
    checkCounters(writer, outline, options)
  }

  /** The nodes whose version the leader cannot set. */
  async #pathsWithoutVersion(zk: Client): Promise<ReadonlySet<string>> {
    const versioned = this.#versioned
    // A new subtree begins in one group, so one probe covers all of its units.
    const isNew = this.#options.existing === 'fail'
    const probed = isNew ? versioned.slice(0, 1) : versioned
    const found = await withApacheLeader(zk, probed, this.#options)
    const unversioned = new Set(isNew && found.length > 0 ? versioned : found)
    if (unversioned.size > 0)
      this.#reporter.warn(
        `The version of ${counted(unversioned.size, 'node')} cannot be imported, because ${apacheLeader}. ${versionRisk}`,
      )
    return unversioned
  }
}

function movedPath(path: string, root: string, to = root): string {
  if (to === root) return path
  return path === root ? to : childPath(to, path.slice(root === '/' ? 1 : root.length + 1))
}

function placed(
  node: ExportedNode,
  root: string,
  { to, defaultAcl, writesAcls }: ImportOptions,
  sequence = node.sequence,
): ExportedNode {
  const { data, type, ttl, version } = node
  const acl = defaultAcl ?? (writesAcls ? node.acl : undefined)
  return { path: movedPath(node.path, root, to), data, type, ttl, version, sequence, acl }
}

/** A server closes the connection of a request that is too large, without a reason. */
function checkNode({ path, data, acl = openAcl, ttl }: ExportedNode, options: ImportOptions): void {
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
  { to = root }: ImportOptions,
): Promise<void> {
  const paths =
    to === '/'
      ? [...childCountByPath.keys()].filter((path) => path !== root && parentOf(path) === root)
      : [root]
  for (const path of paths.map((each) => movedPath(each, root, to)))
    if (await nodeExists(zk, path))
      throw new SubtreeError(
        'IMPORT_NODE_EXISTS',
        `${path} exists already. Nothing was written. Choose another path with --to, or pass --existing skip or --existing overwrite.`,
      )
}

async function createAncestors(
  writer: SubtreeWriter,
  root: string,
  { defaultAcl: acl }: ImportOptions,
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
  { sequenceStepsMax }: ImportOptions,
): void {
  if (lowCounters.length === 0 || version === 1 || sequenceStepsMax === 0) return
  throw new SubtreeError(
    'IMPORT_INCOMPLETE',
    `All nodes were imported, but ${counted(lowCounters.length, 'sequence counter')} stayed too low. The warnings have the remedy. To accept low counters, pass --sequence-steps 0.`,
  )
}

function incomplete(
  { failure, createdCount, unsecuredPaths }: SubtreeWriter,
  { existing, remedy = commandRemedy(existing) }: ImportOptions,
): SubtreeError {
  const path =
    failure instanceof ZooKeeperError && failure.path !== undefined ? ` at ${failure.path}` : ''
  const parts = [
    `The import failed${path}, after creating ${counted(createdCount, 'node')}: ${reasonOf(failure)}.`,
    hasCode(failure, 'Unimplemented') && 'TTL nodes need extendedTypesEnabled=true on the server.',
    hasCode(failure, 'BadVersion') && `Versions cannot be imported while ${apacheLeader}.`,
    unsecuredPaths.length > 0 &&
      `The final ACL is missing on ${counted(unsecuredPaths.length, 'node')}, such as ${unsecuredPaths[0]}.`,
    remedy,
  ]
  return new SubtreeError('IMPORT_INCOMPLETE', parts.filter(Boolean).join(' '), failure)
}

/** Does not suggest `overwrite` after `skip`, because it would replace the nodes that the user asked to keep. */
function commandRemedy(existing: Existing): string {
  return existing === 'skip'
    ? 'Fix the cause, and repeat the import with --existing skip, which changes no existing node or ACL.'
    : 'Fix the cause, and repeat the import with --existing overwrite.'
}
