/**
 * Carries out a plan with ordinary, conditional writes. A write that fails sets its step's `problem`, and the others continue.
 *
 * 1. A node gets its earlier ACL only once it has its earlier value, and that value only under its interim ACL.
 * 2. Every write may be sent twice, so a lost connection needs no record of what was applied.
 * 3. A refusal is attributed to a node only if its batch was made and sent after all earlier batches had been concluded.
 */
import { isDeepStrictEqual } from 'node:util'
import { type Acl, ZooKeeperError } from '@quorate/client'
import { commitMulti } from '@quorate/client/changes/undo-calls'
import { hasCode, unless } from '@quorate/client/zookeeper-error'
import type { MultiOp } from '@quorate/protocol/client/multi-records'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import {
  type Client,
  inParallel,
  isAbove,
  itemOf,
  type NodeState,
  readNode,
} from './node-states.ts'
import { createAtVersion, apacheLeader, withApacheLeader } from './node-versions.ts'
import { type CounterLimits, raiseCounter } from './sequence-counters.ts'
import { isMasked, isSameAcl } from './interim-acl.ts'
import {
  bytesOf,
  checkOf,
  deleteOf,
  type Expected,
  markersOf,
  split,
  writesOf,
} from './undo-batches.ts'
import { concurrentChange, dropVersion, hasValue, overwrites, type Step } from './undo-plan.ts'
import type { UndoRequest } from './undo-request.ts'

type WriterOptions = CounterLimits & Pick<UndoRequest, 'counterAdvice'>

const batchStepsMax = 2_000
const batchBytesMax = 256 * 1_024
/** The server applies one batch while it syncs another, and while the client builds the next. */
const batchesInFlightMax = 4
const attemptsMax = 5
const conflicts = new Set([
  'BadVersion',
  'NodeExists',
  'NoNode',
  'NotEmpty',
  'NoChildrenForEphemerals',
])
/** These concern one node, and do not end the undo. */
const refusals = new Set([
  ...conflicts,
  'NoAuth',
  'InvalidACL',
  'BadArguments',
  'QuotaExceeded',
  'Unimplemented',
])

/** The steps of one multi. */
interface Batch {
  readonly steps: readonly Step[]
  readonly isDeleting: boolean
  /** The steps that write an existing node. Each has one of the `checks`. */
  readonly guarded: readonly Step[]
  readonly checks: readonly MultiOp[]
  readonly writes: readonly MultiOp[]
  readonly markers: readonly MultiOp[]
  readonly bytes: number
}

interface SentBatch extends Pick<Batch, 'steps' | 'isDeleting'> {
  /** The code of the failure, if any. */
  readonly reply: Promise<string | undefined>
  /** Earlier batches were in flight, so it may fail only because one of them has. */
  readonly isEarly: boolean
}

export class UndoWriter {
  readonly #zk: Client
  readonly #options: WriterOptions
  readonly #progressed: (count: number) => void
  /** The existing nodes that have been written. */
  readonly #expectedByStep = new Map<Step, Expected>()
  readonly #interim = new Set<Step>()
  readonly #missing = new Set<Step | undefined>()
  #checksStats = true
  #hasLostReply = false

  constructor(zk: Client, options: WriterOptions, progressed: (count: number) => void) {
    this.#zk = zk
    this.#options = options
    this.#progressed = progressed
  }

  /** @throws ZooKeeperError if the servers stay unreachable */
  async run(steps: readonly Step[]): Promise<void> {
    await inParallel(steps.filter(openAclOf), async (step) => {
      if (await this.#setAcl(step, openAclOf(step)!)) this.#interim.add(step)
    })
    // Other deletes come last, so that no container is empty in between.
    const replaced = new Set<Step>()
    for (const it of steps)
      if (it.deletes && (it.creates || replaced.has(it.parent!))) replaced.add(it)
    await this.#delete([...replaced].toReversed())
    await this.#write(
      steps.filter((it) => it.creates || overwrites(it) || it.sequence > 0),
      false,
    )
    await this.#delete(steps.filter((it) => it.deletes && !replaced.has(it)).toReversed())
    await inParallel(
      steps.filter((it) => it.sequence > 0 || it.changes.includes('acl') || this.#interim.has(it)),
      (step) => this.#finish(step),
    )
  }

  /** The history records a deleted node's last ACL for later undos, so a node loses its interim ACL once its children are gone. */
  async #delete(childrenFirst: readonly Step[]): Promise<void> {
    const opened = childrenFirst.filter((step) => this.#interim.has(step))
    const openedByDepth = Map.groupBy(opened, (step) => step.depth)
    let remaining = childrenFirst
    for (const depth of [...openedByDepth.keys()].toSorted((a, b) => b - a)) {
      const deeper = remaining.filter((step) => step.depth > depth)
      remaining = remaining.filter((step) => step.depth <= depth)
      await this.#write(deeper, true)
      await inParallel(openedByDepth.get(depth)!, async (step) => {
        const { problem } = step
        if (await this.#setAcl(step, step.live!.acl)) this.#interim.delete(step)
        // The delete reports a concurrent change, and accepts that the servers have deleted an empty container.
        step.problem = problem
      })
    }
    await this.#write(remaining, true)
  }

  async #write(planned: readonly Step[], isDeleting: boolean): Promise<void> {
    const sent: SentBatch[] = []
    const concludeUntil = async (count: number): Promise<void> => {
      while (sent.length > count) await this.#conclude(sent.shift()!)
    }
    try {
      for (const batch of this.#batches(planned, isDeleting)) {
        const isEarly = sent.length > 0
        const isAlone = this.#needsOrder(batch)
        if (isAlone && isEarly) {
          await concludeUntil(0)
          await this.#write(batch.steps, isDeleting)
          continue
        }
        const reply = this.#send(batch)
        // Its error is thrown when its turn comes.
        reply.catch(() => {})
        sent.push({ steps: batch.steps, isDeleting, reply, isEarly })
        await concludeUntil(isAlone ? 0 : batchesInFlightMax - 1)
      }
      await concludeUntil(0)
    } finally {
      await Promise.allSettled(sent.map(({ reply }) => reply))
    }
  }

  /** Each batch is made when it is needed, without the steps that have a problem by then. */
  *#batches(planned: readonly Step[], isDeleting: boolean): Generator<Batch> {
    const bytesMax = Math.min(batchBytesMax, this.#options.requestBytesMax / 2)
    const parts = [planned]
    for (let part = parts.pop(); part !== undefined; part = parts.pop()) {
      for (const step of this.#missing.size > 0 ? part : [])
        if (this.#missing.has(step.parent)) this.#lose(step, 'its parent is missing')
      const steps = part.filter(({ problem }) => problem === undefined)
      if (steps.length === 0) continue
      const batch = steps.length > batchStepsMax ? undefined : this.#batchOf(steps, isDeleting)
      if (batch !== undefined && (steps.length === 1 || batch.bytes <= bytesMax)) yield batch
      else parts.push(...split(steps, isDeleting).toReversed())
    }
  }

  #batchOf(steps: readonly Step[], isDeleting: boolean): Batch {
    const guarded = steps.filter((step) => isDeleting || overwrites(step))
    const checks = guarded.map((step) => checkOf(step.path, this.#expected(step)))
    const writes: MultiOp[] = []
    for (const step of steps)
      if (isDeleting) writes.push(deleteOf(step))
      else writes.push(...writesOf(step, this.#options))
    const markers = isDeleting ? [] : markersOf(steps)
    const bytes = bytesOf([...checks, ...writes, ...markers], this.#options.chroot)
    return { steps, isDeleting, guarded, checks, writes, markers, bytes }
  }

  /** Queue items must not overtake those of a refused batch, and the other cases take several requests. */
  #needsOrder({ steps, bytes }: Batch): boolean {
    return (
      !this.#checksStats ||
      bytes > this.#options.requestBytesMax ||
      steps.some(({ parent }) => parent?.hasSequentialChild)
    )
  }

  async #conclude({ steps, isDeleting, reply, isEarly }: SentBatch): Promise<void> {
    const code = await reply
    if (code !== undefined && isEarly) return await this.#write(steps, isDeleting)
    // An Apache ZooKeeper leader reads the new version as the expected one, and checks the WRITE permission.
    if (
      !isDeleting &&
      (code === 'BadVersion' || code === 'NoAuth') &&
      (await this.#dropVersions(steps))
    )
      return await this.#write(steps, false)
    if (code !== undefined && steps.length > 1) {
      for (const part of split(steps, isDeleting)) await this.#write(part, isDeleting)
      return
    }
    if (code !== undefined) await this.#explain(steps[0]!, code, isDeleting)
    this.#progressed(steps.length)
    for (const step of steps.filter(({ problem }) => problem === undefined)) {
      if (isDeleting) this.#interim.delete(step)
      else if (step.creates && step.interimAcl !== undefined) this.#interim.add(step)
      else if (overwrites(step)) {
        const expected = this.#expected(step)
        this.#expectedByStep.set(step, {
          ...expected,
          version: step.version || (expected.version + 1) | 0,
        })
      }
    }
  }

  /** @returns whether the steps, which share a leader, must now do without their versions */
  async #dropVersions(steps: readonly Step[]): Promise<boolean> {
    const raised = steps.filter(({ version }) => version !== 0)
    const probed = raised.slice(0, 1).map(({ path }) => path)
    if ((await withApacheLeader(this.#zk, probed, this.#options)).length === 0) return false
    for (const step of raised) {
      step.conflict = `its version stays below ${step.version}, because ${apacheLeader}`
      dropVersion(step)
    }
    return true
  }

  /** @returns the code of the failure, if any */
  async #send(batch: Batch): Promise<string | undefined> {
    const { steps, isDeleting, guarded, checks, writes, markers, bytes } = batch
    if (bytes > this.#options.requestBytesMax && !isDeleting)
      return await this.#sendLarge(steps[0]!)
    const commit = async (ops: readonly MultiOp[]): Promise<string | undefined> => {
      if (ops.length === 0) return undefined
      if (this.#checksStats && checks.length > 0) {
        const failure = await attempt(() => this.#multi([...checks, ...ops]))
        if (failure?.code !== 'Unimplemented' || failure.index !== undefined) return failure?.code
        this.#checksStats = false
      }
      const verdicts = await Promise.all(guarded.map((step) => this.#isUnchanged(step)))
      if (verdicts.includes(false)) return 'BadVersion'
      return (await attempt(() => this.#multi(ops)))?.code
    }
    const code = await commit([...writes, ...markers])
    // The marker of a node above the partition units would be a unit of its own. The end of the undo raises that counter.
    return code !== undefined && steps.length === 1 && markers.length > 0
      ? await commit(writes)
      : code
  }

  #multi(ops: readonly MultiOp[]): Promise<undefined> {
    return this.#track(commitMulti(this.#zk, ops))
  }

  #track(reply: Promise<unknown>): Promise<undefined> {
    reply.catch((error: unknown) => (this.#hasLostReply ||= hasCode(error, 'ConnectionLoss')))
    return reply.then(() => undefined)
  }

  /** A value near the request limit fits only in a request of its own. */
  async #sendLarge(step: Step): Promise<string | undefined> {
    const { path, past, live, creates, interimAcl: acl = past!.acl, version } = step
    const failure = await attempt(async () => {
      if (creates)
        return this.#track(
          createAtVersion(this.#zk, { ...past!, path, acl, version }, this.#options),
        )
      if (!(await this.#isUnchanged(step))) throw new ZooKeeperError('BadVersion')
      const before = version === 0 ? live!.stat.version : (version - 1) | 0
      const kept = { ...step, past: { ...past!, value: live!.value }, version: before }
      if (before !== live!.stat.version) await this.#multi(writesOf(kept, this.#options))
      const reply = this.#zk.set(path, past!.value, { version: before })
      await this.#track(reply)
      if ((await reply).czxid !== live!.stat.czxid) step.problem = replacementGot('value')
      return undefined
    })
    return failure?.code
  }

  /** A write also fails if an earlier attempt was applied, or if the servers have deleted the empty container. */
  async #explain(step: Step, code: string, isDeleting: boolean): Promise<void> {
    const now = await unless(
      readNode(this.#zk, step.path).then((it) => it ?? null),
      'NoAuth',
    )
    if (now === null) return isDeleting ? undefined : this.#lose(step, problemOf(code))
    const isApplied =
      now !== undefined &&
      !isDeleting &&
      hasValue(step.past, now) &&
      now.stat.ephemeralOwner === 0n &&
      (step.creates ? isAsCreated(step, now) : now.stat.czxid === step.live!.stat.czxid)
    const isProduced = step.creates && itemOf(step.path) === step.path && !this.#hasLostReply
    if (!isApplied || isProduced) step.problem = problemOf(code)
    else if (isAbove(step.version, now.stat.version)) step.conflict = problemOf(code)
  }

  async #finish(step: Step): Promise<void> {
    const { path, past, live } = step
    const isWritten = step.problem === undefined
    const creates = step.creates && isWritten
    const low =
      isWritten && step.sequence > 0
        ? await attempt(() => raiseCounter(this.#zk, step, this.#options))
        : undefined
    if (low !== undefined && this.#options.sequenceStepsMax > 0)
      step.problem = `its sequence counter stays below ${step.sequence}. That needs the CREATE, DELETE and ADMIN permissions${this.#options.counterAdvice ?? ''}`
    if (past !== undefined && step.interimAcl === past.acl) return
    if (isWritten && step.changes.includes('acl') && (await this.#setAcl(step, past!.acl))) return
    if (!this.#interim.has(step)) return
    const failure = await attempt(async () => {
      const { acl, stat } = await this.#zk.getAcl(path)
      const expected = creates ? undefined : this.#expected(step)
      const isOwn = expected
        ? stat.czxid === expected.czxid && stat.aversion === expected.aversion
        : stat.aversion === 0 && isAsCreated(step, { acl, kind: undefined })
      // If the earlier value was written, the present ACL may be too wide for it.
      const isSafe = !isWritten || !step.changes.includes('acl')
      if (isOwn && isSafe)
        await this.#zk.setAcl(path, (creates ? past : live)!.acl, { version: stat.aversion })
      else if (!isDeepStrictEqual(acl, (creates ? past : live)!.acl))
        step.problem ??= concurrentChange
    })
    if (failure !== undefined) step.problem ??= problemOf(failure.code)
  }

  /** No multi can set an ACL, so the node's identity is checked just before and after. */
  async #setAcl(step: Step, acl: readonly Acl[]): Promise<boolean> {
    const { czxid, version, aversion } = this.#expected(step)
    let hasSetOther = false
    const result = await attempt(async () => {
      if (await this.#isUnchanged(step)) {
        const stat = await this.#zk.setAcl(step.path, acl, { version: aversion })
        hasSetOther = stat.czxid !== czxid
        if (hasSetOther || stat.version === version) return stat
        // Another client has just written a value, which was meant for the readers of the ACL before.
        const before = this.#interim.has(step) ? openAclOf(step)! : step.live!.acl
        if (!isMasked(before)) await this.#zk.setAcl(step.path, before, { version: stat.aversion })
        return undefined
      }
      const now = await this.#zk.getAcl(step.path)
      return isDeepStrictEqual(now.acl, acl) ? now.stat : undefined
    })
    if (result instanceof ZooKeeperError || result?.czxid !== czxid) {
      if (result instanceof ZooKeeperError) step.problem = problemOf(result.code)
      else step.problem = hasSetOther ? replacementGot('ACL') : concurrentChange
      return false
    }
    this.#expectedByStep.set(step, { czxid, version, aversion: result.aversion })
    return true
  }

  async #isUnchanged(step: Step): Promise<boolean> {
    const { czxid, version, aversion } = this.#expected(step)
    const stat = await unless(this.#zk.exists(step.path, { read: 'linearizable' }), 'NoAuth')
    return stat?.czxid === czxid && stat.version === version && stat.aversion === aversion
  }

  #expected(step: Step): Expected {
    assertInvariant(step.live !== undefined, 'only an existing node is checked')
    return this.#expectedByStep.get(step) ?? step.live.stat
  }

  #lose(step: Step, problem: string): void {
    step.problem ??= problem
    this.#missing.add(step)
  }
}

/** The interim ACL of the node that exists now. */
function openAclOf(step: Step): readonly Acl[] | undefined {
  return step.creates ? step.replacedAcl : step.interimAcl
}

function isAsCreated({ past, interimAcl }: Step, { acl, kind }: Omit<NodeState, 'value'>): boolean {
  const own = interimAcl === undefined ? acl : acl.slice(0, past!.acl.length)
  return isSameAcl(past!.acl, own) && isDeepStrictEqual(kind ?? past!.kind, past!.kind ?? kind)
}

/** Repeats a call after a lost connection. @returns its result, or the error with which the servers refused it */
async function attempt<T>(call: () => Promise<T>): Promise<T | ZooKeeperError> {
  for (let count = 1; ; count++)
    try {
      return await call()
    } catch (error) {
      if (error instanceof ZooKeeperError && refusals.has(error.code)) return error
      if (!hasCode(error, 'ConnectionLoss') || count === attemptsMax) throw error
    }
}

/** For a write that no multi can combine with the check of the node's czxid. */
function replacementGot(part: 'value' | 'ACL'): string {
  return `another client has just deleted it and created it again, and the undo has overwritten the new node's ${part}`
}

function problemOf(code: string): string {
  if (code === 'NoAuth') return 'you lack a permission or a grant for it (NoAuth)'
  if (code === 'Unimplemented') return 'TTL nodes need extendedTypesEnabled=true'
  return conflicts.has(code) ? concurrentChange : `the server answered ${code}`
}
