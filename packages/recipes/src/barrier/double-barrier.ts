/**
 * A barrier that a number of members enter together and leave together.
 *
 * 1. `enter` resolves when `memberCount` members have entered. `leave` resolves when all the members that it found have left or are gone.
 * 2. A member whose session has expired counts as having left, so the others do not wait for it. If the barrier has not opened yet, another
 *    member must replace it.
 * 3. A cancelled `enter` removes its member. If the barrier has opened meanwhile, the others have already counted that member, and continue
 *    without it.
 *
 * Layout: as in Curator's DistributedDoubleBarrier and kazoo's DoubleBarrier, one node per member, and `ready` once the barrier has opened.
 * The last member to leave removes `ready`. Until then, late members pass straight through.
 */
import type { CallOptions, Change } from '@quorate/client/core'
import { childPath } from '@quorate/client/nodes/subtree'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { type AnyZooKeeper, type BytesClient, bytesClient } from '../foundation/bytes-client.ts'
import { ensureNode } from '../foundation/container.ts'
import { untilDeleted } from '../foundation/deletion-watches.ts'
import { Limit } from '../foundation/limit.ts'
import { readyName } from '../foundation/node-names.ts'
import { OneTimeEvent } from '../foundation/one-time-event.ts'
import { untilEvent } from '../foundation/rechecks.ts'
import { OwnNode } from '../foundation/own-node.ts'
import { RecipeError } from '../foundation/recipe-error.ts'
import { removeNode } from '../foundation/removal.ts'
import { removeWithin } from './barrier.ts'

/** Options of a {@link DoubleBarrier}. */
export interface DoubleBarrierOptions {
  /** Identifies this member. Stored as the data of its node. */
  readonly id?: string
}

/**
 * Lets a fixed number of members start and finish a computation together. Compatible with Curator's
 * DistributedDoubleBarrier and kazoo's DoubleBarrier.
 */
export class DoubleBarrier {
  readonly path: string
  /** The number of members that must enter before the barrier opens. */
  readonly memberCount: number
  readonly #client: BytesClient
  readonly #options: DoubleBarrierOptions
  readonly #readyPath: string
  #member: OwnNode | undefined
  /** The path of the latest member node, even if it has left or was lost. */
  #memberPath: string | undefined
  #ready = new OneTimeEvent()

  /** @throws RangeError if `memberCount` is not a positive integer */
  constructor(
    zk: AnyZooKeeper,
    path: string,
    memberCount: number,
    options: DoubleBarrierOptions = {},
  ) {
    if (!Number.isInteger(memberCount) || memberCount < 1)
      throw new RangeError(
        `Invalid member count ${memberCount} for a double barrier. Use a positive integer.`,
      )
    this.path = path
    this.memberCount = memberCount
    this.#client = bytesClient(zk)
    this.#options = options
    this.#readyPath = childPath(path, readyName)
  }

  /**
   * Enters the barrier and waits until `memberCount` members have entered.
   * @throws ZooKeeperError OperationTimeout, Aborted, or a server error
   * @throws RecipeError LockLost if this member's node is deleted while it waits
   */
  async enter(options: CallOptions = {}): Promise<void> {
    using limit = this.#limit('enter', options)
    this.#member?.abandon()
    // A lost session's node may still exist, and would be counted in addition to the new one.
    if (this.#memberPath !== undefined) await limit.join(removeNode(this.#client, this.#memberPath))
    // Set the watch before creating the member, so that the opening is reported even if `ready` is deleted again soon after.
    const ready = new OneTimeEvent()
    this.#ready = ready
    const isOpen = await this.#isOpen(limit)
    const member = await OwnNode.create(this.#client, this.#memberNode(), limit)
    this.#member = member
    this.#memberPath = member.path
    if (isOpen) return
    try {
      using part = limit.within(member.lost, () => member.lost.reason)
      const members = await this.#members(part)
      const hasOpened = async (): Promise<boolean> =>
        (await this.#client.exists(this.#readyPath, part.call)) !== null
      if (members.length < this.memberCount) await untilEvent(this.#client, ready, hasOpened, part)
      else await ensureNode(this.#client, this.#readyPath, part)
    } catch (error) {
      member.abandon()
      this.#member = undefined
      throw limit.errorOf(error)
    }
  }

  /**
   * Leaves the barrier and waits until all members have left. A member that cancels the wait has
   * still left.
   * @throws RecipeError Released if this member has not entered
   * @throws ZooKeeperError OperationTimeout, Aborted, or a server error
   */
  async leave(options: CallOptions = {}): Promise<void> {
    const member = this.#member
    if (member === undefined) {
      const message = `Cannot leave the barrier ${this.path}: it was not entered. Call enter() first.`
      throw new RecipeError('Released', { path: this.path, message })
    }
    this.#member = undefined
    using limit = this.#limit('leave', options)
    try {
      const children = await this.#children(limit)
      // The others have ended the round without this member. Those present now wait for it in the next one.
      if (!children.includes(member.name) && !children.includes(readyName))
        return await limit.join(member.remove())
      await this.#untilAllLeft(member, membersOf(children), limit)
      await removeWithin(this.#client, this.#readyPath, limit)
    } catch (error) {
      member.abandon()
      throw limit.errorOf(error)
    }
  }

  /** Whether the barrier has opened. If not, a watch reports when it does. */
  async #isOpen(limit: Limit): Promise<boolean> {
    const watch = { watch: this.#onChange, ...limit.call }
    while ((await limit.resultOf(this.#client.exists(this.#readyPath, watch))) !== null) {
      // Check `ready` and the members in one listing: a new member deletes a stale `ready` before it creates its own node.
      const children = await this.#children(limit)
      if (!children.includes(readyName)) continue
      if (children.length > 1) return true
      // All members of the previous round are gone, and the last one did not remove `ready`.
      await removeWithin(this.#client, this.#readyPath, limit)
    }
    return false
  }

  /** All waits of this object share one listener, so cancelled waits do not accumulate listeners. */
  readonly #onChange = ({ type }: Change): void => {
    if (type === 'nodeCreated') this.#ready.happen()
  }

  /** The lowest member waits for the highest, and all others wait for the lowest, so that each watches only one node. */
  async #untilAllLeft(member: OwnNode, found: readonly string[], limit: Limit): Promise<void> {
    const leaving = new Set(found)
    for (let present = found; ; present = await this.#members(limit)) {
      // Ignore members that appear later. They may have left and entered the next round, where they wait for this member.
      const members = present.filter((name) => leaving.has(name)).toSorted()
      const [lowest] = members
      const isLast = members.length === 1 && lowest === member.name
      if (lowest === undefined || isLast) {
        await limit.join(member.remove())
        // A lost session's node stays until the servers expire that session, and the other members wait for it until then.
        await untilDeleted(this.#client, member.path, limit)
        return
      }
      if (lowest !== member.name) await limit.join(member.remove())
      const other = lowest === member.name ? members.at(-1)! : lowest
      await untilDeleted(this.#client, childPath(this.path, other), limit)
    }
  }

  async #members(limit: Limit): Promise<readonly string[]> {
    return membersOf(await this.#children(limit))
  }

  async #children(limit: Limit): Promise<readonly string[]> {
    return (await limit.ifExists(this.#client.children(this.path, limit.call))) ?? []
  }

  #memberNode(): Parameters<typeof OwnNode.create>[1] {
    const { id } = this.#options
    const value = id === undefined ? undefined : utf8Encode(id)
    return { parent: this.path, name: '', prefixOf: bareUuid, value, mode: { ephemeral: true } }
  }

  #limit(op: string, options: CallOptions): Limit {
    return Limit.ofCall(this.#client.world, options, { op, path: this.path })
  }
}

function membersOf(children: readonly string[]): readonly string[] {
  return children.filter((child) => child !== readyName)
}

/** A member's name is only the UUID, as in Curator. */
function bareUuid(uuid: string): string {
  return uuid
}
