/**
 * Writes imported nodes, with a bounded number of requests in flight. A session's requests are executed in order, so a parent exists
 * before its children.
 *
 * Nodes are created in multis until the server refuses one, for example because a node exists or the multi spans partition units. From
 * then on, each node gets its own request, beginning with those of the refused multis, so that an error names its node.
 *
 * A node's ACL may forbid creating its children or raising its counter. Such a node is created with one more entry, for the importing user alone, and gets
 * its exact ACL at the end.
 */
import { isDeepStrictEqual } from 'node:util'
import { type Acl, openAcl, Perms, ZooKeeperError } from '@quorate/client'
import { commitMulti } from '@quorate/client/changes/undo-calls'
import { hasCode, unless } from '@quorate/client/zookeeper-error'
import type { MultiOp } from '@quorate/protocol/client/multi-records'
import { parentOf } from '@quorate/protocol/client/path-relations'
import { isAbove, nodeExists, type NodeState } from '../undo/node-states.ts'
import { createAtVersion, setAtVersion } from '../undo/node-versions.ts'
import { type CounterLimits, raiseCounter } from '../undo/sequence-counters.ts'
import { bytesOf, createOf, raising } from '../undo/undo-batches.ts'
import type { Client, ExportedNode } from './export-format.ts'

export const existingChoices = ['fail', 'skip', 'overwrite'] as const
export type Existing = (typeof existingChoices)[number]
type Options = CounterLimits & { readonly existing: Existing }

interface Write {
  readonly node: ExportedNode
  /** The temporary ACL entry that the node needs. */
  readonly grant: Acl | undefined
}

interface Batch {
  readonly writes: Write[]
  readonly ops: MultiOp[]
  bytes: number
}

/** About 100 small nodes. It is far below any usual `jute.maxbuffer`, which the user may not have named. */
const batchBytesMax = 16 * 1_024
const batchesInFlightMax = 128
/** Enough that each fsync of the server covers hundreds of writes. */
const inFlightMax = 1_024
/** Each overwrite also reads the present value, whose size is unknown. */
const overwritesInFlightMax = 32
const inFlightBytesMax = 16 * 1_048_576

export class SubtreeWriter {
  createdCount = 0
  existingCount = 0
  /** The first error. Nothing but the final ACLs is written after it. */
  failure: unknown
  /** The nodes whose final ACL could not be set. */
  readonly unsecuredPaths: string[] = []
  /** The sequence counters that could not be raised. */
  readonly lowCounters: { readonly path: string; readonly reason: string }[] = []
  readonly #counters: { readonly path: string; readonly sequence: number }[] = []
  readonly #zk: Client
  readonly #options: Options
  readonly #inFlight: Promise<void>[] = []
  readonly #finalAcls: { readonly path: string; readonly acl: readonly Acl[] }[] = []
  /** The batches that are in flight or were refused, in their order. */
  readonly #unwritten = new Set<Batch>()
  #batch: Batch = { writes: [], ops: [], bytes: 0 }
  #isBatching = true
  #inFlightBytes = 0
  #ownId: Acl['id'] | undefined

  constructor(zk: Client, options: Options, isAuthenticated: boolean) {
    this.#zk = zk
    this.#options = options
    this.#ownId = isAuthenticated ? { scheme: 'auth', id: '' } : undefined
  }

  /** Resolves when another write may be started. */
  async write(node: ExportedNode, hasChildren: boolean): Promise<void> {
    const { chroot, requestBytesMax } = this.#options
    const { path, version = 0 } = node
    const write = { node, grant: await this.#prepare(node, hasChildren, this.#isLong(node)) }
    if (this.#isBatching && path !== '/') {
      const ops = raising(createOf(path, stateOf(write)), version, this.#options)
      const bytes = bytesOf(ops, chroot)
      if (bytes <= requestBytesMax / 2) {
        if (this.#batch.bytes + bytes > Math.min(batchBytesMax, requestBytesMax / 2))
          await this.#sendBatch()
        this.#batch.writes.push(write)
        this.#batch.ops.push(...ops)
        this.#batch.bytes += bytes
        return
      }
    }
    await this.#finishBatches()
    await this.#writeAlone(write)
  }

  /** Creates a node above the imported ones, unless it exists. It is not counted. @returns whether it was missing */
  async writeAncestor(node: Pick<ExportedNode, 'path' | 'acl' | 'sequence'>): Promise<boolean> {
    const { path, acl = openAcl } = node
    const grant = await this.#prepare(node, true)
    if (path === '/' || (await nodeExists(this.#zk, path))) return false
    await this.writeAncestor({ path: parentOf(path), acl })
    try {
      // Only the chroot can still be missing. It must not get a temporary entry, which would stay.
      const options = grant ? { acl: [...acl, grant] } : { acl, createParents: true }
      await this.#zk.create(path, new Uint8Array(0), options)
    } catch (error) {
      if (hasCode(error, 'NodeExists')) return false
      throw error
    }
    if (grant !== undefined) this.#finalAcls.push({ path, acl })
    return true
  }

  /** Call it after the last node, because each create raises a counter too. */
  async raiseCounters(): Promise<void> {
    await this.#finishBatches()
    await Promise.all(this.#inFlight.splice(0))
    for (const counter of this.#counters) {
      if (this.failure !== undefined) return
      const raise = async (): Promise<void> => {
        const reason = await raiseCounter(this.#zk, counter, this.#options)
        if (reason !== undefined) this.lowCounters.push({ path: counter.path, reason })
      }
      await this.#track(raise())
    }
  }

  /** Waits for all writes, and sets the final ACLs. Call it after a failure too. */
  async finish(): Promise<void> {
    await Promise.all(this.#inFlight.splice(0))
    let isConnected = true
    for (const { path, acl } of this.#finalAcls) {
      const set = async (): Promise<void> => {
        try {
          if (!isConnected) return void this.unsecuredPaths.push(path)
          await this.#zk.setAcl(path, acl)
        } catch (error) {
          if (hasCode(error, 'NoNode')) return
          isConnected &&= hasCode(error, 'NoAuth') || hasCode(error, 'InvalidACL')
          this.unsecuredPaths.push(path)
          throw error
        }
      }
      await this.#track(set())
    }
    await Promise.all(this.#inFlight.splice(0))
  }

  /** A long value may take several requests, which the node's children must not overtake. */
  #isLong({ version, data }: ExportedNode): boolean {
    return Boolean(version) && (data?.length ?? 0) > this.#options.requestBytesMax / 2
  }

  async #writeAlone(write: Write): Promise<void> {
    const { node } = write
    if (this.failure !== undefined) return
    await this.#track(this.#put(write), node.path.length + (node.data?.length ?? 0))
    if (this.#isLong(node)) await this.#inFlight.at(-1)
  }

  async #sendBatch(): Promise<void> {
    const batch = this.#batch
    if (batch.writes.length === 0 || this.failure !== undefined) return
    this.#batch = { writes: [], ops: [], bytes: 0 }
    this.#unwritten.add(batch)
    if (this.#isBatching) await this.#track(this.#commit(batch), batch.bytes, batchesInFlightMax)
  }

  async #commit(batch: Batch): Promise<void> {
    try {
      await commitMulti(this.#zk, batch.ops)
    } catch (error) {
      for (const write of batch.writes) this.#failed(write, error)
      if (!(error instanceof ZooKeeperError) || error.applied !== 'no' || error.retryable)
        throw error
      this.#isBatching = false
      return
    }
    this.#unwritten.delete(batch)
    for (const write of batch.writes) this.#created(write)
  }

  /** Afterwards, each node so far has been created or sent alone, unless there is a failure. */
  async #finishBatches(): Promise<void> {
    await this.#sendBatch()
    if (this.#unwritten.size === 0) return
    await Promise.all(this.#inFlight.splice(0))
    for (const { writes } of this.#unwritten)
      for (const write of writes) await this.#writeAlone(write)
    this.#unwritten.clear()
  }

  /** Notes the node's counter. @returns the temporary ACL entry that the node needs, if any */
  async #prepare(
    { path, acl = openAcl, sequence = 0 }: Pick<ExportedNode, 'path' | 'acl' | 'sequence'>,
    hasChildren: boolean,
    isLong = false,
  ): Promise<Acl | undefined> {
    if (sequence > 0) this.#counters.push({ path, sequence })
    else if (!hasChildren && !isLong) return undefined
    const needed = isLong ? Perms.all : sequence > 0 ? Perms.all & ~Perms.write : Perms.create
    const isOpen = acl.some(({ id, perms }) => id.scheme === 'world' && (perms & needed) === needed)
    return isOpen ? undefined : { perms: needed | Perms.admin, id: await this.#identity() }
  }

  async #track(
    work: Promise<void>,
    bytes = 0,
    countMax = this.#options.existing === 'overwrite' ? overwritesInFlightMax : inFlightMax,
  ): Promise<void> {
    const settle = async (): Promise<void> => {
      // Replies can settle out of order, and a parent's error explains those of its children.
      const [it] = await Promise.allSettled([work, this.#inFlight.at(-1)])
      this.failure ??= 'reason' in it ? it.reason : undefined
      this.#inFlightBytes -= bytes
    }
    this.#inFlightBytes += bytes
    this.#inFlight.push(settle())
    while (this.#inFlight.length >= countMax || this.#inFlightBytes > inFlightBytesMax)
      await this.#inFlight.shift()
  }

  async #put(write: Write): Promise<void> {
    const { node } = write
    const { path, version = 0 } = node
    if (path === '/') return this.#handleExisting(node)
    try {
      await createAtVersion(this.#zk, { path, version, ...stateOf(write) }, this.#options)
    } catch (error) {
      this.#failed(write, error)
      if (this.#options.existing === 'fail') throw error
      // NoAuth may hide an existing node, because the server checks the parent's ACL before it looks for the node.
      const exists =
        hasCode(error, 'NodeExists') ||
        (hasCode(error, 'NoAuth') && (await nodeExists(this.#zk, path)))
      if (exists) return this.#handleExisting(node)
      throw error
    }
    this.#created(write)
  }

  #created({ node: { path, acl = openAcl }, grant }: Write): void {
    this.createdCount++
    if (grant !== undefined) this.#finalAcls.push({ path, acl })
  }

  #failed({ node, grant }: Write, error: unknown): void {
    if (grant !== undefined && error instanceof ZooKeeperError && error.applied === 'unknown')
      this.unsecuredPaths.push(node.path)
  }

  /** Writes only what differs, so that a repeated import fires no watches. */
  async #handleExisting({ path, data, acl, version = 0 }: ExportedNode): Promise<void> {
    if (this.#options.existing === 'overwrite') {
      const [{ value, stat } = {}, secured] = await Promise.all([
        unless(this.#zk.getWithStat(path), 'NoAuth'),
        unless(this.#zk.getAcl(path), 'NoAuth'),
      ])
      const isSame = value && data ? Buffer.compare(value, data) === 0 : value === data
      const isRaised =
        stat &&
        isAbove(version, stat.version) &&
        (await setAtVersion(
          this.#zk,
          { path, data, version: stat.version },
          version,
          this.#options,
        ))
      if (!isRaised && !isSame) await this.#zk.set(path, data)
      if (acl !== undefined && !isDeepStrictEqual(secured?.acl, acl))
        this.#finalAcls.push({ path, acl })
    }
    this.existingCount++
  }

  /** A client without credentials is known only by its address. */
  async #identity(): Promise<Acl['id']> {
    if (this.#ownId !== undefined) return this.#ownId
    const address = (await this.#zk.whoAmI()).find(({ authScheme }) => authScheme === 'ip')
    return (this.#ownId = { scheme: 'ip', id: address?.user ?? '' })
  }
}

function stateOf({ node: { data, acl = openAcl, type, ttl }, grant }: Write): NodeState {
  const kind = ttl === undefined ? { type } : { type, ttl }
  return { value: data, acl: grant ? [...acl, grant] : acl, kind }
}
