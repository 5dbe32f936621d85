/**
 * Sorted lists of children. A long list is cached, so that a page of it costs little.
 *
 * 1. A list is returned only after the user's own session has read the parent's Stat, which needs the same ACL permission as listing it.
 *    The caller checks the grant, because a user may read the Stat of the nodes above its subtree too.
 * 2. A cached list is used only for the same node with the same ACL version.
 * 3. Long lists are loaded one at a time.
 */
import { setImmediate } from 'node:timers/promises'
import { type Stat, ZooKeeperError } from '@quorate/client'
import { childNamesPerPageMax } from '../contract/nodes.ts'
import type { UserClient } from '../users/user-client.ts'
import { filterNames, sortNames } from './sliced-names.ts'

const cachedLengthMin = 1000
/** A list of this length is reloaded at most once per `staleMs`, however often it changes. */
const staleLengthMin = 10_000
const staleMs = 5000
const unusedMs = 60_000
/** The estimated heap size of a name, besides its characters. */
const nameBytes = 32

interface CachedList {
  readonly stat: Stat
  readonly names: readonly string[]
  readonly bytes: number
  readonly loadedAtMs: number
  readonly expiry: NodeJS.Timeout
  filtered?: { readonly filter: string; readonly names: Promise<readonly string[]> }
}

export interface ChildList {
  readonly stat: Stat
  readonly names: readonly string[]
  readonly isStale: boolean
}

export class ChildLists {
  readonly #listsByPath = new Map<string, CachedList>()
  readonly #cachedBytesMax: number
  #loading: Promise<unknown> = Promise.resolve()

  constructor(cachedBytesMax: number) {
    this.#cachedBytesMax = cachedBytesMax
  }

  async read(zk: UserClient, path: string, filter = ''): Promise<ChildList> {
    const current = await zk.exists(path)
    if (current === null) throw new ZooKeeperError('NoNode', { path })
    if (current.numChildren < cachedLengthMin) {
      const { names, stat } = await zk.lazyChildren(path)
      return { stat, names: await sortNames(await filterNames(names, filter)), isStale: false }
    }
    const list = this.#cached(path, current) ?? (await this.#loadInTurn(zk, path, current))
    const isStale = list.stat.pzxid < current.pzxid
    const stat = list.stat.pzxid > current.pzxid ? list.stat : current
    if (filter === '') return { stat, names: list.names, isStale }
    if (list.filtered?.filter !== filter)
      list.filtered = { filter, names: filterNames(list.names, filter) }
    return { stat, names: await list.filtered.names, isStale }
  }

  forget(path: string): void {
    clearTimeout(this.#listsByPath.get(path)?.expiry)
    this.#listsByPath.delete(path)
  }

  clear(): void {
    for (const path of this.#listsByPath.keys()) this.forget(path)
  }

  #cached(path: string, current: Stat): CachedList | undefined {
    const list = this.#listsByPath.get(path)
    if (list === undefined) return undefined
    const { czxid, ctime, aversion, pzxid } = list.stat
    if (czxid !== current.czxid || ctime !== current.ctime || aversion !== current.aversion)
      return undefined
    const mayBeStale =
      list.names.length >= staleLengthMin && performance.now() - list.loadedAtMs < staleMs
    if (pzxid !== current.pzxid && !mayBeStale) return undefined
    list.expiry.refresh()
    return list
  }

  #loadInTurn(zk: UserClient, path: string, current: Stat): Promise<CachedList> {
    const loaded = this.#loading.then(() => this.#cached(path, current) ?? this.#load(zk, path))
    this.#loading = loaded.then(() => undefined).catch(() => undefined)
    return loaded
  }

  async #load(zk: UserClient, path: string): Promise<CachedList> {
    const names: string[] = []
    let bytes = 0
    // The first page's Stat marks the list as stale if it changes while it is loaded.
    let stat: Stat | undefined
    for await (const page of zk.childrenPages(path, { limit: childNamesPerPageMax })) {
      stat ??= page.stat
      names.push(...page.children)
      for (const name of page.children) bytes += nameBytes + name.length
      await setImmediate()
    }
    this.forget(path)
    let total = [...this.#listsByPath.values()].reduce((sum, list) => sum + list.bytes, bytes)
    for (const [oldest, list] of this.#listsByPath) {
      if (total <= this.#cachedBytesMax) break
      total -= list.bytes
      this.forget(oldest)
    }
    const expiry = setTimeout(() => this.forget(path), unusedMs).unref()
    const list = { stat: stat!, names, bytes, loadedAtMs: performance.now(), expiry }
    this.#listsByPath.set(path, list)
    return list
  }
}
