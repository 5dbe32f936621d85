/**
 * Updates a node with a compare-and-set loop: reads it, gets the new value from the caller, and writes it if the version is unchanged.
 *
 * A write whose reply was lost is not retried blindly. If the node shows that it was not applied, as it usually does, the loop continues.
 * If it may have been applied, the call fails with `applied: 'unknown'`.
 */
import type { Stat } from '@quorate/protocol/client/stat'
import { bytesEqual } from '@quorate/protocol/jute/bytes'
import * as optionsOf from '../arguments/call-options.ts'
import { checkedOnUse, ofType, OptionTable } from '../arguments/option-check.ts'
import { CallBudget, backOffMs } from '../calls/call-budget.ts'
import type { CallOptions } from '../calls/call.ts'
import type { Caller } from '../calls/caller.ts'
import type { ClientCodec, CodecOption, PathCodecs } from '../codecs/codecs-by-path.ts'
import { CreateCalls } from './create-calls.ts'
import type { CreateOptions as NodeOptions } from './create-options.ts'
import * as operations from '../calls/operations.ts'
import type { NodePath } from '../calls/operations.ts'
import type { Follower } from '../session/shared-session.ts'
import { hasCode, inDoubt, ZooKeeperError } from '../zookeeper-error.ts'

/** The options of `update`. */
export interface UpdateOptions extends CallOptions {
  /** The maximum number of attempts when other clients write between the read and the write. Default: 20. */
  readonly triesMax?: number
}

/** How `update` creates a node that does not exist. */
export type UpdateCreateOptions = Omit<NodeOptions, 'sequential'> & {
  /** Also creates any missing ancestors. */
  readonly createParents?: boolean
}

/** Computes a node's new value from its current value and Stat. Returns undefined to leave the node unchanged. */
export type Change<Value, Read, ReadStat> = (
  value: Read,
  stat: ReadStat,
) => Value | undefined | Promise<Value | undefined>

/** The value and Stat of a node after `update`. */
export interface Updated<Value> {
  readonly value: Value
  readonly stat: Stat
}

type Options = UpdateOptions &
  CodecOption<ClientCodec> & { readonly create?: boolean | UpdateCreateOptions }

const triesMaxDefault = 20

const updateOptions = new OptionTable<Options>({
  create: {
    expected: 'true, false or the options of create',
    accepts: (value) =>
      typeof value === 'boolean' || (typeof value === 'object' && !Array.isArray(value)),
  },
  triesMax: ofType('number'),
  codec: checkedOnUse,
  ...optionsOf.callRules,
})

export async function update(
  caller: Caller,
  codecs: PathCodecs,
  path: string,
  change: Change<unknown, unknown, Stat | undefined>,
  options: Options,
): Promise<Updated<unknown>> {
  const { world } = caller.shared
  updateOptions.check(options, 'update', world)
  const { create } = options
  if (typeof create === 'object' && create !== null) optionsOf.create.check(create, 'create', world)
  return caller.inSteps((steps) => new Update(steps, codecs, path, options).run(change))
}

class Update {
  readonly #caller: Caller
  readonly #codecs: PathCodecs
  readonly #node: NodePath
  readonly #options: Options
  readonly #budget: CallBudget
  readonly #creates: CreateCalls

  /** @throws ZooKeeperError BadArguments for an invalid path */
  constructor(caller: Caller, codecs: PathCodecs, path: string, options: Options) {
    this.#caller = caller
    this.#codecs = codecs
    this.#creates = new CreateCalls(caller, codecs)
    this.#node = caller.chroot.resolve(path)
    this.#options = options
    this.#budget = new CallBudget(caller.shared.world.clock, caller.limited(options))
  }

  async run(change: Change<unknown, unknown, Stat | undefined>): Promise<Updated<unknown>> {
    const { triesMax = triesMaxDefault } = this.#options
    const path = this.#node.client
    for (let tries = 1; ; tries++) {
      const present = await this.#read()
      const value = await this.#changed(change, present)
      if (value === undefined) return present ?? this.#throwNoNode()
      const stat =
        present === undefined ? await this.#create(value) : await this.#set(value, present.stat)
      if (stat !== undefined) return { value, stat }
      if (tries >= triesMax) throw this.#contentionError(tries)
      const { random } = this.#caller.shared.world
      await this.#budget.pauseAfterConflict(backOffMs(random, tries), { op: 'update', path })
    }
  }

  /** Runs the caller's function. It may never settle, so the deadline, the signal and the end of the session all interrupt the wait. */
  async #changed(
    change: Change<unknown, unknown, Stat | undefined>,
    present: Updated<unknown> | undefined,
  ): Promise<unknown> {
    const { followers } = this.#caller.shared
    const whole = { op: 'update', path: this.#node.client }
    const ended = Promise.withResolvers<never>()
    const follower: Follower = {
      pushGap() {},
      finish: ({ code, cause } = new ZooKeeperError('Closed')) =>
        ended.reject(new ZooKeeperError(code, { ...whole, cause })),
    }
    followers.add(follower)
    try {
      const value = Promise.resolve(change(present?.value, present?.stat))
      return await this.#budget.join(Promise.race([value, ended.promise]), whole)
    } finally {
      followers.delete(follower)
    }
  }

  /** Returns undefined if the node is missing and `create` is set. */
  async #read(): Promise<Updated<unknown> | undefined> {
    const path = this.#node.client
    try {
      const { data, stat } = await this.#caller.call(this.#budget.limits, () =>
        operations.getData(this.#node, false),
      )
      return { value: this.#codecs.decode(path, data, this.#options.codec), stat }
    } catch (error) {
      if (this.#options.create && hasCode(error, 'NoNode')) return undefined
      throw error
    }
  }

  /** Returns undefined if another client has created the node. */
  async #create(value: unknown): Promise<Stat | undefined> {
    const { create, codec } = this.#options
    const wanted = typeof create === 'object' ? create : {}
    const coded = codec === undefined ? {} : { codec }
    try {
      const limits = this.#budget.limits
      const created = await this.#creates.createWithStat(this.#node.client, value, {
        ...wanted,
        ...coded,
        ...limits,
      })
      return created.stat
    } catch (error) {
      if (hasCode(error, 'NodeExists')) return undefined
      throw error
    }
  }

  /** Returns undefined if the write was not applied and the loop should try again. */
  async #set(value: unknown, read: Stat): Promise<Stat | undefined> {
    const data = this.#codecs.encode(this.#node.client, value, this.#options.codec)
    try {
      return await this.#caller.set(this.#node, data, read.version, this.#budget.limits)
    } catch (error) {
      if (hasCode(error, 'BadVersion')) return undefined
      if (hasCode(error, 'NoNode') && this.#options.create) return undefined
      if (!hasCode(error, 'ConnectionLoss') || error.applied === 'no') throw error
      if (await this.#mayHaveWritten(data, read)) throw error
      return undefined
    }
  }

  /**
   * Whether the write whose reply was lost may have been applied. It was not if the version is unchanged after a sync, which is ordered
   * after any write in flight, or if the next version holds different data.
   */
  async #mayHaveWritten(data: Uint8Array | null, read: Stat): Promise<boolean> {
    try {
      const [, now] = await Promise.all([
        this.#caller.call(this.#budget.limits, () => operations.sync(this.#node)),
        this.#caller.call(this.#budget.limits, () => operations.getData(this.#node, false)),
      ])
      if (now.stat.czxid !== read.czxid) return true
      if (now.stat.version === read.version) return false
      return now.stat.version !== read.version + 1 || bytesEqual(now.data ?? none, data ?? none)
    } catch (error) {
      if (hasCode(error, 'NoNode')) return true
      throw inDoubt(error, { op: 'setData', path: this.#node.client })
    }
  }

  #throwNoNode(): never {
    throw new ZooKeeperError('NoNode', { op: 'update', path: this.#node.client })
  }

  #contentionError(tries: number): ZooKeeperError {
    const path = this.#node.client
    const message = `Other clients changed ${path} during each of ${tries} attempts to update it. Raise triesMax, or reduce the number of concurrent writers.`
    return new ZooKeeperError('BadVersion', { op: 'update', path, message })
  }
}

const none = new Uint8Array(0)
