/** Keeps an instance's node while the instance is healthy, through outages and refusals of any length. */
import { EventEmitter, once } from 'node:events'
import { setTimeout as delay } from 'node:timers/promises'
import { childPath } from '@quorate/client/nodes/subtree'
import { mayPass } from '@quorate/client/passing-errors'
import { hasEnded } from '@quorate/client/session/session-state'
import { nameOf } from '@quorate/protocol/client/path-relations'
import { DisabledMark } from '@quorate/recipes/discovery/disabled-mark'
import { InstanceNode } from '@quorate/recipes/discovery/instance-node'
import { bytesClient } from '@quorate/recipes/foundation/bytes-client'
import { Limit } from '@quorate/recipes/foundation/limit'
import type { Failure } from '../../arguments/command.ts'
import { causeWithCode } from '../../connection/login.ts'
import type { Client } from '../../connection/tool-session.ts'
import { failureText } from '../../terminal/file-error.ts'
import type { Messages } from '../../terminal/messages.ts'
import { warnOfDisconnects } from '../follow.ts'
import { inSession, type ScriptArguments } from '../script-command.ts'
import { checkCreatable, codec, type Instance, replacePredecessor } from './first-steps.ts'
import { ownAddress } from './own-address.ts'

export interface ListingOptions extends ScriptArguments {
  readonly id: string | undefined
  readonly address: string | undefined
  readonly port: number
  readonly payload: unknown
  readonly sessionTimeoutMs: number
}

type InstanceState = 'listed' | 'disabled' | 'unlisted'
type OnState = (state: InstanceState, instance: Instance) => void

/** The client has already waited for a server. */
const outagePauseMs = 250
/** A refusal lasts until an operator acts, and each attempt may open a session. */
const refusalPauseMs = 5_000
/** Long enough for an election, and short enough to leave time for the command within Docker's 10 seconds. */
const leaveMsMax = 4_000

export class Listing implements Disposable {
  readonly #options: ListingOptions
  readonly #messages: Messages
  readonly #onState: OnState
  readonly #accepted = Promise.withResolvers<void>()
  readonly #unreachable = Promise.withResolvers<void>()
  readonly #leaving = new AbortController()
  readonly #closing = new AbortController()
  readonly #events = new EventEmitter()
  readonly #running: Promise<void>
  readonly #warned = new Set<string>()
  #instance: Instance | undefined
  #state: InstanceState = 'unlisted'
  /** Undefined until the first result. */
  #isHealthy: boolean | undefined
  #outlastsRefusals = false
  #hasSession = false
  #wasListed = false

  constructor(options: ListingOptions, messages: Messages, onState: OnState) {
    this.#options = options
    this.#messages = messages
    this.#onState = onState
    this.#running = this.#run()
  }

  get wasListed(): boolean {
    return this.#wasListed
  }

  /** Resolves when the servers would accept the node, and rejects if they refuse it. */
  get accepted(): Promise<void> {
    return this.#accepted.promise
  }

  /** Resolves when the first attempts to reach a server have failed. */
  get unreachable(): Promise<void> {
    return this.#unreachable.promise
  }

  /** From now on, a refusal causes a warning and another attempt. */
  outlastRefusals(): void {
    this.#outlastsRefusals = true
  }

  setHealthy(isHealthy: boolean): void {
    this.#isHealthy = isHealthy
    this.#events.emit('health')
  }

  /** Removes the node for good. Without servers, this returns after a few seconds, and the attempts continue until the disposal. */
  async leave(): Promise<void> {
    this.#leaving.abort()
    if (!this.#hasSession) return
    const overdue = Promise.withResolvers<void>()
    using _ = setTimeout(overdue.resolve, leaveMsMax)
    await Promise.race([this.#running, overdue.promise])
    if (this.#state !== 'unlisted')
      this.#messages.warn('No server has answered. The instance is listed until its session ends.')
  }

  [Symbol.dispose](): void {
    this.#leaving.abort()
    this.#closing.abort()
  }

  async #run(): Promise<void> {
    const options = { ...this.#options, signal: this.#closing.signal }
    const client = { timeout: options.sessionTimeoutMs, onExpired: 'renew' } as const
    // A session warns only of servers that it cannot use.
    const warn = (text: string): void => {
      this.#warnOnce(text)
      this.#unreachable.resolve()
    }
    while (!this.#leaving.signal.aborted) {
      try {
        await inSession(options, { ...this.#messages, warn }, (zk) => this.#keep(zk), client)
      } catch (error) {
        if (!this.#outlastsRefusals && !isOutage(error)) return this.#accepted.reject(error)
        this.#unreachable.resolve()
        await this.#pauseAfter(error as Failure)
      }
      this.#hasSession = false
    }
  }

  async #keep(session: Client): Promise<void> {
    this.#hasSession = true
    const zk = bytesClient(session)
    const { signal } = this.#leaving
    const instance = (this.#instance ??= await this.#describe(zk))
    const path = childPath(this.#options.path, instance.id)
    using _ = warnOfDisconnects(zk, this.#messages)
    using limit = new Limit(zk.world.clock, { signal }, { op: 'register', path })
    await checkCreatable(zk, path, { signal })
    this.#accepted.resolve()
    await using mark = new DisabledMark(zk, { path: this.#options.path, id: instance.id })
    await mark.ready(limit)
    await this.#until(() => this.#isHealthy !== undefined, signal)
    const isHealthy = this.#isHealthy!
    const found = await replacePredecessor(zk, path, { instance, isHealthy }, { signal })
    if (found === 'taken')
      this.#warnOnce(`Another instance has ${path}. Waiting for it to leave, or use another --id.`)
    for (let isOwned = found === 'moved'; ; isOwned = false) {
      if (!isOwned) await this.#until(() => this.#isHealthy === true, signal)
      try {
        await this.#listWhileHealthy(
          zk,
          new InstanceNode(zk, path, instance, { codec, mark }),
          mark,
        )
      } catch (error) {
        if (hasEnded(zk)) throw error
        await this.#pauseAfter(error as Failure)
      }
    }
  }

  async #listWhileHealthy(
    zk: Client,
    node: InstanceNode<unknown>,
    mark: DisabledMark,
  ): Promise<void> {
    const done = new AbortController()
    const signal = AbortSignal.any([done.signal, this.#leaving.signal])
    const report = (): void => this.#report(mark.isSet ? 'disabled' : 'listed')
    const maintained = async (): Promise<void> => {
      await node.ready()
      report()
      void node.ended.then(mark.onChange(report))
      await node.ended
      // This throws the reason.
      await node.ready()
    }
    try {
      await Promise.race([maintained(), this.#until(() => !this.#isHealthy, signal)])
    } finally {
      done.abort()
      await node.close()
      if (zk.state === 'connected' || !this.#leaving.signal.aborted) this.#report('unlisted')
    }
  }

  async #describe(zk: Client): Promise<Instance> {
    const { path, id, port, payload } = this.#options
    while (zk.server === undefined) await zk.sync()
    const address = this.#options.address ?? (await ownAddress(zk.server))
    return {
      name: nameOf(path),
      id: id ?? `${address}:${port}`,
      address,
      port,
      sslPort: null,
      payload,
      registrationTimeUTC: Date.now(),
      serviceType: 'DYNAMIC',
      uriSpec: null,
      enabled: true,
    }
  }

  async #until(isMet: () => boolean, signal: AbortSignal): Promise<void> {
    signal.throwIfAborted()
    while (!isMet()) await once(this.#events, 'health', { signal })
  }

  #report(state: InstanceState): void {
    if (state === this.#state) return
    this.#state = state
    this.#wasListed ||= state === 'listed'
    this.#warned.clear()
    this.#onState(state, this.#instance!)
  }

  async #pauseAfter(failure: Failure): Promise<void> {
    const { signal } = this.#leaving
    if (signal.aborted) return
    this.#warnOnce(`Still trying to register. ${failureText(failure)}`, failure.code)
    await delay(isOutage(failure) ? outagePauseMs : refusalPauseMs, undefined, { signal }).catch(
      () => {},
    )
  }

  #warnOnce(text: string, key = text): void {
    if (!this.#warned.has(key)) this.#messages.warn(text)
    this.#warned.add(key)
  }
}

function isOutage(error: unknown): boolean {
  const { code, cause } = error as Failure
  // The session is closed when every server refuses the TLS settings.
  if (code === 'SERVER_UNREACHABLE') return causeWithCode(error, 'Closed') === undefined
  return code === 'SessionExpired' || mayPass(cause, false)
}
