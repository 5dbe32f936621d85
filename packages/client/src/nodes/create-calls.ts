/**
 * The create calls of one view: plain creates, creates with missing parents, and protected creates, which find their node if the reply is
 * lost.
 *
 * 1. The value is captured when the call is made, however many requests follow.
 * 2. A protected node that is found does not count as created if it is an ephemeral of another session. A lost session's node is about to
 *    be deleted (CURATOR-498).
 * 3. A `sync` precedes the search. After it, a create that was in flight on another server has been applied or never will be.
 */
import type { Acl } from '@quorate/protocol/client/acl'
import type { Stat } from '@quorate/protocol/client/stat'
import { observed, type Operation, withResult } from '../calls/call.ts'
import { CallBudget } from '../calls/call-budget.ts'
import type { Caller } from '../calls/caller.ts'
import type { ClientCodec, CodecOption, PathCodecs } from '../codecs/codecs-by-path.ts'
import type { Random } from '../world.ts'
import { createFlags, requireFixedName, requireKeepable } from './create-options.ts'
import * as operations from '../calls/operations.ts'
import type { CreateArguments, NodePath } from '../calls/operations.ts'
import type { CreateOptions } from '../options.ts'
import { childPath } from './subtree.ts'
import { inDoubt, unless, ZooKeeperError } from '../zookeeper-error.ts'

/** The path and Stat of a new node. */
export interface CreatedNode {
  readonly path: string
  readonly stat: Stat
}

type Created = string | CreatedNode

type Options = CreateOptions & CodecOption<ClientCodec>

/** A variant of create: its request and its result. */
interface Kind<T> {
  operation(node: NodePath, wanted: CreateArguments): Operation<T>
  /** Builds the result for a node that an earlier attempt created, and that may have been deleted since. */
  ofFound(path: string, stat: Stat | null): T
}

interface FoundNode {
  readonly path: string
  /** Null if it was deleted meanwhile. */
  readonly stat: Stat | null
}

/** The maximum attempts of a create. It is repeated if a parent, such as a container, is deleted or the connection is lost. */
const roundsMax = 10

export class CreateCalls {
  readonly #caller: Caller
  readonly #codecs: PathCodecs

  constructor(caller: Caller, codecs: PathCodecs) {
    this.#caller = caller
    this.#codecs = codecs
  }

  create(path: string, value: unknown, options: Options): Promise<string> {
    return this.#run(path, value, options, {
      operation: (node, wanted) =>
        withResult(operations.create(node, wanted), (created) =>
          this.#caller.chroot.toClient(created),
        ),
      ofFound: (found) => found,
    })
  }

  createWithStat(path: string, value: unknown, options: Options): Promise<CreatedNode> {
    return this.#run(path, value, options, {
      operation: (node, wanted) =>
        withResult(operations.createWithStat(node, wanted), (created) => ({
          path: this.#caller.chroot.toClient(created.path),
          stat: created.stat,
        })),
      ofFound(found, stat) {
        if (stat === null) throw new ZooKeeperError('NoNode', { op: 'create', path: found })
        return { path: found, stat }
      },
    })
  }

  async createIfAbsent(path: string, value: unknown, options: Options): Promise<boolean> {
    requireFixedName(path, options)
    return (await unless(this.create(path, value, options), 'NodeExists')) !== undefined
  }

  #run<T extends Created>(
    path: string,
    value: unknown,
    options: Options,
    variant: Kind<T>,
  ): Promise<T> {
    const isPlain = options.ephemeral && !options.keep && this.#caller.isApplications
    const kind = isPlain ? this.#tracked(variant) : variant
    const created =
      options.createParents || options.protected
        ? this.#caller.inSteps((caller) =>
            new CreateCalls(caller, this.#codecs).#inSteps(path, value, options, kind),
          )
        : this.#caller.call(options, () => kind.operation(...this.#arguments(path, value, options)))
    return options.keep ? this.#keeping(created, path, value, options) : created
  }

  /** Records the new node as a plain ephemeral node. */
  #tracked<T extends Created>(kind: Kind<T>): Kind<T> {
    const { chroot, shared } = this.#caller
    const track = (created: Created): void =>
      shared.plain.created(chroot.toServer(typeof created === 'string' ? created : created.path))
    return {
      operation: (node, wanted) => observed(kind.operation(node, wanted), track),
      ofFound(path, stat) {
        if (stat !== null) track(path)
        return kind.ofFound(path, stat)
      },
    }
  }

  async #inSteps<T>(path: string, value: unknown, options: Options, kind: Kind<T>): Promise<T> {
    const { chroot, shared } = this.#caller
    const { clock, random } = shared.world
    const [node, { data, ...flags }] = this.#arguments(path, value, options)
    const wanted = { ...flags, data: operations.copyOf(data) }
    const budget = new CallBudget(clock, this.#caller.limited(options))
    let guard = options.protected ? protectedPath(path, random) : undefined
    let parentsFailure: unknown
    for (let round = 1; ; round++) {
      try {
        const at = guard === undefined ? node : chroot.resolve(guard.path, options.sequential)
        return await this.#caller.call(budget.limits, () => kind.operation(at, wanted))
      } catch (error) {
        if (!(error instanceof ZooKeeperError) || round === roundsMax) throw error
        if (error.code === 'NoNode' && options.createParents) {
          if (parentsFailure !== undefined) throw parentsFailure
          parentsFailure = await this.#createParents(node, wanted.acl, budget)
        } else if (guard !== undefined && wasLost(error)) {
          const found = await this.#find(guard, budget)
          if (found !== undefined && this.#isOwn(found, options))
            return kind.ofFound(found.path, found.stat)
          if (found !== undefined) guard = protectedPath(path, random)
        } else throw error
      }
    }
  }

  /** Creates all ancestors in one batch. @returns the first error other than NodeExists or ConnectionLoss, if any */
  async #createParents(node: NodePath, acl: readonly Acl[], budget: CallBudget): Promise<unknown> {
    const created = await Promise.allSettled(
      parentsOf(node.server).map((server) =>
        this.#caller.call(budget.limits, () => {
          const parent = { server, client: this.#caller.chroot.toClient(server) }
          const { mode, ttl } = createFlags(parent.client, {})
          return operations.create(parent, { mode, ttl, acl, data: new Uint8Array(0) })
        }),
      ),
    )
    return created
      .filter((outcome) => outcome.status === 'rejected')
      .map(({ reason }) => reason as ZooKeeperError)
      .find(({ code }) => code !== 'NodeExists' && code !== 'ConnectionLoss')
  }

  async #find(guard: Guard, budget: CallBudget): Promise<FoundNode | undefined> {
    const { chroot } = this.#caller
    const parentPath = guard.path.slice(0, Math.max(1, guard.path.lastIndexOf('/')))
    const parent = chroot.resolve(parentPath)
    try {
      const [, names] = await Promise.all([
        this.#caller.call(budget.limits, () => operations.sync(parent)),
        this.#caller.call(budget.limits, () => operations.getChildren(parent, false)),
      ])
      const name = names.find((child) => child.startsWith(guard.prefix))
      if (name === undefined) return undefined
      const path = childPath(parentPath, name)
      const node = chroot.resolve(path)
      const stat = await this.#caller.call(budget.limits, () => operations.exists(node, false))
      return { path, stat }
    } catch (error) {
      throw inDoubt(error, { op: 'create', path: guard.path })
    }
  }

  #isOwn({ stat }: FoundNode, { ephemeral = false }: Options): boolean {
    if (!ephemeral || stat === null) return true
    return stat.ephemeralOwner === this.#caller.shared.session.identity?.id
  }

  #keeping<T>(created: Promise<T>, path: string, value: unknown, options: Options): Promise<T> {
    try {
      return this.#caller.shared.kept.keeping(created, ...this.#arguments(path, value, options))
    } catch {
      // The arguments are invalid, and `created` has already been rejected with the same error.
      return created
    }
  }

  #arguments(path: string, value: unknown, options: Options): [NodePath, CreateArguments] {
    const node = this.#caller.chroot.resolve(path, options.sequential)
    if (options.keep) requireKeepable(path, options)
    const data =
      value === undefined ? new Uint8Array(0) : this.#codecs.encode(path, value, options.codec)
    return [node, { ...createFlags(path, options, this.#caller.defaultAcl), data }]
  }
}

type Guard = ReturnType<typeof protectedPath>

function wasLost({ code, applied }: ZooKeeperError): boolean {
  return code === 'ConnectionLoss' && applied === 'unknown'
}

/** The ancestors of the path from the top down, without the root. */
function parentsOf(path: string): readonly string[] {
  const parents: string[] = []
  for (let end = path.indexOf('/', 1); end > 0; end = path.indexOf('/', end + 1))
    parents.push(path.slice(0, end))
  return parents
}

/** Prefixes the last component with `_c_<uuid>-`, as Curator does, so that the creator can find the node if the reply is lost. */
function protectedPath(path: string, random: Random): { path: string; prefix: string } {
  const nameAt = path.lastIndexOf('/') + 1
  const identity = `_c_${randomUuid(random)}-`
  return { path: path.slice(0, nameAt) + identity + path.slice(nameAt), prefix: identity }
}

/** A version 4 UUID, with 122 random bits. */
export function randomUuid(random: Random): string {
  return 'xxxxxxxx-xxxx-4xxx-yxxx-xxxxxxxxxxxx'.replaceAll(/[xy]/g, (place) => {
    const digit = Math.floor(random.next() * 16)
    return (place === 'x' ? digit : (digit & 3) | 8).toString(16)
  })
}
