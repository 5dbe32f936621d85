/** Makes a subtree equal to a directory or an export file. It writes values only: existing nodes keep their ACLs and types. */
import type { Acl } from '@quorate/client'
import { hasCode } from '@quorate/client/zookeeper-error'
import { parentOf } from '@quorate/protocol/client/path-relations'
import { isRecipeValue } from '@quorate/recipes/foundation/recipe-nodes'
import { counted, type Reporter } from '../reporting.ts'
import type { CounterLimits } from '../undo/sequence-counters.ts'
import type { ApplySource, SourceNode } from './apply-source.ts'
import { type ConfigVersions, planConfigVersions } from './config-versions.ts'
import type { Client } from './export-format.ts'
import { LiveTree, type SeenNode, shownValueLimits } from './live-tree.ts'
import { type NewAcl, NewAcls } from './new-acls.ts'
import { findPruning, type Pruning, seemsUnrelated } from './pruning.ts'
import { SubtreeError } from './subtree-error.ts'
import { ancestorNodes, SubtreePlan, type WantedNode } from './subtree-plan.ts'
import { SubtreeWriter } from './subtree-writer.ts'
import { writeFailure } from './write-failure.ts'

export interface ApplyOptions extends CounterLimits {
  readonly prunes: boolean
  /** Prunes even if the source seems unrelated or incomplete. */
  readonly isForced: boolean
  /** The ACL of new nodes. */
  readonly defaultAcl?: readonly Acl[] | undefined
}

const noBytes = new Uint8Array(0)

export class SubtreeApply {
  readonly plan: SubtreePlan
  readonly pruning: Pruning
  readonly #source: ApplySource
  readonly #options: ApplyOptions
  readonly #acls: NewAcls
  #versions: ConfigVersions | undefined

  /** Reads the tree. @throws ZooKeeperError */
  static async prepare(
    zk: Client,
    source: ApplySource,
    options: ApplyOptions,
  ): Promise<SubtreeApply> {
    const live = new LiveTree(zk, shownValueLimits)
    await live.readSubtree(source.root, source.isParentByPath.keys())
    const acls = new NewAcls(live)
    if (options.defaultAcl === undefined) await acls.readSiblings(source)
    const pruning = options.prunes
      ? await findPruning(live, source, options)
      : { deleted: [], kept: [] }
    const apply = new SubtreeApply({ source, options, live, acls, pruning })
    apply.#versions = await planConfigVersions(zk, apply.plan, source)
    return apply
  }

  private constructor(parts: {
    readonly source: ApplySource
    readonly options: ApplyOptions
    readonly live: LiveTree
    readonly acls: NewAcls
    readonly pruning: Pruning
  }) {
    const { source, live, pruning } = parts
    this.#source = source
    this.#options = parts.options
    this.#acls = parts.acls
    this.pruning = pruning
    this.plan = new SubtreePlan({
      root: source.root,
      live,
      nodes: () => this.#nodes(),
      overwrites: true,
      deleted: pruning.deleted,
    })
  }

  /** @throws SubtreeError APPLY_REFUSED if a value of the source cannot be compared */
  checkReadable(): void {
    for (const step of this.plan.writes())
      if (step.action === 'update' && step.seen.value === undefined)
        throw refused(
          `Cannot compare ${step.path}: its ACL does not grant the read permission, or no grant covers it`,
          'Log in as a user who may read it.',
        )
  }

  /** Why the plan must not be carried out. */
  refusal(): SubtreeError | undefined {
    const { plan, pruning } = this
    if (!this.#options.isForced && seemsUnrelated(plan.live, this.#source, pruning))
      return new SubtreeError(
        'APPLY_UNRELATED',
        `The source has almost nothing in common with ${plan.root}, and --prune would delete ${counted(pruning.deleted.length, 'node')}, such as ${pruning.deleted.at(-1)}. Nothing was written. Check both paths. If they are right, pass --force.`,
      )
    const emptied = pruning.deleted.map(parentOf).find((path) => this.#source.barePaths.has(path))
    if (!this.#options.isForced && emptied !== undefined)
      return new SubtreeError(
        'DIRECTORY_EMPTY',
        `The directory for ${emptied} is empty, as that of a submodule is until it is checked out, and --prune would delete the nodes below it. Nothing was written. If that is right, put a .gitkeep file in the directory, or pass --force.`,
      )
    const [obstacle] = plan.ephemeralObstacles()
    if (obstacle !== undefined)
      return refused(
        `Cannot write ${obstacle.path}: ${obstacle.note}`,
        'Remove it from the source.',
      )
    const open = plan.writes().find((step) => step.action === 'create' && !step.node.acl)
    if (open === undefined) return undefined
    return refused(
      `Cannot choose the ACL of the new node ${open.path}: ${this.#acls.of(open.path).doubt}`,
      'Name it with --acl, such as auth::cdrwa for your login, or world:anyone:cdrwa for all.',
    )
  }

  /** @returns whether it was one transaction @throws SubtreeError */
  async run(zk: Client, isAuthenticated: boolean, reporter: Reporter): Promise<boolean> {
    const refusal = this.refusal()
    if (refusal !== undefined) throw refusal
    for (const path of this.#versions!.gapPaths)
      reporter.warn(
        `The new version of ${path} gets no entry in its history, because of their ACLs. The application's next write repairs them.`,
      )
    const progress = reporter.startProgress('Applying')
    const writer = new SubtreeWriter(zk, {
      ...this.#options,
      isAuthenticated,
      onConflict: 'fail',
      splitting(reason) {
        progress.clear()
        reporter.warn(splitWarning(reason))
      },
    })
    const total = this.#source.isParentByPath.size + this.pruning.deleted.length
    await writer.run(this.plan.steps(), progress, total)
    for (const { path } of writer.lowCounters)
      reporter.warn(
        `Could not raise the sequence counter of ${path}. "quorate import" explains why.`,
      )
    if (writer.failure === undefined) return writer.isAtomic
    const lacksAcl = hasCode(writer.failure, 'InvalidACL') && !this.#options.defaultAcl
    throw writeFailure(writer, {
      code: 'APPLY_FAILED',
      subject: 'The apply',
      remedy: lacksAcl
        ? "The server does not accept the ACL that was copied from the node's parent or source. Name one with --acl."
        : 'Fix the cause, and repeat the command.',
      conflictRemedy: 'Review the differences with --dry-run, and repeat the command.',
    })
  }

  *#nodes(): Generator<WantedNode> {
    const { plan } = this
    for (const node of ancestorNodes(plan, undefined))
      yield plan.live.get(node.path) ? node : { ...this.#newNode(node, true), isAncestor: true }
    for (const node of this.#source.nodes()) {
      const { path, type } = node
      const seen = plan.live.get(path)
      if (seen === undefined) yield this.#newNode(node, this.#source.isParentByPath.get(path)!)
      else {
        const data = this.#valueOf(node, seen)
        const alongside = this.#versions?.opsByPath.get(path)
        yield { path, data, acl: undefined, type, needsCreate: false, alongside }
      }
    }
  }

  #newNode(node: SourceNode, isParent: boolean): WantedNode {
    // An export tells null from an empty value by leaving out the value's file.
    const { path, data = null, type, ttl, sequence } = node
    const named = this.#options.defaultAcl ?? node.acl
    const choice: NewAcl = named ? { acl: named, isParents: false } : this.#acls.of(path)
    if (isParent) this.#acls.add(path, choice)
    // The parent's ACL has let this user create the node, and so also lets it create the node's children.
    const needsCreate = isParent && !choice.isParents
    return { path, data, acl: choice.acl, type, ttl, sequence, needsCreate }
  }

  #valueOf({ data }: SourceNode, { value, stat, type }: SeenNode): WantedNode['data'] {
    if (this.#source.knowsNull || data?.length) return data
    if (value && isRecipeValue(value)) return undefined
    // A container's value belongs to a recipe too.
    if (data === undefined && (!this.#options.prunes || type === 'container')) return undefined
    return value === null || stat?.dataLength === 0 ? undefined : noBytes
  }
}

export function splitWarning(reason: string): string {
  return `This is not one transaction, because ${reason}. Readers can see a part of it. If it is interrupted, repeat the command.`
}

function refused(problem: string, remedy: string): SubtreeError {
  return new SubtreeError('APPLY_REFUSED', `${problem}. Nothing was written. ${remedy}`)
}
