/**
 * Writes imported nodes, with a bounded number of requests in flight. A session's requests are executed in order, so a parent exists
 * before its children.
 *
 * A node's ACL may forbid creating its children or raising its counter. Such a node is created with one more entry, for the importing user alone, and gets
 * its exact ACL at the end.
 */
import { isDeepStrictEqual } from 'node:util'
import { type Acl, openAcl, Perms, ZooKeeperError } from '@quorate/client'
import { hasCode, unless } from '@quorate/client/zookeeper-error'
import { parentOf } from '@quorate/protocol/client/path-relations'
import { isAbove, nodeExists } from '../undo/node-states.ts'
import { createAtVersion, setAtVersion } from '../undo/node-versions.ts'
import { type CounterLimits, raiseCounter } from '../undo/sequence-counters.ts'
import type { Client, ExportedNode } from './export-format.ts'

export const existingChoices = ['fail', 'skip', 'overwrite'] as const
export type Existing = (typeof existingChoices)[number]
type Options = CounterLimits & { readonly existing: Existing }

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
  #inFlightBytes = 0
  #ownId: Acl['id'] | undefined

  constructor(zk: Client, options: Options, isAuthenticated: boolean) {
    this.#zk = zk
    this.#options = options
    this.#ownId = isAuthenticated ? { scheme: 'auth', id: '' } : undefined
  }

  /** Resolves when another write may be started. */
  async write(node: ExportedNode, hasChildren: boolean): Promise<void> {
    // A long value may take several requests, which the node's children must not overtake.
    const isLong =
      Boolean(node.version) && (node.data?.length ?? 0) > this.#options.requestBytesMax / 2
    const grant = await this.#prepare(node, hasChildren, isLong)
    await this.#track(this.#put(node, grant), node.path.length + (node.data?.length ?? 0))
    if (isLong) await this.#inFlight.at(-1)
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

  async #track(work: Promise<void>, bytes = 0): Promise<void> {
    // Replies can settle out of order, and a parent's error explains those of its children.
    const settled = Promise.allSettled([work, this.#inFlight.at(-1)])
    this.#inFlightBytes += bytes
    this.#inFlight.push(
      settled.then(([it]) => {
        this.failure ??= 'reason' in it ? it.reason : undefined
        this.#inFlightBytes -= bytes
      }),
    )
    const countMax = this.#options.existing === 'overwrite' ? overwritesInFlightMax : inFlightMax
    while (this.#inFlight.length >= countMax || this.#inFlightBytes > inFlightBytesMax)
      await this.#inFlight.shift()
  }

  async #put(node: ExportedNode, grant: Acl | undefined): Promise<void> {
    const { path, data, acl = openAcl, type, ttl, version = 0 } = node
    if (path === '/') return this.#handleExisting(node)
    try {
      const kind = { type, ...(ttl !== undefined && { ttl }) }
      const created = { path, value: data, acl: grant ? [...acl, grant] : acl, kind, version }
      await createAtVersion(this.#zk, created, this.#options)
    } catch (error) {
      if (grant !== undefined && error instanceof ZooKeeperError && error.applied === 'unknown')
        this.unsecuredPaths.push(path)
      if (this.#options.existing === 'fail') throw error
      // NoAuth may hide an existing node, because the server checks the parent's ACL before it looks for the node.
      const exists =
        hasCode(error, 'NodeExists') ||
        (hasCode(error, 'NoAuth') && (await nodeExists(this.#zk, path)))
      if (exists) return this.#handleExisting(node)
      throw error
    }
    this.createdCount++
    if (grant !== undefined) this.#finalAcls.push({ path, acl })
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
