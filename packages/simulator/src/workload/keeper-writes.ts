/**
 * ClickHouse Keeper's writes, alone and in multis, among ordinary writes and watches. All clients work on one subtree of at most seven
 * nodes, so their requests race, and a small random limit is often just enough or just too low.
 */
import { CreateMode } from '@quorate/protocol/client/create-mode'
import type { Stat } from '@quorate/protocol/client/stat'
import type { Answer, Operation, SingleWrite, WriteOperation } from '../client/operation.ts'
import type { Prng } from '../prng.ts'
import type { Workload } from './workload.ts'

const names = ['', '/a', '/b', '/a/a', '/a/b', '/b/a', '/a/a/a']

/** A checkStat compares all fields of a group or none. A time needs its zxid, because the model does not know the time of a failed write. */
const statGroups: readonly (readonly (keyof Stat)[])[] = [
  ['czxid', 'ctime'],
  ['mzxid', 'mtime'],
  ['pzxid'],
  ['version'],
  ['cversion'],
  ['aversion'],
  ['ephemeralOwner'],
  ['dataLength'],
  ['numChildren'],
]

export class KeeperWrites implements Workload {
  readonly #random: Prng
  readonly #top: string
  readonly #isKeeperClient: (client: string) => boolean
  /** The last Stat that any client was shown. */
  readonly #statByPath = new Map<string, Stat>()
  #valueCount = 0

  /** @param isKeeperClient whether a client can send Keeper's writes. The others send only ordinary requests. */
  constructor(random: Prng, top: string, isKeeperClient: (client: string) => boolean = () => true) {
    this.#random = random
    this.#top = top
    this.#isKeeperClient = isKeeperClient
  }

  next(client: string): Operation {
    const random = this.#random
    const path = this.#path()
    const kind = random.next()
    if (kind < 0.02) return { type: 'addWatch', path, isRecursive: random.chance(0.5) }
    if (kind < 0.2)
      return { type: random.pick(['getData', 'exists', 'getChildren']), path, watch: true }
    if (kind < 0.4 || !this.#isKeeperClient(client)) return this.#ordinary(path)
    if (kind < 0.7) return this.#keeper(path)
    if (kind < 0.85) return { type: 'multi', operations: this.#withAncestors(path) }
    const more = Array.from({ length: random.between(1, 3) }, () => {
      const other = random.chance(0.5) ? path : this.#path()
      return random.chance(0.7) ? this.#keeper(other) : this.#ordinary(other)
    })
    const first = random.chance(0.5) ? this.#withAncestors(path) : [this.#keeper(path)]
    const last = random.chance(0.3) ? this.#withAncestors(path) : []
    return { type: 'multi', operations: [...first, ...more, ...last] }
  }

  answered(operation: Operation, _err: number, { stat }: Answer): void {
    if (stat !== undefined && 'path' in operation) this.#statByPath.set(operation.path, stat)
  }

  #ordinary(path: string): SingleWrite {
    const kind = this.#random.next()
    if (kind < 0.5) return this.#create('create', path)
    if (kind < 0.7) return { type: 'delete', path, version: -1 }
    return { type: 'setData', path, data: this.#value(), version: -1 }
  }

  #keeper(path: string): SingleWrite {
    const random = this.#random
    const kind = random.next()
    const version = random.pick([-1, -1, 0, 1])
    if (kind < 0.15) return this.#create('createIfNotExists', path)
    if (kind < 0.3) return { type: 'checkNotExists', path, version }
    if (kind < 0.5) return { type: 'tryRemove', path, version }
    if (kind < 0.7) return { type: 'checkStat', path, version, stat: this.#expectedStat(path) }
    const top = random.pick([path, this.#top, `${this.#top}/a`])
    const sizeMax = names.filter((name) => (this.#top + name).startsWith(top)).length
    return { type: 'removeRecursive', path: top, limit: random.between(0, sizeMax + 1) }
  }

  #withAncestors(path: string): readonly WriteOperation[] {
    return names
      .map((name) => this.#top + name)
      .filter((each) => path.startsWith(each))
      .map((each) => this.#create('createIfNotExists', each))
  }

  #create(type: 'create' | 'createIfNotExists', path: string): SingleWrite {
    const isEphemeral = path !== this.#top && this.#random.chance(path.endsWith('/b') ? 0.4 : 0.1)
    const mode = isEphemeral ? CreateMode.ephemeral : CreateMode.persistent
    return { type, path, data: this.#value(), mode }
  }

  /** Some fields of the last Stat of the node, sometimes with one of them too low. The others are −1. */
  #expectedStat(path: string): Stat {
    const random = this.#random
    const known = this.#statByPath.get(path)
    const all = statGroups.flat()
    const compared = statGroups.filter(() => random.chance(0.3)).flat()
    const wrong = random.chance(0.3) ? random.pick(all) : undefined
    const fields = all.map((name) => {
      const value = known !== undefined && compared.includes(name) ? known[name] : -1
      if (name === 'ephemeralOwner') return [name, BigInt(value)]
      return [name, name === wrong && value > 0 ? Number(value) - 1 : value]
    })
    return Object.fromEntries(fields) as Stat
  }

  #path(): string {
    return this.#top + this.#random.pick(names)
  }

  #value(): string {
    return `keeper ${this.#valueCount++}`
  }
}
