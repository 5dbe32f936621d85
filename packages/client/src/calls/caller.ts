/** Submits the calls of one client or chroot view to the shared session, with its chroot and defaults, until it is closed. */
import type { Acl } from '@quorate/protocol/client/acl'
import type { MultiOp, MultiResult } from '@quorate/protocol/client/multi-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { Stat } from '@quorate/protocol/client/stat'
import type { AuthSource } from '../auth/credential.ts'
import { type CallOptions, observed, type Operation } from './call.ts'
import type { Chroot } from '../nodes/chroot.ts'
import * as operations from './operations.ts'
import type { NodePath } from './operations.ts'
import type { ReadOptions } from '../options.ts'
import { createsEphemeral } from '../session/plain-ephemerals.ts'
import type { SharedEvents, SharedSession } from '../session/shared-session.ts'
import { ZooKeeperError } from '../zookeeper-error.ts'

/** A property with this key is also found through an application's proxy of the client. */
export const callerKey: symbol = Symbol.for('quorate.caller')

/** For the recipes, and for the calls that are not part of the public API. */
export function callerOf(client: object): Caller {
  return Reflect.get(client, callerKey) as Caller
}

export class Caller {
  readonly shared: SharedSession
  readonly chroot: Chroot
  readonly defaultAcl: readonly Acl[]
  /** False for the view that recipes use. They look after their own ephemeral nodes and watches, and their failed calls may reach nobody. */
  isApplications = true
  readonly #deadlineMs: number | undefined
  /** Whether this caller sends the requests of a multi-request call, which may continue while the client closes. */
  readonly #isWithinCall: boolean
  #isClosed = false

  constructor(
    shared: SharedSession,
    chroot: Chroot,
    deadlineMs: number | undefined,
    defaultAcl: readonly Acl[],
    isWithinCall = false,
  ) {
    this.#isWithinCall = isWithinCall
    this.shared = shared
    this.chroot = chroot
    this.#deadlineMs = deadlineMs
    this.defaultAcl = defaultAcl
  }

  get deadlineMs(): number | undefined {
    return this.#deadlineMs
  }

  /** An exception from `operation` rejects the promise. */
  call<T>(options: CallOptions, operation: () => Operation<T>): Promise<T> {
    return this.callWithoutDefaultDeadline(this.limited(options), operation)
  }

  /** Like {@link call}, but without the view's default deadline. */
  callWithoutDefaultDeadline<T>(options: CallOptions, operation: () => Operation<T>): Promise<T> {
    try {
      this.#requireOpen()
      const { session, plain, lossAlarm } = this.shared
      const mayShowLoss = this.isApplications && (!plain.isEmpty || session.state !== 'connected')
      return session.submit(operation(), options, mayShowLoss ? lossAlarm.settled : undefined)
    } catch (error) {
      return Promise.reject(error)
    }
  }

  /**
   * Runs a call that takes several requests. If the client is closed meanwhile, the whole call is allowed to finish.
   * @param steps runs immediately, and receives the caller to send its requests with
   */
  async inSteps<T>(steps: (caller: Caller) => Promise<T>): Promise<T> {
    this.#requireOpen()
    const { shared, chroot } = this
    shared.openCalls.begin()
    try {
      const caller = new Caller(shared, chroot, this.#deadlineMs, this.defaultAcl, true)
      caller.isApplications = this.isApplications
      return await steps(caller)
    } finally {
      shared.openCalls.end()
    }
  }

  /** Like {@link call}, for a read with the consistency (local or linearizable) that the options request. */
  read<T>(options: ReadOptions, operation: () => Operation<T>): Promise<T> {
    return this.call(
      options,
      options.read === 'linearizable'
        ? () => ({ ...operation(), isLinearizable: true })
        : operation,
    )
  }

  set(
    node: NodePath,
    data: Uint8Array | null,
    version: number,
    options: CallOptions,
  ): Promise<Stat> {
    return this.shared.kept.following(
      this.call(options, () => operations.setData(node, data, version)),
      () => [{ type: OpCode.setData, path: node.server, data, version }],
    )
  }

  multi(ops: readonly MultiOp[], options: CallOptions): Promise<readonly MultiResult[]> {
    const { plain } = this.shared
    const operation = (): Operation<readonly MultiResult[]> =>
      plain.isEmpty && !ops.some(createsEphemeral)
        ? operations.multi(ops)
        : observed(operations.multi(ops), (results) =>
            plain.committed(ops, results, this.isApplications),
          )
    return this.shared.kept.following(
      this.call(options, operation),
      () => ops,
      (results) => results.every(({ type }) => type !== -1),
    )
  }

  /** See `Emitter.on`. */
  listen(
    event: keyof SharedEvents,
    listener: (value: unknown) => void,
    call?: (value: unknown) => void,
  ): () => void {
    const { events, lossAlarm } = this.shared
    const stop = events.on(event, listener, call)
    if (event !== 'state' || !this.isApplications) return stop
    lossAlarm.listeners.add(listener)
    return () => {
      lossAlarm.listeners.delete(listener)
      stop()
    }
  }

  /** Adds a credential to the session, for this connection and all later ones. */
  async authenticate(scheme: string, auth: AuthSource, options: CallOptions): Promise<void> {
    this.#requireOpen()
    await this.shared.session.authenticate(scheme, auth, this.limited(options))
  }

  /** Adds the view's default deadline to options that have none. */
  limited(options: CallOptions): CallOptions {
    if (this.#deadlineMs === undefined || options.deadlineMs !== undefined) return options
    return { ...options, deadlineMs: this.#deadlineMs }
  }

  /** Rejects later calls. Calls in flight settle as usual. */
  close(): void {
    this.#isClosed = true
  }

  get isClosing(): boolean {
    return this.#isClosed || this.shared.isFinishing
  }

  #requireOpen(): void {
    if (this.isClosing && !this.#isWithinCall) throw new ZooKeeperError('Closed')
  }
}
