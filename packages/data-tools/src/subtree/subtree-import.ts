/** Creates the nodes of an export. The whole file is validated, and compared with the tree, before anything is written. */
import { type Acl, Perms } from '@quorate/client'
import { parentOf } from '@quorate/protocol/client/path-relations'
import { counted, type Reporter } from '../reporting.ts'
import { UserRights } from '../undo/interim-acl.ts'
import { apacheLeader, versionRisk, withApacheLeader } from '../undo/node-versions.ts'
import type { CounterLimits } from '../undo/sequence-counters.ts'
import type { ExportContent, Outline } from './export-content.ts'
import type { Client, ExportedNode } from './export-format.ts'
import type { Existing, ImportAdvice } from './import-advice.ts'
import { LiveTree } from './live-tree.ts'
import { MissingSequences, sequenceAfter } from './missing-sequences.ts'
import { checkPlacement, movedPath } from './node-placement.ts'
import { SubtreeError } from './subtree-error.ts'
import { ancestorNodes, type Obstacle, SubtreePlan, type WantedNode } from './subtree-plan.ts'
import { SubtreeWriter } from './subtree-writer.ts'
import { writeFailure } from './write-failure.ts'

export interface ImportOptions extends CounterLimits {
  /** If undefined, the exported path is used. */
  readonly to: string | undefined
  readonly existing: Existing
  readonly writesAcls: boolean
  /** Replaces the ACLs in the file. */
  readonly defaultAcl?: readonly Acl[] | undefined
  readonly advice: ImportAdvice
}

export interface ImportRun {
  readonly isAuthenticated: boolean
  /** Whether the user has approved this plan. Otherwise `existing` also decides about the nodes that change meanwhile. */
  readonly isApproved: boolean
}

export class SubtreeImport {
  /** Where the subtree goes. */
  readonly root: string
  readonly #content: ExportContent
  readonly #options: ImportOptions
  readonly #reporter: Reporter
  readonly #outline: Outline
  readonly #sequences: MissingSequences
  /** The new paths of the nodes whose version is not 0. */
  readonly #versioned: string[] = []

  /** @throws SubtreeError IMPORT_FILE_INVALID */
  constructor(content: ExportContent, options: ImportOptions, reporter: Reporter) {
    this.#content = content
    this.#options = options
    this.#reporter = reporter
    this.#outline = content.validate(({ path, data, acl, ttl, version }, root) => {
      const moved = { path: movedPath(path, root, options.to), data, acl: this.#aclOf(acl), ttl }
      checkPlacement(moved, options, options.advice)
      if (version !== 0) this.#versioned.push(moved.path)
    }, reporter.startProgress('Validating'))
    this.#sequences = new MissingSequences(this.#outline)
    this.root = options.to ?? this.#outline.root
  }

  get nodeCount(): number {
    return this.#outline.childCountByPath.size
  }

  /** @throws SubtreeError IMPORT_NODE_EXISTS; ZooKeeperError */
  async plan(zk: Client): Promise<SubtreePlan> {
    const { root } = this
    const { existing, defaultAcl } = this.#options
    const live = new LiveTree(zk)
    // The root of the whole tree always exists, so there only its children can conflict.
    const isTop = (path: string): boolean => (root === '/' ? parentOf(path) === '/' : path === root)
    await live.readSubtree(root, existing === 'fail' ? this.#paths().filter(isTop) : this.#paths())
    if (existing === 'fail') this.#checkAbsent(live)
    const unversioned = await this.#pathsWithoutVersion(zk, live)
    const ancestors = ancestorNodes({ root, live }, defaultAcl).map((node) =>
      node.path === parentOf(root) ? { ...node, sequence: sequenceAfter(root) } : node,
    )
    return new SubtreePlan({
      root,
      live,
      nodes: () => this.#nodes(ancestors, unversioned),
      overwrites: existing === 'overwrite',
      deleted: [],
    })
  }

  /** @throws SubtreeError */
  async run(zk: Client, plan: SubtreePlan, run: ImportRun): Promise<SubtreeWriter> {
    const { existing, defaultAcl, advice } = this.#options
    const { say, startProgress } = this.#reporter
    checkObstacles(plan.ephemeralObstacles())
    const progress = startProgress('Importing')
    const writer = new SubtreeWriter(zk, {
      ...this.#options,
      isAuthenticated: run.isAuthenticated,
      onConflict: run.isApproved ? 'fail' : existing,
      splitting(reason) {
        progress.clear()
        say(`The import is not one transaction, because ${reason}.`)
      },
    })
    await writer.run(plan.steps(), progress, this.nodeCount)
    const { createdAncestor, countByAction } = writer
    if (createdAncestor !== undefined)
      say(
        `Created the missing parent ${createdAncestor} with ${defaultAcl ? 'the given' : 'an open'} ACL.`,
      )
    this.#warnOfCounters(writer)
    if (writer.failure !== undefined)
      throw writeFailure(writer, {
        code: 'IMPORT_INCOMPLETE',
        subject: 'The import',
        remedy: advice.failed,
        conflictRemedy: advice.changed,
      })
    const existingCount = countByAction.update + countByAction.keep
    const verb = existing === 'overwrite' ? 'overwrote' : 'kept'
    const others =
      existingCount === 0 ? '' : `, and ${verb} ${counted(existingCount, 'existing node')}`
    say(`Created ${counted(countByAction.create, 'node')} at ${this.root}${others}.`)
    this.#checkCounters(writer)
    return writer
  }

  #paths(): IteratorObject<string> {
    const { root, childCountByPath } = this.#outline
    return childCountByPath.keys().map((path) => movedPath(path, root, this.root))
  }

  *#nodes(
    ancestors: readonly WantedNode[],
    unversioned: ReadonlySet<string>,
  ): Generator<WantedNode> {
    const { root, childCountByPath } = this.#outline
    yield* ancestors
    for (const node of this.#content.nodes()) {
      const path = movedPath(node.path, root, this.root)
      yield {
        path,
        data: node.data,
        acl: this.#aclOf(node.acl),
        type: node.type,
        ttl: node.ttl,
        version: unversioned.has(path) ? 0 : node.version,
        sequence: this.#sequences.of(node),
        needsCreate: childCountByPath.get(node.path) !== 0,
      }
    }
  }

  #aclOf(acl: ExportedNode['acl']): ExportedNode['acl'] {
    return this.#options.defaultAcl ?? (this.#options.writesAcls ? acl : undefined)
  }

  #checkAbsent(live: LiveTree): void {
    const paths = this.root === '/' ? this.#paths().drop(1) : [this.root].values()
    const found = paths.find((path) => live.get(path) !== undefined)
    if (found !== undefined)
      throw new SubtreeError(
        'IMPORT_NODE_EXISTS',
        `${found} exists already. Nothing was written. ${this.#options.advice.exists}`,
      )
  }

  /** The nodes whose version is not to be set, or cannot be. */
  async #pathsWithoutVersion(zk: Client, live: LiveTree): Promise<ReadonlySet<string>> {
    const { existing } = this.#options
    const exists = (path: string): boolean => live.get(path) !== undefined
    const written = this.#versioned.filter((path) => existing === 'overwrite' || !exists(path))
    // A new subtree begins in one group, so one probe covers all of its units.
    const isNew = existing === 'fail' || !exists(this.root)
    const found = await withApacheLeader(zk, isNew ? written.slice(0, 1) : written, this.#options)
    const unversioned = new Set(isNew && found.length > 0 ? written : found)
    if (unversioned.size > 0)
      this.#reporter.warn(
        `The version of ${counted(unversioned.size, 'node')} cannot be imported, because ${apacheLeader}. ${versionRisk}`,
      )
    const present = this.#versioned.filter((path) => exists(path) && !unversioned.has(path))
    const raises = existing === 'overwrite' && present.length > 0
    const rights = raises ? new UserRights(await zk.whoAmI()) : undefined
    for (const path of present)
      if (!rights?.has(live.get(path)!.acl ?? [], Perms.write | Perms.admin)) unversioned.add(path)
    return unversioned
  }

  #warnOfCounters({ lowCounters }: SubtreeWriter): void {
    const { warn } = this.#reporter
    const { advice } = this.#options
    const doubtfulPaths = [...this.#sequences.doubtfulPaths]
    for (const low of lowCounters)
      warn(
        `Could not restore the sequence counter of ${low.path}, so new sequential nodes there may fail or sort before old ones. ${advice.lowCounter ?? low.reason}`,
      )
    if (doubtfulPaths.length > 0)
      warn(
        `Below ${counted(doubtfulPaths.length, 'node')}, names such as ${doubtfulPaths[0]} seem to end in a time or an ID, and did not raise the sequence counter. If they are sequential nodes, add "sequence" with the next number to their parent in the file, and ${advice.repeatForCounters}`,
      )
  }

  /** The counters for a file of version 1 are only guessed from names, so a warning is enough there. */
  #checkCounters({ lowCounters }: SubtreeWriter): void {
    const { sequenceStepsMax, advice } = this.#options
    if (lowCounters.length === 0 || this.#outline.version === 1 || sequenceStepsMax === 0) return
    throw new SubtreeError(
      'IMPORT_INCOMPLETE',
      `All nodes were imported, but ${counted(lowCounters.length, 'sequence counter')} stayed too low. ${advice.lowCounters}`,
    )
  }
}

/** @throws SubtreeError IMPORT_REFUSED */
export function checkObstacles([first]: readonly Obstacle[], cause?: unknown): void {
  if (first !== undefined)
    throw new SubtreeError(
      'IMPORT_REFUSED',
      `Cannot import at ${first.path}: ${first.note}. Nothing was written.`,
      cause,
    )
}
