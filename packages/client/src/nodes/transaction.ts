/** Builds an atomic transaction and interprets its reply. */
import type { Acl } from '@quorate/protocol/client/acl'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import type { MultiOp, MultiResult } from '@quorate/protocol/client/multi-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { Stat } from '@quorate/protocol/client/stat'
import * as optionsOf from '../arguments/call-options.ts'
import type { OptionTable } from '../arguments/option-check.ts'
import type { CallOptions } from '../calls/call.ts'
import type { Chroot } from './chroot.ts'
import type { ClientCodec, CodecOption, PathCodecs, ValueAt } from '../codecs/codecs-by-path.ts'
import { createFlags, type CreateOptions, requireFixedName } from './create-options.ts'
import { missingNode } from './missing-node.ts'
import { checkedVersion, createBody, versionOf } from '../calls/operations.ts'
import type { VersionOptions } from '../options.ts'
import type { World } from '../world.ts'
import { errorCodeOf, ZooKeeperError } from '../zookeeper-error.ts'

/** An operation as the caller added it. */
export interface TransactionStep {
  /** The path as the caller wrote it. */
  readonly path: string
  readonly op: MultiOp
  /** The method that added the step, if it is not a ZooKeeper operation. `op` is then the create, delete or check that it builds on. */
  readonly conditional?: 'createIfAbsent' | 'deleteIfExists' | 'checkAbsent'
}

/** What a transaction needs from its client. */
export interface TransactionHost {
  readonly chroot: Chroot
  readonly codecs: PathCodecs
  readonly defaultAcl: readonly Acl[]
  /** Receives the warnings of unknown options. */
  readonly world: Pick<World, 'warn'>
  multi(ops: readonly MultiOp[], options: CallOptions): Promise<readonly MultiResult[]>
  /** Commits steps of which some are conditional. @returns one result for each step */
  commitConditional(
    steps: readonly TransactionStep[],
    options: CallOptions,
  ): Promise<readonly MultiResult[]>
}

/**
 * Collects operations that {@link commit} applies together or not at all. `Results` is the tuple of their results in order: a path for
 * `create`, a Stat for `set`, and undefined for the others.
 *
 * The methods that add an operation throw `BadArguments` or `InvalidValue` synchronously.
 */
export class Transaction<C extends ClientCodec, Results extends readonly unknown[] = []> {
  readonly #host: TransactionHost
  readonly #steps: TransactionStep[] = []

  constructor(host: TransactionHost) {
    this.#host = host
  }

  /** Adds the creation of a node. Its result is the path of the new node. */
  create<P extends string, K extends ClientCodec = C>(
    path: P,
    value?: ValueAt<K, P>,
    options: CreateOptions & CodecOption<K> = {},
  ): Transaction<C, [...Results, string]> {
    this.#check(optionsOf.create, options, 'create')
    return this.#add(this.#creation(path, value, options))
  }

  /**
   * Adds the creation of a node, unless it exists. An existing node keeps its value, ACL and type.
   *
   * Without `quorate.keeperApi` on the server, or with `ttl`, the client sends the transaction again for each such node that exists. It is
   * still atomic, but later calls can overtake it, and it needs the permission to read that node. It fails with `NodeExists` if other
   * clients delete and recreate the nodes ten times meanwhile.
   */
  createIfAbsent<P extends string, K extends ClientCodec = C>(
    path: P,
    value?: ValueAt<K, P>,
    options: Omit<CreateOptions, 'sequential'> & CodecOption<K> = {},
  ): Transaction<C, [...Results, undefined]> {
    this.#check(optionsOf.create, options, 'createIfAbsent')
    requireFixedName(path, options)
    return this.#add({ ...this.#creation(path, value, options), conditional: 'createIfAbsent' })
  }

  /** Adds a write of a node's value. Its result is the new Stat. */
  set<P extends string, K extends ClientCodec = C>(
    path: P,
    value: ValueAt<K, P>,
    options: VersionOptions & CodecOption<K> = {},
  ): Transaction<C, [...Results, Stat]> {
    this.#check(optionsOf.set, optionsOf.versionOptions(options), 'set')
    const node = this.#host.chroot.resolve(path)
    const data = this.#host.codecs.encode(path, value, options.codec)
    const depending = { path: node.server, version: checkedVersion(node, versionOf(options)) }
    return this.#add({ path, op: { type: OpCode.setData, data, ...depending } })
  }

  /** Adds the deletion of a node. */
  delete(path: string, options: VersionOptions = {}): Transaction<C, [...Results, undefined]> {
    this.#check(optionsOf.versioned, optionsOf.versionOptions(options), 'delete')
    return this.#add(this.#versioned(OpCode.delete, path, versionOf(options)))
  }

  /**
   * Like {@link delete}, but a missing node does not fail the transaction. Without `quorate.keeperApi` on the server, {@link commit} fails
   * with `Unimplemented`.
   */
  deleteIfExists(
    path: string,
    options: VersionOptions = {},
  ): Transaction<C, [...Results, undefined]> {
    this.#check(optionsOf.versioned, optionsOf.versionOptions(options), 'deleteIfExists')
    const step = this.#versioned(OpCode.delete, path, versionOf(options))
    return this.#add({ ...step, conditional: 'deleteIfExists' })
  }

  /** Makes the transaction fail unless the node has this version. The node is not changed. */
  check(path: string, version: number): Transaction<C, [...Results, undefined]> {
    return this.#add(this.#versioned(OpCode.check, path, version))
  }

  /**
   * Makes the transaction fail with `NodeExists` if the node exists. Without `quorate.keeperApi` on the server, {@link commit} fails with
   * `Unimplemented`.
   */
  checkAbsent(path: string): Transaction<C, [...Results, undefined]> {
    return this.#add({ ...this.#versioned(OpCode.check, path, -1), conditional: 'checkAbsent' })
  }

  /**
   * Sends the operations and applies them atomically.
   * @returns the result of each operation, in order
   * @throws ZooKeeperError with the code and the `index` of the operation that failed
   */
  async commit(options: CallOptions = {}): Promise<Results> {
    this.#check(optionsOf.call, options, 'commit')
    const steps = this.#steps
    const ops = steps.map(({ op }) => op)
    const results = await (steps.every(({ conditional }) => conditional === undefined)
      ? this.#host.multi(ops, options)
      : this.#host.commitConditional(steps, options))
    const failure = multiFailure(results, steps)
    if (failure !== undefined) throw failure
    return results.map((result, at) =>
      steps[at]?.conditional === undefined ? this.#resultOf(result) : undefined,
    ) as unknown as Results
  }

  #check<O>(table: OptionTable<O>, options: NoInfer<O>, method: string): void {
    table.check(options, `a transaction's ${method}`, this.#host.world)
  }

  #creation(
    path: string,
    value: unknown,
    options: CreateOptions & CodecOption<ClientCodec>,
  ): TransactionStep {
    const node = this.#host.chroot.resolve(path, options.sequential)
    const data =
      value === undefined ? new Uint8Array(0) : this.#host.codecs.encode(path, value, options.codec)
    const flags = createFlags(path, options, this.#host.defaultAcl)
    return { path, op: createBody(node, { ...flags, data }) }
  }

  #versioned(
    type: typeof OpCode.delete | typeof OpCode.check,
    path: string,
    version: number,
  ): TransactionStep {
    const node = this.#host.chroot.resolve(path)
    return { path, op: { type, path: node.server, version: checkedVersion(node, version) } }
  }

  #add<More extends readonly unknown[]>(step: TransactionStep): Transaction<C, More> {
    this.#steps.push(step)
    return this as unknown as Transaction<C, More>
  }

  #resultOf(result: MultiResult): unknown {
    switch (result.type) {
      case 1:
      case 15:
        return this.#host.chroot.toClient(result.path)
      case 5:
        return result.stat
      default:
        return undefined
    }
  }
}

/** @returns the error that made a multi fail, if any, with the path and index of the failed operation */
export function multiFailure(
  results: readonly MultiResult[],
  steps: readonly TransactionStep[],
): ZooKeeperError | undefined {
  for (const [index, result] of results.entries()) {
    if (result.type !== -1 || !isCulprit(result.err)) continue
    const code = errorCodeOf(result.err)
    const { path, op } = steps[index] ?? {}
    const message =
      code === 'NoNode' && op !== undefined
        ? missingNode({ type: op.type, path, serverPath: op.path })
        : undefined
    return new ZooKeeperError(code, { op: 'multi', path, index, message })
  }
  return undefined
}

/** Operations before the failed one report Ok, and those after it report RuntimeInconsistency. */
export function isCulprit(err: number): boolean {
  return err !== ErrorCode.Ok && err !== ErrorCode.RuntimeInconsistency
}
