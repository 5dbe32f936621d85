/** The requests of one client of a partitioned ensemble. In each burst of load it takes a role, and repeats that role's requests. */
import { CreateMode } from '@quorate/protocol/client/create-mode'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { WatcherType } from '@quorate/protocol/client/watch-event'
import type { Operation, WriteOperation } from '../../client/operation.ts'
import { parentOf } from '../../history/txn-steps.ts'
import type { Prng } from '../../prng.ts'
import type { KeeperWrites } from '../../workload/keeper-writes.ts'
import type { Reply, ScriptedClient } from '../bed/scripted-client.ts'
import { quotaAboveUnits } from '../model/units.ts'
import { ancestors, create, passingTree, passingUnits } from './areas.ts'
import type { Bursts } from './bursts.ts'

/**
 * `reader` sets few watches, because watches make the server sync with a group, which would hide stale reads. `single-area` stays in one
 * subtree, so elections in other groups must not affect it.
 */
export type ClientProfile = 'writer' | 'reader' | 'watcher' | 'mixed' | 'single-area'

type Episode = () => Promise<unknown>
type Write<Type> = Extract<WriteOperation, { readonly type: Type }>

const { ephemeral, ephemeralSequential, persistentSequential, container } = CreateMode
const queueLengthMax = 3

export class UnitTraffic {
  readonly #client: ScriptedClient
  readonly #random: Prng
  readonly #profile: ClientProfile
  readonly #isPipelining: boolean
  readonly #keeperWritesByTop: ReadonlyMap<string, KeeperWrites>
  #areas: readonly string[] = []
  #valueCount = 0

  /** @param keeperWritesByTop the subtrees in which clients use ClickHouse Keeper's writes, if the servers accept them */
  constructor(
    client: ScriptedClient,
    profile: ClientProfile,
    random: Prng,
    keeperWritesByTop: ReadonlyMap<string, KeeperWrites>,
  ) {
    this.#keeperWritesByTop = keeperWritesByTop
    this.#client = client
    this.#profile = profile
    this.#random = random
    this.#isPipelining = random.chance(0.6)
  }

  async run(bursts: Bursts): Promise<void> {
    const random = this.#random
    for (let burst = await bursts.next(); burst !== undefined; burst = await bursts.next()) {
      if (this.#profile !== 'single-area') this.#areas = burst.areas
      else if (this.#areas.length === 0) this.#areas = burst.areas.slice(0, 1)
      const role = [random.pick(this.#episodes()), random.pick(this.#episodes())]
      if (this.#keeperWritesByTop.size > 0 && this.#profile !== 'reader')
        role.push(() => this.#useKeeper())
      if (this.#profile === 'watcher' && random.chance(0.4)) await this.#watchAlways()
      while (!burst.isOver) await random.pick(role)()
      if (random.chance(0.1)) await this.#send({ type: 'closeSession' })
    }
  }

  #episodes(): readonly Episode[] {
    const writes = [
      () => this.#send(this.#set(), this.#get()),
      () => this.#send(...this.#several(() => this.#set())),
      () => this.#send(this.#get(), ...this.#several(() => this.#set())),
      () => this.#publish(),
    ]
    if (this.#profile === 'writer') return writes
    if (this.#profile === 'reader')
      return [() => this.#send(this.#get(), this.#get()), () => this.#watchAndWait()]
    const reads = [
      () => this.#send(this.#get(), this.#get()),
      () => this.#send(this.#get(true), this.#get()),
      () => this.#watchAndWait(),
      () => this.#awaitReady(),
    ]
    if (this.#profile === 'watcher') return reads
    const local = [
      () => this.#transact(),
      () => this.#enqueue(),
      () => this.#joinOrLeave(),
      () => this.#lock(),
      () => this.#fillContainer(),
      () => this.#readCurrent(),
      ...writes.slice(0, 2),
    ]
    if (this.#profile === 'single-area') return [...local, ...reads]
    const changes = [() => this.#changeUnit(), () => this.#deleteRecursively()]
    return [...local, ...changes, ...changes, () => this.#spanUnits()]
  }

  /** The writer's side of the ready-node pattern. The data may be in a different group from the node that announces it. */
  #publish(): Promise<unknown> {
    const ready = `${this.#area()}/ready`
    return this.#send(remove(ready), this.#set(), create(ready))
  }

  #awaitReady(): Promise<unknown> {
    const ready: Operation = { type: 'exists', path: `${this.#area()}/ready`, watch: true }
    return this.#send(ready, ...this.#several(() => this.#get()))
  }

  /** Sets a watch in one subtree, and keeps reading the other subtree until just after an event. */
  async #watchAndWait(): Promise<void> {
    const [watched, other = watched] = this.#random.shuffled(this.#areas)
    const names = this.#profile === 'reader' ? ['/x'] : ['/x', '/y', '/members', '/queue', '']
    const name = this.#random.pick(names)
    const type = name === '/x' || name === '/y' ? 'getData' : 'getChildren'
    const read: Operation = { type: 'getData', path: `${other}/x`, watch: false }
    await this.#send({ type, path: watched + name, watch: true }, read)
    const { events } = this.#client
    const eventCount = events.length
    for (let left = 6; left > 0 && events.length === eventCount; left--) {
      await this.#client.nextEvent(8)
      await this.#send(read)
    }
  }

  async #watchAlways(): Promise<void> {
    const random = this.#random
    const isRecursive = random.chance(0.7)
    const inArea = isRecursive ? this.#area() : `${this.#area()}/x`
    const path = random.chance(0.5) ? inArea : random.pick([...ancestors, '/', ...passingUnits])
    const kind = isRecursive ? WatcherType.persistentRecursive : WatcherType.persistent
    await this.#send({ type: 'addWatch', path, isRecursive }, this.#get())
    if (random.chance(0.2)) await this.#send({ type: 'removeWatches', path, kind })
  }

  /** Sends a multi. Half of them cross the boundary of a movable subtree. */
  #transact(): Promise<unknown> {
    const paths = [this.#register(), this.#register()]
    const operations = [this.#set(), this.#set()]
    return this.#send({ type: 'multi', operations }, { type: 'multiRead', paths })
  }

  async #enqueue(): Promise<void> {
    const path = `${this.#area()}/queue`
    const [, listed] = await this.#send(create(`${path}/n-`, persistentSequential), list(path))
    const names = listed!.answer.children?.toSorted() ?? []
    if (names.length > queueLengthMax) await this.#send(remove(`${path}/${names[0]}`))
  }

  #joinOrLeave(): Promise<unknown> {
    const path = `${this.#area()}/members/${this.#client.process.host.name}`
    return this.#send(
      this.#random.chance(0.7) ? create(path, ephemeral) : remove(path),
      this.#set(),
    )
  }

  /** Tries to take the lock. On success, writes the fencing token on condition that the client still holds the lock. */
  async #lock(): Promise<void> {
    const area = this.#area()
    const lock = `${area}/lock`
    const [created, listed] = await this.#send(
      create(`${lock}/n-`, ephemeralSequential),
      list(lock),
    )
    if (created!.err !== ErrorCode.Ok) return
    const { path = '', stat } = created!.answer
    const operations: readonly WriteOperation[] = [
      { type: 'check', path, version: -1 },
      { type: 'setData', path: `${area}/fence`, data: String(stat!.czxid), version: -1 },
    ]
    if (`${lock}/${listed!.answer.children?.toSorted()[0]}` === path)
      await this.#send({ type: 'multi', operations })
    await this.#send(remove(path))
  }

  /** The server deletes the container when it is empty again. */
  #fillContainer(): Promise<unknown> {
    const path = `${this.#area()}/box`
    const item = `${path}/item`
    return this.#send(create(path, container), create(item, ephemeral), remove(item))
  }

  #readCurrent(): Promise<unknown> {
    const path = this.#register()
    const read = { type: 'getData', path, watch: false } as const
    if (this.#random.chance(0.5)) return this.#send({ type: 'sync', path }, read)
    return this.#send({ ...read, isLinearizable: true })
  }

  #changeUnit(): Promise<unknown> {
    const unit = this.#random.pick(passingUnits)
    const child = `${unit}/child`
    const exists: Operation = { type: 'exists', path: unit, watch: true }
    const operations = this.#random.pick<readonly Operation[]>([
      [create(unit), create(child, ephemeral)],
      [create(unit), this.#set(unit), exists],
      [remove(child), remove(unit), list(parentOf(unit))],
      [{ type: 'multi', operations: [remove(unit), create(unit)] }],
      [remove(unit), exists],
      [create('/units/ephemeral', ephemeral), create(quotaAboveUnits)],
    ])
    return this.#send(...operations)
  }

  /** Deletes a subtree within a movable subtree, a whole one or one above two of them, and then creates it again. */
  async #deleteRecursively(): Promise<void> {
    const path = this.#random.pick([passingTree[0]!, ...passingTree.slice(0, 4)])
    const limit = this.#random.pick([1, 2, 100])
    for (let left = passingTree.length; left > 0; left--) {
      const [step] = await this.#send({ type: 'deleteSubtree', path, version: -1, limit })
      if (step!.answer.results?.[0]?.type !== OpCode.check) break
    }
    await this.#send(...passingTree.map((each) => create(each)))
  }

  /** Works in a subtree of an area or in a whole movable subtree. Rarely, tries to remove a subtree above them. */
  async #useKeeper(): Promise<void> {
    const random = this.#random
    const mayLeave = this.#profile !== 'single-area'
    if (mayLeave && random.chance(0.02))
      await this.#send({
        type: 'removeRecursive',
        path: random.pick(ancestors.slice(1)),
        limit: 1_000,
      })
    const top = mayLeave && random.chance(0.4) ? random.pick(passingUnits) : `${this.#area()}/tree`
    const workload = this.#keeperWritesByTop.get(top)!
    const operations = Array.from({ length: random.between(2, 8) }, () =>
      workload.next(this.#client.process.host.name),
    )
    for (const [at, { err, answer }] of (await this.#send(...operations)).entries())
      workload.answered(operations[at]!, err, answer)
  }

  #spanUnits(): Promise<unknown> {
    const path = this.#random.pick(ancestors.slice(1))
    return this.#send({ type: 'getAllChildrenNumber', path }, { type: 'getEphemerals', path: '/' })
  }

  async #send(...operations: readonly Operation[]): Promise<readonly Reply[]> {
    const client = this.#client
    if (this.#isPipelining) return Promise.all(operations.map((each) => client.ask(each)))
    const replies: Reply[] = []
    for (const operation of operations) replies.push(await client.ask(operation))
    return replies
  }

  #several(next: () => Operation): readonly Operation[] {
    return Array.from({ length: this.#random.between(1, 3) }, next)
  }

  #area(): string {
    return this.#random.pick(this.#areas)
  }

  #register(): string {
    return `${this.#area()}/${this.#random.chance(0.85) ? 'x' : 'y'}`
  }

  #get(watch = false): Operation {
    return { type: 'getData', path: this.#register(), watch }
  }

  #set(path: string = this.#register()): Write<'setData'> {
    const data = `${this.#client.process.host.name}:${++this.#valueCount}`
    return { type: 'setData', path, data, version: -1 }
  }
}

function remove(path: string): Write<'delete'> {
  return { type: 'delete', path, version: -1 }
}

function list(path: string): Operation {
  return { type: 'getChildren', path, watch: false }
}
