/**
 * What a plan has seen of the tree. Each node is read once, and its Stat no later than its value, so a write that depends on that Stat
 * fails if the value was newer. Values stay in memory up to a limit, and beyond it only their hashes do.
 */
import { hash } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'
import { type Acl, type Stat, ZooKeeperError } from '@quorate/client'
import { readNodes } from '@quorate/client/nodes/node-reads'
import { unless } from '@quorate/client/zookeeper-error'
import { parentOf } from '@quorate/protocol/client/path-relations'
import { depthOf, inParallel, kindOf } from '../undo/node-states.ts'
import type { Client, ExportedNode } from './export-format.ts'

export interface SeenNode {
  /** Undefined if the client may not read even that. */
  readonly stat:
    | Pick<Stat, 'czxid' | 'version' | 'aversion' | 'dataLength' | 'numChildren'>
    | undefined
  readonly acl: readonly Acl[] | undefined
  /** Apache ZooKeeper reports container and TTL nodes as persistent. */
  readonly type: ExportedNode['type'] | 'ephemeral'
  /** Undefined if the client may not read it. If there is a `hash`, it is only the start of the value. */
  readonly value: Uint8Array | null | undefined
  readonly hash: string | undefined
}

interface ValueLimits {
  /** The memory for whole values. */
  readonly keptBytesMax: number
  /** How much of any other value is kept. */
  readonly startBytes: number
}

/** Enough for the differences that anybody reads, and for the start by which a recipe's record is recognised. */
export const shownValueLimits: ValueLimits = { keptBytesMax: 64 * 1_048_576, startBytes: 1_024 }

/** A node as the server has sent it. */
interface Reading {
  readonly path: string
  readonly stat: Stat | undefined
  readonly acl?: readonly Acl[] | undefined
  readonly type?: string | undefined
  value?: Uint8Array | null | undefined
}

/** The nodes that are read at a time. They can have 16 MiB of short values. */
const chunkCount = 1_024
const shortBytesMax = 16 * 1_024
const inFlightBytesMax = 16 * 1_048_576
/** An estimate of the memory for a kept value without its bytes. */
const keptValueBytes = 256
const noBytes = new Uint8Array(0)

export class LiveTree {
  readonly #zk: Client
  readonly #startBytes: number
  readonly #nodeByPath = new Map<string, SeenNode>()
  #spareBytes: number
  /** Neighbours mostly have the same ACL, which is then kept once. */
  #lastAcl: readonly Acl[] | undefined

  constructor(zk: Client, limits: ValueLimits = { keptBytesMax: 0, startBytes: 0 }) {
    this.#zk = zk
    this.#spareBytes = limits.keptBytesMax
    this.#startBytes = limits.startBytes
  }

  /** Undefined if the node was absent. */
  get(path: string): SeenNode | undefined {
    return this.#nodeByPath.get(path)
  }

  get hasEphemeral(): boolean {
    return this.#nodeByPath.values().some(({ type }) => type === 'ephemeral')
  }

  /** Reads the root and its ancestors up to the first that exists, and then those of `paths` whose parents have children. */
  async readSubtree(root: string, paths: Iterable<string>): Promise<void> {
    await this.#zk.sync()
    await this.read([root, parentOf(root)].slice(0, root === '/' ? 1 : 2))
    for (let at = parentOf(root); at !== '/' && !this.get(at); at = parentOf(at))
      await this.read([parentOf(at)])
    if (!this.#mayHaveChildren(root)) return
    const pathsByDepth = Map.groupBy(paths, depthOf)
    for (let depth = depthOf(root) + 1; pathsByDepth.has(depth); depth++)
      await this.read(pathsByDepth.get(depth)!.filter((it) => this.#mayHaveChildren(parentOf(it))))
  }

  /** Reads the nodes that have not been seen yet. */
  async read(paths: readonly string[]): Promise<void> {
    const unseen = paths.filter((path) => !this.#nodeByPath.has(path))
    for (let at = 0; at < unseen.length; at += chunkCount) {
      let group: Reading[] = []
      let bytes = 0
      for (const reading of await this.#readHeads(unseen.slice(at, at + chunkCount))) {
        if (reading === undefined) continue
        if (reading.value !== undefined || reading.stat === undefined) this.#keep(reading)
        else if (group.push(reading) && (bytes += reading.stat.dataLength) > inFlightBytesMax) {
          await this.#readValues(group)
          group = []
          bytes = 0
        }
      }
      await this.#readValues(group)
    }
  }

  /** The names of the children of seen nodes. A node that the client may not list has none. */
  async list(paths: readonly string[]): Promise<ReadonlyMap<string, readonly string[]>> {
    const namesByPath = new Map<string, readonly string[]>()
    await inParallel(
      paths.filter((path) => this.#mayHaveChildren(path)),
      async (path) => {
        const names = await unless(this.#zk.children(path), 'NoNode', 'NoAuth')
        namesByPath.set(path, names?.toSorted() ?? [])
      },
    )
    return namesByPath
  }

  #mayHaveChildren(path: string): boolean {
    const node = this.get(path)
    return node !== undefined && node.stat?.numChildren !== 0
  }

  /** A Quorate server answers for many nodes at once, and adds the types and the short values. */
  async #readHeads(paths: readonly string[]): Promise<readonly (Reading | undefined)[]> {
    const results = await readNodes(this.#zk, paths, shortBytesMax)
    return await Promise.all(
      paths.map(async (path, at) => {
        const result = results?.[at]
        if (result instanceof ZooKeeperError && result.code === 'NoNode') return undefined
        if (result === undefined || result instanceof Error) return await this.#readHead(path)
        const { stat, acl, data, nodeType } = result
        const value = stat.dataLength > shortBytesMax ? undefined : data
        return { path, stat, acl, value, type: kindOf(nodeType)?.type }
      }),
    )
  }

  async #readHead(path: string): Promise<Reading | undefined> {
    const read = async (): Promise<Reading | undefined> => {
      const secured = await unless(this.#zk.getAcl(path), 'NoAuth')
      if (secured !== undefined) return { path, ...secured }
      const stat = await unless(this.#zk.exists(path), 'NoAuth')
      return stat === null ? undefined : { path, stat }
    }
    return await unless(read(), 'NoNode')
  }

  async #readValues(readings: readonly Reading[]): Promise<void> {
    const read = async (reading: Reading): Promise<void> =>
      this.#keep({ ...reading, value: await unless(this.#zk.get(reading.path), 'NoAuth') })
    await Promise.all(readings.map((reading) => unless(read(reading), 'NoNode')))
  }

  #keep({ path, stat, acl, type, value }: Reading): void {
    if (!isDeepStrictEqual(acl, this.#lastAcl)) this.#lastAcl = acl
    const isWhole = !value?.length || (this.#spareBytes -= keptValueBytes + value.length) >= 0
    this.#nodeByPath.set(path, {
      stat: stat && {
        czxid: stat.czxid,
        version: stat.version,
        aversion: stat.aversion,
        dataLength: stat.dataLength,
        numChildren: stat.numChildren,
      },
      acl: this.#lastAcl,
      type: (type ?? (stat?.ephemeralOwner ? 'ephemeral' : 'persistent')) as SeenNode['type'],
      value: value && copyOf(value, isWhole ? value.length : this.#startBytes),
      hash: isWhole ? undefined : hashOf(value),
    })
  }
}

/** Null and an empty value differ. A value that the client may not read equals none. */
export function hasValue(node: SeenNode, data: Uint8Array | null): boolean {
  if (!node.value || data === null) return node.value === data
  if (node.hash === undefined) return Buffer.compare(node.value, data) === 0
  return node.hash === hashOf(data)
}

export function hashOf(value: Uint8Array): string {
  return hash('sha256', value, 'base64')
}

/** A view would keep its whole reply in memory. */
function copyOf(value: Uint8Array, length: number): Uint8Array {
  return length === 0 ? noBytes : new Uint8Array(value.subarray(0, length))
}
