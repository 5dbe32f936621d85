/**
 * Carries out a plan. It is one multi if that fits in a request and the servers accept it. Otherwise the writer says so first, and then
 * keeps a bounded number of requests in flight. A session's requests are executed in order, so a parent exists before its children.
 * Nothing is deleted until all other steps have succeeded.
 *
 * Steps then go in small multis until the server refuses one, for example because it spans partition units. From then on, each step gets
 * its own request, beginning with those of the refused multis, so that an error names its node.
 *
 * A new node's ACL may forbid creating its children or raising its counter. Such a node is created with one more entry, for this user
 * alone, and gets its exact ACL at the end.
 */
import { type Acl, openAcl, Perms, type Stat, ZooKeeperError } from '@quorate/client'
import { hasCode } from '@quorate/client/zookeeper-error'
import type { Progress } from '../reporting.ts'
import { type CounterLimits, raiseCounter } from '../undo/sequence-counters.ts'
import type { Client } from './export-format.ts'
import type { Existing } from './import-advice.ts'
import { LiveTree } from './live-tree.ts'
import { multiBytes, StepSender, type Write, writeOf } from './step-sender.ts'
import { changesOf, type Step, type WantedNode } from './subtree-plan.ts'

export interface WriterOptions extends CounterLimits {
  readonly isAuthenticated: boolean
  /** What becomes of a node that another client has created or changed since the plan. */
  readonly onConflict: Existing
  /** Called before the first write, if there is more than one transaction. */
  readonly splitting: (reason: string) => void
}

interface Batch {
  readonly writes: Write[]
  bytes: number
}

export const tooLargeReason = 'the change is larger than one request may be'
export const spansUnitsReason =
  'the servers refuse that, as they do if a change spans partition units'

/** About 100 small nodes. It is far below any usual `jute.maxbuffer`, which the user may not have named. */
const batchBytesMax = 16 * 1_024
const batchesInFlightMax = 128
/** Enough that each fsync of the server covers hundreds of writes. */
const inFlightMax = 1_024
const inFlightBytesMax = 16 * 1_048_576
/** A connection may break once by chance. A server that closes it twice has a lower request limit than the user has named. */
const attemptsMax = 2

export class SubtreeWriter {
  /** The steps that are done, without those for ancestors. */
  readonly countByAction: Record<Step['action'], number> = {
    create: 0,
    update: 0,
    keep: 0,
    delete: 0,
  }
  /** The lowest ancestor that was created. */
  createdAncestor: string | undefined
  /** Whether the steps were sent as one transaction. */
  isAtomic = true
  /** The first error. Nothing but the final ACLs is written after it. */
  failure: unknown
  /** The nodes whose final ACL could not be set. */
  readonly unsecuredPaths: string[] = []
  /** The sequence counters that could not be raised. */
  readonly lowCounters: { readonly path: string; readonly reason: string }[] = []
  readonly #counters: { readonly path: string; readonly sequence: number }[] = []
  readonly #zk: Client
  readonly #options: WriterOptions
  readonly #sender: StepSender
  readonly #inFlight: Promise<void>[] = []
  readonly #finalAcls: FinalAcl[] = []
  /** The batches that are in flight or were refused, in their order. */
  readonly #unwritten = new Set<Batch>()
  #batch: Batch = { writes: [], bytes: multiBytes }
  #isBatching = true
  #isDeleting = false
  #inFlightBytes = 0
  #ownId: Acl['id'] | undefined

  constructor(zk: Client, options: WriterOptions) {
    this.#zk = zk
    this.#options = options
    this.#sender = new StepSender(zk, options)
    this.#ownId = options.isAuthenticated ? { scheme: 'auth', id: '' } : undefined
  }

  /** It does not reject, but sets `failure`. */
  async run(steps: Iterable<Step>, progress: Progress, total: number): Promise<void> {
    try {
      for (const step of steps) {
        if (this.failure !== undefined) break
        await this.#add(step)
        const { create, update, keep, delete: deleted } = this.countByAction
        progress.update({ done: create + update + keep + deleted, total, unit: 'nodes' })
      }
      if (this.isAtomic) await this.#commitWhole()
      await this.#drain()
      await this.#raiseCounters()
    } catch (error) {
      await Promise.all(this.#inFlight.splice(0))
      this.failure ??= error
    } finally {
      await this.#setFinalAcls()
      progress.end()
    }
  }

  async #add(step: Step): Promise<void> {
    const { sequence = 0 } = step.action === 'delete' ? {} : step.node
    if (sequence > 0) this.#counters.push({ path: step.path, sequence })
    if (step.action === 'keep') return this.#count(step)
    const grant = step.action === 'create' ? await this.#grantFor(step.node) : undefined
    const write = writeOf(step, grant, this.#options)
    if (!this.isAtomic) return await this.#stream(write)
    this.#batch.writes.push(write)
    this.#batch.bytes += write.bytes
    if (this.#batch.writes.length > 1 && this.#batch.bytes > this.#options.requestBytesMax)
      await this.#split(tooLargeReason)
  }

  async #commitWhole(): Promise<void> {
    const { writes } = this.#batch
    if (writes.length > 1 && !writes.every((write) => this.#sender.fits(write)))
      return await this.#split('the chroot must be created first')
    for (let attempt = 1; writes.length > 0; attempt++) {
      const refusal = await this.#attempt(writes)
      if (refusal === undefined) break
      if (refusal.code === 'BadArguments' && writes.length > 1)
        return await this.#split(spansUnitsReason)
      if (writes.some(({ step }) => step.path === refusal.path && this.#tolerates(refusal, step))) {
        const event = refusal.code === 'NodeExists' ? 'created' : 'changed'
        return await this.#split(`another client has just ${event} ${refusal.path}`)
      }
      if (!isLost(refusal)) throw refusal
      if (attempt < attemptsMax) continue
      if (this.#batch.bytes <= batchBytesMax || writes.length === 1) throw refusal
      return await this.#split(
        'the server closes the connection, so its jute.maxbuffer may be lower',
      )
    }
    for (const write of this.#takeBatch().writes) this.#done(write)
  }

  /** @returns why the writes were certainly not applied, or undefined if they were */
  async #attempt(writes: readonly Write[]): Promise<ZooKeeperError | undefined> {
    try {
      await (writes.length === 1 ? this.#sender.sendAlone(writes[0]!) : this.#sender.commit(writes))
      return undefined
    } catch (error) {
      if (!(error instanceof ZooKeeperError)) throw error
      if (error.applied === 'no') return error
      const answer = await this.#sender.wasApplied(writes).catch(() => 'unknown')
      if (answer === 'yes') return undefined
      if (answer === 'no') return new ZooKeeperError(error.code, { cause: error })
      for (const write of writes) this.#failed(write, error)
      throw error
    }
  }

  /** Whether the error shows a change by another client that is no reason to fail. */
  #tolerates(error: unknown, step: Step): boolean {
    const { onConflict } = this.#options
    if (step.action !== 'create') return onConflict === 'overwrite' && hasCode(error, 'BadVersion')
    return hasCode(error, 'NodeExists') && (onConflict !== 'fail' || step.node.isAncestor === true)
  }

  /** Only a write that raises a version has to depend on the node's state, if conflicts are overwritten. */
  #relaxed(write: Write): Write {
    const { step } = write
    if (this.#options.onConflict !== 'overwrite' || step.action !== 'update') return write
    if (step.changes.includes('version')) return write
    return writeOf({ ...step, seen: { ...step.seen, stat: undefined } }, undefined, this.#options)
  }

  async #split(reason: string): Promise<void> {
    this.isAtomic = false
    this.#options.splitting(reason)
    for (const write of this.#takeBatch().writes) await this.#stream(write)
  }

  #takeBatch(): Batch {
    const batch = this.#batch
    this.#batch = { writes: [], bytes: multiBytes }
    return batch
  }

  /** Resolves when another write may be started. */
  async #stream(planned: Write): Promise<void> {
    const write = this.#relaxed(planned)
    if (write.step.action === 'delete' && !this.#isDeleting) {
      this.#isDeleting = true
      await this.#drain()
    }
    const bytesMax = this.#options.requestBytesMax / 2
    if (this.#isBatching && write.bytes <= bytesMax && this.#sender.fits(write)) {
      if (this.#batch.bytes + write.bytes > Math.min(batchBytesMax, bytesMax))
        await this.#sendBatch()
      this.#batch.writes.push(write)
      this.#batch.bytes += write.bytes
      return
    }
    await this.#finishBatches()
    await this.#writeAlone(write)
  }

  async #drain(): Promise<void> {
    await this.#finishBatches()
    await Promise.all(this.#inFlight.splice(0))
  }

  async #writeAlone(write: Write): Promise<void> {
    if (this.failure !== undefined) return
    const needsOrder = !this.#sender.fits(write) || this.#sender.needsOrder([write])
    await this.#track(this.#put(write), write.bytes)
    if (needsOrder) await this.#inFlight.at(-1)
  }

  async #sendBatch(): Promise<void> {
    const batch = this.#takeBatch()
    if (batch.writes.length === 0 || this.failure !== undefined) return
    this.#unwritten.add(batch)
    if (!this.#isBatching) return
    const needsOrder = this.#sender.needsOrder(batch.writes)
    await this.#track(this.#commit(batch), batch.bytes, batchesInFlightMax)
    if (needsOrder) await this.#inFlight.at(-1)
  }

  async #commit(batch: Batch): Promise<void> {
    try {
      await this.#sender.commit(batch.writes)
    } catch (error) {
      for (const write of batch.writes) this.#failed(write, error)
      if (!(error instanceof ZooKeeperError) || error.applied !== 'no' || error.retryable)
        throw error
      this.#isBatching = false
      return
    }
    this.#unwritten.delete(batch)
    for (const write of batch.writes) this.#done(write)
  }

  /** Afterwards, each step so far is done or has been sent alone, unless there is a failure. */
  async #finishBatches(): Promise<void> {
    await this.#sendBatch()
    if (this.#unwritten.size === 0) return
    await Promise.all(this.#inFlight.splice(0))
    for (const { writes } of this.#unwritten)
      for (const write of writes) await this.#writeAlone(write)
    this.#unwritten.clear()
  }

  async #put(write: Write): Promise<void> {
    const { step } = write
    try {
      await this.#sender.sendAlone(write)
    } catch (error) {
      this.#failed(write, error)
      if (step.action !== 'delete' && this.#tolerates(error, step))
        return await this.#resolveConflict(step)
      if (step.action !== 'delete' || !hasCode(error, 'NoNode')) throw error
    }
    this.#done(write)
  }

  /** Keeps the node, or compares it again and overwrites what differs, apart from its version. */
  async #resolveConflict(step: Exclude<Step, { action: 'delete' }>): Promise<void> {
    const { path, node } = step
    if (this.#options.onConflict !== 'overwrite' || node.isAncestor)
      return this.#count(step, 'keep')
    const live = new LiveTree(this.#zk)
    await live.read([path])
    const seen = live.get(path)
    if (seen === undefined) throw new ZooKeeperError('NoNode', { path })
    const changes = changesOf({ ...node, version: 0 }, seen)
    const update = { action: 'update', path, node, seen, changes } as const
    const write = this.#relaxed(writeOf(update, undefined, this.#options))
    await this.#sender.sendAlone(write)
    this.#done(write)
  }

  #done({ step, grant }: Write): void {
    this.#count(step)
    const { path } = step
    if (step.action === 'create' && step.node.isAncestor) this.createdAncestor = path
    if (step.action === 'create' && grant !== undefined)
      this.#finalAcls.push({ path, acl: step.node.acl!, aversion: 0, czxid: undefined })
    if (step.action === 'update' && step.changes.includes('ACL')) {
      const { aversion = -1, czxid } = step.seen.stat ?? {}
      this.#finalAcls.push({ path, acl: step.node.acl!, aversion, czxid })
    }
  }

  #count(step: Step, action = step.action): void {
    if (step.action === 'delete' || !step.node.isAncestor) this.countByAction[action]++
  }

  #failed({ step, grant }: Write, error: unknown): void {
    if (grant !== undefined && error instanceof ZooKeeperError && error.applied === 'unknown')
      this.unsecuredPaths.push(step.path)
  }

  /** It comes after the last step, because each create raises a counter too. */
  async #raiseCounters(): Promise<void> {
    for (const counter of this.#counters) {
      if (this.failure !== undefined) return
      const raise = async (): Promise<void> => {
        const reason = await raiseCounter(this.#zk, counter, this.#options)
        if (reason !== undefined) this.lowCounters.push({ path: counter.path, reason })
      }
      await this.#track(raise())
    }
  }

  /** Waits for all writes first. It runs after a failure too. */
  async #setFinalAcls(): Promise<void> {
    await Promise.all(this.#inFlight.splice(0))
    let isConnected = true
    for (const { path, acl, aversion, czxid } of this.#finalAcls) {
      const set = async (): Promise<void> => {
        try {
          if (!isConnected) return void this.unsecuredPaths.push(path)
          if (this.#options.onConflict === 'overwrite')
            return void (await this.#zk.setAcl(path, acl))
          if (czxid !== undefined && (await this.#zk.getAcl(path)).stat.czxid !== czxid)
            throw new ZooKeeperError('BadVersion', { path })
          await this.#zk.setAcl(path, acl, { version: aversion })
        } catch (error) {
          if (hasCode(error, 'NoNode')) return
          isConnected &&= error instanceof ZooKeeperError && !isLost(error)
          this.unsecuredPaths.push(path)
          throw error
        }
      }
      await this.#track(set())
    }
    await Promise.all(this.#inFlight.splice(0))
  }

  /** The temporary ACL entry that a new node needs, if any. A long value with a version may take several requests. */
  async #grantFor(node: WantedNode): Promise<Acl | undefined> {
    const { acl = openAcl, sequence = 0, version, data, needsCreate } = node
    const isLong = Boolean(version) && (data?.length ?? 0) > this.#options.requestBytesMax / 2
    if (sequence === 0 && !needsCreate && !isLong) return undefined
    const needed = isLong ? Perms.all : sequence > 0 ? Perms.all & ~Perms.write : Perms.create
    const isAllowed = acl.some(
      ({ id, perms }) => ['world', 'auth'].includes(id.scheme) && (perms & needed) === needed,
    )
    return isAllowed ? undefined : { perms: needed | Perms.admin, id: await this.#identity() }
  }

  async #track(work: Promise<void>, bytes = 0, countMax = inFlightMax): Promise<void> {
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

  /** A client without credentials is known only by its address. */
  async #identity(): Promise<Acl['id']> {
    if (this.#ownId !== undefined) return this.#ownId
    const address = (await this.#zk.whoAmI()).find(({ authScheme }) => authScheme === 'ip')
    return (this.#ownId = { scheme: 'ip', id: address?.user ?? '' })
  }
}

interface FinalAcl {
  readonly path: string
  readonly acl: readonly Acl[]
  readonly aversion: number
  /** Undefined for a node that was just created. */
  readonly czxid: Stat['czxid'] | undefined
}

/** Whether the connection or the session has failed, as opposed to a refusal by the server. */
function isLost({ code }: ZooKeeperError): boolean {
  return ['ConnectionLoss', 'OperationTimeout', 'SessionExpired'].includes(code)
}
