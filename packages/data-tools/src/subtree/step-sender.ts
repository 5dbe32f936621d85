/** Sends steps to the servers, and finds out what became of them if the reply is lost. */
import { type Acl, ZooKeeperError } from '@quorate/client'
import { commitMulti } from '@quorate/client/changes/undo-calls'
import { isUnimplemented, unless } from '@quorate/client/zookeeper-error'
import type { MultiOp } from '@quorate/protocol/client/multi-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { createAtVersion } from '../undo/node-versions.ts'
import { bytesOf, type RequestLimits } from '../undo/undo-batches.ts'
import type { Client } from './export-format.ts'
import { hasValue, LiveTree, type SeenNode } from './live-tree.ts'
import { operationsOf, stateOf } from './step-operations.ts'
import type { Step } from './subtree-plan.ts'

export interface Write {
  readonly step: Step
  /** The temporary ACL entry that the node needs. */
  readonly grant: Acl | undefined
  readonly ops: readonly MultiOp[]
  /** Its share of a multi. */
  readonly bytes: number
}

/** The length of a multi without operations. */
export const multiBytes: number = bytesOf([], '')
/** The leader replaces the scheme `auth` with the user's identities, and Apache ZooKeeper's followers refuse a transaction that is too long. */
const identityBytes = 128

export function writeOf(step: Step, grant: Acl | undefined, limits: RequestLimits): Write {
  const ops = operationsOf(step, grant, limits)
  const expands = ops.some((op) => 'acl' in op && op.acl?.some(({ id }) => id.scheme === 'auth'))
  const bytes = bytesOf(ops, limits.chroot) - multiBytes + (expands ? identityBytes : 0)
  return { step, grant, ops, bytes }
}

export class StepSender {
  readonly #zk: Client
  readonly #limits: RequestLimits
  /** Undefined until the first attempt. */
  #checksStats: boolean | undefined

  constructor(zk: Client, limits: RequestLimits) {
    this.#zk = zk
    this.#limits = limits
  }

  /** Whether sending these writes may take several requests, which later writes must not overtake. */
  needsOrder(writes: readonly Write[]): boolean {
    return this.#checksStats !== true && writes.some(({ ops }) => ops.some(isCheck))
  }

  /**
   * Sends one multi. Apache ZooKeeper checks only versions, so the rest of each Stat is read just before.
   * @throws ZooKeeperError
   */
  async commit(writes: readonly Write[]): Promise<void> {
    const ops = writes.flatMap((write) => write.ops)
    if (!ops.some(isCheck)) return await this.#multi(ops)
    if (this.#checksStats !== false)
      try {
        await this.#multi(ops)
        this.#checksStats = true
        return
      } catch (error) {
        if (!isUnimplemented(error) || (error as ZooKeeperError).index !== undefined) throw error
        this.#checksStats = false
      }
    await this.#zk.sync()
    await Promise.all(writes.map(({ step }) => this.checkUnchanged(step)))
    await this.#multi(ops.filter((op) => !isCheck(op)))
  }

  /** A value near the request limit fits in no multi, and neither does the creation of a missing chroot. @throws ZooKeeperError */
  async sendAlone(write: Write): Promise<void> {
    const { step, grant } = write
    const { path } = step
    if (step.action === 'create') {
      const state = stateOf(step.node, grant)
      // The chroot's parents must not get a temporary entry, which would stay.
      const options = { acl: state.acl, createParents: grant === undefined }
      if (path === '/') return void (await this.#zk.create(path, state.value, options))
      const node = { ...state, path, version: step.node.version ?? 0 }
      if (write.ops.length === 1 || !this.fits(write))
        return void (await createAtVersion(this.#zk, node, this.#limits))
    }
    if (this.fits(write) || step.action !== 'update') return await this.commit([write])
    await this.checkUnchanged(step)
    const version = step.seen.stat?.version ?? -1
    if (step.changes.includes('value'))
      await this.#zk.set(path, step.node.data ?? null, { version })
  }

  fits({ step, bytes }: Write): boolean {
    const createsChroot = step.action === 'create' && step.path === '/'
    return !createsChroot && multiBytes + bytes <= this.#limits.requestBytesMax
  }

  /** @throws ZooKeeperError BadVersion or NoNode if the node is no longer as the plan has seen it */
  async checkUnchanged(step: Step): Promise<void> {
    if (!('seen' in step) || step.seen.stat === undefined) return
    const { path } = step
    const stat = await unless(this.#zk.exists(path), 'NoAuth')
    if (stat === null) throw new ZooKeeperError('NoNode', { path })
    if (stat !== undefined && !isSameState(step.seen.stat, stat))
      throw new ZooKeeperError('BadVersion', { path })
  }

  /** Whether a multi without a reply was applied. The answer is unknown if another client has since changed some of its nodes. */
  async wasApplied(writes: readonly Write[]): Promise<'yes' | 'no' | 'unknown'> {
    const steps = writes.filter(({ ops }) => !ops.every(isCheck)).map(({ step }) => step)
    const now = new LiveTree(this.#zk)
    await this.#zk.sync()
    await now.read(steps.map(({ path }) => path))
    if (steps.every((step) => isUntouched(step, now.get(step.path)))) return 'no'
    return steps.every((step) => isDone(step, now.get(step.path))) ? 'yes' : 'unknown'
  }

  async #multi(ops: readonly MultiOp[]): Promise<void> {
    if (ops.length > 0) await commitMulti(this.#zk, ops)
  }
}

function isCheck({ type }: MultiOp): boolean {
  return type === OpCode.checkStat
}

function isSameState(a: SeenNode['stat'], b: SeenNode['stat']): boolean {
  if (a === undefined || b === undefined) return false
  return a.czxid === b.czxid && a.version === b.version && a.aversion === b.aversion
}

function isUntouched(step: Step, now: SeenNode | undefined): boolean {
  return step.action === 'create' ? now === undefined : isSameState(step.seen.stat, now?.stat)
}

function isDone(step: Step, now: SeenNode | undefined): boolean {
  if (step.action === 'delete' || now === undefined) return step.action === 'delete' && !now
  if (now.value === undefined) return step.action === 'create'
  return hasValue(now, stateOf(step.node, undefined).value)
}
