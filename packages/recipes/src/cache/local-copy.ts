/**
 * The nodes of a cache and the zxid that they reflect. A source passes in the states that it learns of, and the copy reports those that
 * differ from what it has. So a full load reports only the differences, and no change is reported twice.
 */
import { type Stat, type ValueCodec, ZooKeeperError, type Zxid } from '@quorate/client/core'
import type { CacheChange } from './cache-change.ts'
import { type NodeStat, NodeTable, TableNode } from './node-table.ts'

/** The placeholder Stat of a node that cannot be read. */
const unreadStat: NodeStat = { version: -1, czxid: -1, mzxid: -1, mtime: -1, ephemeralOwner: 0n }

export class LocalCopy<V> {
  readonly table: NodeTable<V> = new NodeTable<V>()
  readonly #codec: Pick<ValueCodec<V>, 'decode'>
  readonly #listener: CopyListener<V>
  /** Counts the full loads. */
  #load = 0
  #isLoading = false
  #isReady = false
  #isExact = false
  #zxid: Zxid = 0

  constructor(codec: Pick<ValueCodec<V>, 'decode'>, listener: CopyListener<V>) {
    this.#codec = codec
    this.#listener = listener
  }

  /** The number of the latest full load. */
  get load(): number {
    return this.#load
  }

  get isLoading(): boolean {
    return this.#isLoading
  }

  get isReady(): boolean {
    return this.#isReady
  }

  get isExact(): boolean {
    return this.#isExact
  }

  get zxid(): Zxid {
    return this.#zxid
  }

  beginLoad(): void {
    this.#load++
    this.#isLoading = true
    this.#isExact = false
  }

  /** Removes the nodes that the load did not find. */
  endLoad(): void {
    for (const node of this.table.all()) if (node.seenIn !== this.#load) this.remove(node.path)
    this.#isLoading = false
  }

  /** Records that the copy includes every change up to `zxid`. @param isExact whether it includes no later one */
  reached(zxid: Zxid, isExact: boolean): void {
    this.#zxid = zxid
    this.#isExact = isExact
    this.#isReady = true
  }

  markInexact(): void {
    this.#isExact = false
  }

  isUnreadable(path: string): boolean {
    return this.table.get(path)?.mzxid === unreadStat.mzxid
  }

  put(path: string, bytes: Uint8Array | null, stat: Stat): void {
    const known = this.table.get(path)
    if (known?.isAt(stat)) {
      known.seenIn = this.#load
      return
    }
    this.#isExact = false
    const old = known?.isValid ? known : undefined
    let value: V
    try {
      value = this.#codec.decode(bytes)
    } catch (cause) {
      this.#storeInvalid(path, stat)
      const error = new ZooKeeperError('InvalidValue', { path, cause })
      this.#listener.changed({ type: 'invalid', path, error, old }, known !== undefined)
      return
    }
    const node = new TableNode(path, { value, isValid: true, stat }, this.#load)
    this.#store(node)
    this.#listener.changed(
      old === undefined ? { type: 'added', path, node } : { type: 'changed', path, node, old },
      known !== undefined,
    )
  }

  putUnreadable(path: string, error: ZooKeeperError): void {
    const known = this.table.get(path)
    const wasReported = this.isUnreadable(path)
    this.#storeInvalid(path, unreadStat)
    const old = known?.isValid ? known : undefined
    if (!wasReported)
      this.#listener.changed({ type: 'invalid', path, error, old }, known !== undefined)
  }

  remove(path: string): void {
    const known = this.table.get(path)
    if (known === undefined) return
    this.#isExact = false
    this.table.remove(path)
    this.#listener.changed({ type: 'removed', path, old: known.isValid ? known : undefined }, true)
  }

  #storeInvalid(path: string, stat: NodeStat): void {
    const value = undefined as unknown as V
    this.#store(new TableNode<V>(path, { value, isValid: false, stat }, this.#load))
  }

  #store(node: TableNode<V>): void {
    this.table.put(node)
    this.#listener.stored()
  }
}

export interface CopyListener<V> {
  /** Called before the node's change is reported. */
  stored(): void
  /** @param wasThere whether there was a node before, valid or not */
  changed(change: CacheChange<V>, wasThere: boolean): void
}
