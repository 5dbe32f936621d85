/**
 * One member of a partitioner's party. It learns which items are assigned to it. The items' locks, not this file, exclude other owners.
 *
 * 1. Each member lists its items in its party node. Any member that finds the stored division out of date replaces it.
 * 2. A member reads the division before it syncs the party, so no division is derived from an older party than its predecessor was.
 * 3. The items of a member that has left are assigned at once, because they are idle. Other changes wait until the party has settled.
 * 4. While any member lists no items, as kazoo's do, each member computes its share from the identifiers, and nothing is stored.
 */
import { type Alarm, type ValueCodec, ZooKeeperError, type Zxid } from '@quorate/client/core'
import { lenientText } from '@quorate/client/codecs/value-codec'
import { childPath } from '@quorate/client/nodes/subtree'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { type Cache, cache } from '../cache/cache.ts'
import type { BytesClient } from '../foundation/bytes-client.ts'
import { Condition } from '../foundation/condition.ts'
import { childNamed, nameOf } from '../foundation/container.ts'
import { Limit } from '../foundation/limit.ts'
import { partyName } from '../foundation/node-names.ts'
import { optionsClock } from '../foundation/options-clock.ts'
import { codeOf, hasEnded, mayResume, pause, Setbacks } from '../foundation/outcome.ts'
import { identifierIn, shallowName } from '../group/party.ts'
import { type PersistentNode, persistentNode } from '../node/persistent-node.ts'
import { DivisionNode } from './division-node.ts'
import {
  type Divide,
  type Division,
  formatDivision,
  formatList,
  type Lists,
  parseDivision,
  parseList,
  rebalance,
  roundRobin,
  sorted,
} from './division.ts'

export interface MemberSettings {
  readonly identifier: string
  /** Sorted. */
  readonly items: readonly string[]
  readonly settleMs: number
  /** Undefined to move as few items as possible. */
  readonly divide: Divide | undefined
}

export interface MemberListener {
  /** @param items undefined while the division does not include this member */
  assigned(items: readonly string[] | undefined): void
  /** No assignment follows. */
  ended(error: unknown): void
}

interface Member {
  readonly list: ReadonlySet<string> | undefined
}

const memberCodec: ValueCodec<Member> = {
  encode: () => null,
  decode: (bytes) => ({ list: parseList(lenientText.decode(bytes)) }),
}

/** The division holds the items of two different lists during a deploy, and must fit a node of 1 MiB. Longer lists are not published. */
const listBytesMax = 400_000
/** A party that never settles is divided after this many settling times. */
const settlingsMax = 5

export class Membership {
  readonly #zk: BytesClient
  readonly #settings: MemberSettings
  readonly #listener: MemberListener
  readonly #name: string
  readonly #node: PersistentNode<string>
  readonly #party: Cache<Member>
  readonly #stored: DivisionNode
  readonly #limit: Limit
  readonly #changes: Condition
  #changeCount = 0
  #items: readonly string[]
  #identifiers: readonly string[] = []
  /** The latest known division. It outlives its node. */
  #division: Division = new Map()
  #adoptedZxid: Zxid | undefined
  #settling: { readonly sinceMs: number; readonly alarm: Alarm } | undefined

  constructor(zk: BytesClient, path: string, settings: MemberSettings, listener: MemberListener) {
    const party = childPath(path, partyName)
    this.#zk = zk
    this.#settings = settings
    this.#listener = listener
    this.#items = settings.items
    this.#name = shallowName(zk, settings.identifier)
    this.#node = persistentNode(zk, childNamed(party, this.#name), this.#valueOf(settings.items))
    this.#party = cache(zk, party, { scope: 'children', codec: memberCodec })
    this.#stored = new DivisionNode(zk, childPath(path, 'division'))
    this.#limit = new Limit(zk.world.clock, {}, { op: 'divide', path })
    this.#changes = new Condition(zk.world, path)
    this.#follow(path).catch((error: unknown) => this.#end(error))
  }

  /** The sorted identifiers of the members. */
  get identifiers(): readonly string[] {
    return this.#identifiers
  }

  /** @param items sorted */
  async setItems(items: readonly string[]): Promise<void> {
    await this.#node.set(this.#valueOf(items))
    this.#items = items
    this.#assign()
    this.#settleAgain()
  }

  async leave(): Promise<void> {
    this.#stop(new ZooKeeperError('Closed', { path: this.#party.path }))
    await Promise.all([
      this.#node.close(),
      this.#stored.remove(),
      this.#party.close(),
      this.#stored.cache.close(),
    ])
  }

  #valueOf(items: readonly string[]): string {
    const { divide, identifier } = this.#settings
    const list = formatList(items)
    return divide === undefined && utf8Encode(list).length <= listBytesMax ? list : identifier
  }

  #stop(error: unknown): void {
    this.#limit.end(error)
    this.#settling?.alarm.cancel()
  }

  #end(error: unknown): void {
    if (this.#limit.isOver) return
    this.#stop(error)
    this.#listener.ended(error)
  }

  /** Never resolves. */
  async #follow(path: string): Promise<void> {
    // `ready` rejects with the error that has ended the node.
    const kept = this.#node.ended.then(() => this.#node.ready())
    const loaded = Promise.all([this.#loaded(this.#party), this.#loaded(this.#stored.cache)])
    await Promise.race([kept, loaded])
    await Promise.race([
      kept,
      this.#watch(this.#party, () => this.#partyChanged()),
      this.#watch(this.#stored.cache, () => this.#divisionChanged()),
      this.#keepDivided(path),
    ])
    // The client was closed, so the party will not change again.
    throw new ZooKeeperError('Closed', { path })
  }

  /** `ready` rejects each time that a client without a session has failed to reach a server, but the cache keeps trying. */
  async #loaded<V>(view: Cache<V>): Promise<void> {
    for (;;) {
      try {
        return await view.ready()
      } catch (error) {
        if (codeOf(error) !== 'ConnectionLoss' || hasEnded(this.#zk)) throw error
      }
    }
  }

  async #watch<V>(view: Cache<V>, changed: () => void): Promise<void> {
    await using changes = view.changes()
    changed()
    for await (const _ of changes) changed()
  }

  #members(): ReadonlyMap<string, Member> {
    const nodes = [...this.#party.nodes()].filter(({ path }) => path !== this.#party.path)
    return new Map(nodes.map(({ path, value }) => [nameOf(path), value]))
  }

  /** Undefined if any member has published no list. */
  #lists(): Lists | undefined {
    const lists = new Map<string, ReadonlySet<string>>()
    for (const [name, { list }] of this.#members()) {
      if (list === undefined) return undefined
      lists.set(name, list)
    }
    return lists
  }

  #partyChanged(): void {
    this.#identifiers = sorted([...this.#members().keys()].map(identifierIn))
    this.#settleAgain()
  }

  #divisionChanged(): void {
    this.#adoptStored()
    this.#wake()
  }

  #settleAgain(): void {
    if (this.#limit.isOver) return
    const { settleMs } = this.#settings
    const clock = optionsClock(this.#zk.world.clock)
    const sinceMs = this.#settling?.sinceMs ?? clock.nowMs()
    const delayMs = Math.min(settleMs, sinceMs + settlingsMax * settleMs - clock.nowMs())
    const settled = (): void => {
      this.#settling = undefined
      this.#wake()
    }
    this.#settling?.alarm.cancel()
    this.#settling = delayMs > 0 ? { sinceMs, alarm: clock.wakeAfter(delayMs, settled) } : undefined
    this.#wake()
  }

  #wake(): void {
    this.#changeCount++
    this.#changes.check()
  }

  async #keepDivided(path: string): Promise<void> {
    const zk = this.#zk
    const limit = this.#limit
    const setbacks = new Setbacks(zk.world, `The partitioner on ${path}`)
    for (;;) {
      const changeCount = this.#changeCount
      try {
        await this.#divide()
        await this.#changes.within(limit, () => this.#changeCount !== changeCount)
      } catch (error) {
        const hasRun = this.#division.size > 0
        if (limit.isOver || !mayResume(zk, error, hasRun)) throw error
        await pause(zk, setbacks.failed(error), limit.signal)
      }
    }
  }

  async #divide(): Promise<void> {
    this.#adoptStored()
    const found = this.#stored.current
    if (this.#nextValue(found?.value) === undefined) return
    await this.#party.sync(this.#limit.call)
    const value = found === this.#stored.current ? this.#nextValue(found?.value) : undefined
    if (value !== undefined) await this.#stored.replace(found, value, this.#limit)
  }

  /** Divides the items if that is due. @returns the value to store, unless the result needs no agreement or is stored already */
  #nextValue(storedValue: string | undefined): string | undefined {
    const members = this.#members()
    const lists = this.#lists()
    const hasIdleItems = [...this.#division.keys()].some((name) => !members.has(name))
    // A new member that found no node would divide all items again.
    const isMissing = lists !== undefined && storedValue === undefined && this.#division.size > 0
    const mayWait = this.#settling !== undefined && !hasIdleItems && !isMissing
    if (mayWait || !members.has(this.#name)) return undefined
    const division = lists ? rebalance(this.#division, lists) : this.#computed([...members.keys()])
    const value = lists && formatDivision(division)
    if (value !== undefined && value !== storedValue) return value
    this.#adopt(division)
    return undefined
  }

  #computed(names: readonly string[]): Division {
    const { divide = roundRobin } = this.#settings
    const identifiers = sorted(names.map(identifierIn))
    return new Map(
      names.map((name) => [name, divide(identifierIn(name), identifiers, this.#items)]),
    )
  }

  #adoptStored(): void {
    const found = this.#stored.current
    if (found === undefined || found.mzxid === this.#adoptedZxid) return
    this.#adoptedZxid = found.mzxid
    const division = parseDivision(found.value)
    if (division !== undefined && this.#lists() !== undefined) this.#adopt(division)
  }

  #adopt(division: Division): void {
    this.#division = division
    this.#assign()
  }

  #assign(): void {
    if (this.#limit.isOver) return
    const listed = new Set(this.#items)
    this.#listener.assigned(this.#division.get(this.#name)?.filter((item) => listed.has(item)))
  }
}
