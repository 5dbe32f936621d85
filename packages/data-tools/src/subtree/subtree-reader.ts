/**
 * Reads a subtree depth first, in sorted order. It is not an atomic view.
 *
 * A node is read in two steps. The first reads its ACL and its Stat, which shows how large the rest is and whether there are children to
 * list. So thousands of small nodes can be read ahead, while the memory for large ones stays bounded. A Quorate server answers the first
 * step for many nodes at once, and adds the type and a short value, so that most leaves need no second one.
 */
import { type Acl, type Stat, ZooKeeperError } from '@quorate/client'
import { readNodes } from '@quorate/client/nodes/node-reads'
import { childPath } from '@quorate/client/nodes/subtree'
import { unless } from '@quorate/client/zookeeper-error'
import type { GetNodeResponse } from '@quorate/protocol/client/node-type'
import { reasonOf } from '../reporting.ts'
import { isMasked } from '../undo/interim-acl.ts'
import { kindOf, type NodeState, sequenceOf } from '../undo/node-states.ts'
import type { Client, ExportedNode } from './export-format.ts'
import { SubtreeError } from './subtree-error.ts'

export interface ReaderOptions {
  readonly readsAcls: boolean
  /** The remedy for an ACL whose hashes are hidden. */
  readonly maskedAdvice: string
  readonly isExcluded: (path: string) => boolean
  /** Called for a node that is left out with its descendants. It may throw to end the export. */
  readonly unreadable: (path: string, reason: string, cause: unknown) => void
}

/** The result of the first step. */
interface Head {
  readonly stat: Stat
  readonly acl?: readonly Acl[] | undefined
}

type Reading =
  | { readonly type: 'node'; readonly node: ExportedNode }
  | { readonly type: 'ephemeral' | 'missing' }
  | { readonly type: 'unreadable'; readonly reason: string; readonly cause?: unknown }
  | { readonly type: 'failed'; readonly cause: unknown }

/** A node that has not been passed on yet. The entries form a list in the order of the export. */
interface Entry {
  readonly path: string
  next: Entry | undefined
  isInFlight: boolean
  /** Its share of the limit on reading ahead. */
  bytes: number
  head: Head | undefined
  reading: Reading | undefined
}

/** With several batches in flight, the server answers one while the client handles another. */
const batchesInFlightMax = 4
const stepsPerBatch = 256
const readAheadBytesMax = 32 * 1_048_576
/** Estimates of the memory for a node without its path and value, and for a child in the list. */
const nodeBytes = 512
const childBytes = 128
/** The longest value in a first step. The batches in flight can have 16 MiB of them. */
const shortBytesMax = 16 * 1_024

export class SubtreeReader {
  ephemeralCount = 0
  /** False once a server has turned out not to report container and TTL nodes. */
  knowsTypes = true
  readonly #zk: Client
  readonly #options: ReaderOptions
  #readAheadBytes = 0

  constructor(zk: Client, options: ReaderOptions) {
    this.#zk = zk
    this.#options = options
  }

  /** Yields the nodes in runs, which may be empty. @throws SubtreeError */
  async *nodes(root: string): AsyncGenerator<readonly ExportedNode[]> {
    const batches: Promise<unknown>[] = []
    let first: Entry | undefined = entryOf(root, undefined)
    while (first !== undefined) {
      while (batches.length < batchesInFlightMax) {
        const entries = this.#nextBatch(first)
        if (entries.length === 0) break
        batches.push(this.#advance(entries))
      }
      await batches.shift()
      const nodes: ExportedNode[] = []
      for (; first?.reading !== undefined; first = first.next) {
        const { path, reading, bytes } = first
        this.#readAheadBytes -= bytes
        if (reading.type === 'node') nodes.push(reading.node)
        else this.#leaveOut(path, reading, root)
        // An entry that has waited is in the old generation, from where it would keep these alive until the next full collection.
        first.head = first.reading = undefined
      }
      yield nodes
    }
  }

  /** The earliest entries that have a step to take. The first entry is exempt from the limit, because all others wait for it. */
  #nextBatch(first: Entry): Entry[] {
    const entries: Entry[] = []
    for (let at: Entry | undefined = first; at && entries.length < stepsPerBatch; at = at.next) {
      if (at.isInFlight || at.reading !== undefined) continue
      const stat = at.head?.stat
      const bytes = stat
        ? stat.dataLength + stat.numChildren * childBytes
        : nodeBytes + at.path.length
      if (at !== first && this.#readAheadBytes + bytes > readAheadBytesMax) break
      this.#hold(at, bytes)
      at.isInFlight = true
      entries.push(at)
    }
    return entries
  }

  #hold(entry: Entry, bytes: number): void {
    this.#readAheadBytes += bytes
    entry.bytes += bytes
  }

  /** Takes one step for each entry. It does not reject. */
  async #advance(entries: readonly Entry[]): Promise<void> {
    const unread = entries.filter(({ head }) => head === undefined)
    const others = entries.filter(({ head }) => head !== undefined)
    await Promise.all([this.#readHeads(unread), ...others.map((entry) => this.#step(entry))])
    for (const entry of entries) entry.isInFlight = false
  }

  async #readHeads(entries: readonly Entry[]): Promise<void> {
    const paths = entries.map(({ path }) => path)
    const results = await readNodes(this.#zk, paths, shortBytesMax).catch((error: unknown) =>
      paths.map(() => error as Error),
    )
    if (results === undefined) await Promise.all(entries.map((entry) => this.#step(entry)))
    else for (const [at, result] of results.entries()) this.#takeWhole(entries[at]!, result)
  }

  #takeWhole(entry: Entry, result: GetNodeResponse | Error): void {
    if (result instanceof Error) return void (entry.reading = failureOf(result))
    const { stat, data: value, nodeType } = result
    const acl = this.#options.readsAcls ? result.acl : undefined
    if (stat.numChildren > 0 || stat.dataLength > shortBytesMax) entry.head = { stat, acl }
    else {
      this.#hold(entry, stat.dataLength)
      entry.reading = readingOf(
        entry.path,
        { stat, acl, value, kind: kindOf(nodeType) },
        this.#options,
      )
    }
  }

  async #step(entry: Entry): Promise<void> {
    try {
      if (entry.head === undefined) entry.head = await this.#readHead(entry.path)
      else entry.reading = await this.#readRest(entry, entry.head)
    } catch (cause) {
      entry.reading = failureOf(cause)
    }
  }

  #readHead(path: string): Promise<Head> {
    if (this.#options.readsAcls) return this.#zk.getAcl(path)
    return this.#zk.exists(path).then((stat) => {
      if (stat === null) throw new ZooKeeperError('NoNode', { path })
      return { stat }
    })
  }

  /** Also adds the node's children to the list. */
  async #readRest(entry: Entry, head: Head): Promise<Reading> {
    const zk = this.#zk
    const { path } = entry
    // The Stat is read after the children, so that its counter covers them all.
    const [children, { value, stat }, kind] = await Promise.all([
      head.stat.numChildren > 0 ? zk.children(path) : undefined,
      zk.getWithStat(path),
      this.knowsTypes ? this.#typeOf(path) : undefined,
    ])
    // A value must not be exported with an earlier ACL, which may be wider.
    const isCurrent = stat.czxid === head.stat.czxid && stat.aversion === head.stat.aversion
    const { acl } = isCurrent ? head : await this.#readHead(path)
    const reading = readingOf(path, { stat, acl, value, kind }, this.#options)
    for (const name of reading.type === 'node' ? (children ?? []).toSorted().toReversed() : []) {
      const child = childPath(path, name)
      if (!this.#options.isExcluded(child)) entry.next = entryOf(child, entry.next)
    }
    return reading
  }

  async #typeOf(path: string): Promise<NodeState['kind']> {
    const type = await unless(this.#zk.nodeType(path), 'Unimplemented')
    if (type === undefined) this.knowsTypes = false
    return type
  }

  #leaveOut(path: string, reading: Exclude<Reading, { type: 'node' }>, root: string): void {
    if (reading.type === 'failed')
      throw new SubtreeError(
        'SERVER_UNREACHABLE',
        `Cannot read ${path}: ${reasonOf(reading.cause)}.`,
        reading.cause,
      )
    if (path === root) {
      const other = reading.type === 'missing' ? 'it does not exist' : 'it is an ephemeral node'
      throw new SubtreeError(
        'EXPORT_UNREADABLE',
        `Cannot export ${path}: ${reading.type === 'unreadable' ? reading.reason : other}.`,
        reading.type === 'unreadable' ? reading.cause : undefined,
      )
    }
    if (reading.type === 'unreadable') this.#options.unreadable(path, reading.reason, reading.cause)
    else if (reading.type === 'ephemeral') this.ephemeralCount++
  }
}

function entryOf(path: string, next: Entry | undefined): Entry {
  return { path, next, isInFlight: false, bytes: 0, head: undefined, reading: undefined }
}

function readingOf(
  path: string,
  { stat, acl, value, kind }: Head & Omit<NodeState, 'acl'>,
  { maskedAdvice }: ReaderOptions,
): Reading {
  const type = kind?.type ?? (stat.ephemeralOwner === 0n ? 'persistent' : 'ephemeral')
  if (type === 'ephemeral') return { type }
  if (acl !== undefined && isMasked(acl))
    return {
      type: 'unreadable',
      reason: `the server shows the hashes in its ACL only with the admin permission. ${maskedAdvice}`,
    }
  const node = {
    path,
    data: value,
    acl: acl?.length === 0 ? undefined : acl,
    type: type as ExportedNode['type'],
    ttl: kind?.ttl,
    version: stat.version,
    sequence: sequenceOf(stat),
  }
  return { type: 'node', node }
}

function failureOf(cause: unknown): Reading {
  const code = cause instanceof ZooKeeperError ? cause.code : undefined
  if (code === 'NoNode') return { type: 'missing' }
  if (code !== 'NoAuth') return { type: 'failed', cause }
  const reason = 'its ACL does not grant the read permission, or no grant covers it'
  return { type: 'unreadable', reason, cause }
}
