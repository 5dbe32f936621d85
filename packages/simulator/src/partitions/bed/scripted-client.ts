/** A client whose requests a script chooses and awaits. */
import { CreateMode } from '@quorate/protocol/client/create-mode'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { type Answer, describe, type Operation } from '../../client/operation.ts'
import type { ClientSettings } from '../../client/client-process.ts'
import { SimulatedClient } from '../../client/simulated-client.ts'
import type { Notified, Observation } from '../../history/observation.ts'
import { Host } from '../../host.ts'
import type { Runner } from '../../runner.ts'
import { usPerMs } from '../../world.ts'

export interface Reply {
  /** `ConnectionLoss` if the connection ended first. */
  readonly err: number
  readonly answer: Answer
}

const lostReply: Reply = { err: ErrorCode.ConnectionLoss, answer: {} }
const uncertain: ReadonlySet<number> = new Set([
  ErrorCode.ConnectionLoss,
  ErrorCode.SessionExpired,
  ErrorCode.SessionMoved,
])
const attemptsMax = 100
const replyBoundMs = 30_000

export class ScriptedClient {
  readonly process: SimulatedClient
  readonly events: Pick<Notified, 'event' | 'path'>[] = []
  /** The session of the client's latest connection. */
  session: SessionId | undefined
  server: string | undefined
  connectionCount = 0
  lostConnectionCount = 0
  readonly #runner: Runner
  readonly #unsent: { readonly operation: Operation; readonly answered: (reply: Reply) => void }[] =
    []
  readonly #waitingByXid = new Map<number, (reply: Reply) => void>()
  #notified: (() => void) | undefined

  constructor(name: string, runner: Runner, settings: ClientSettings) {
    const { world, network } = runner
    const host = new Host(name, runner.scheduler)
    network.addHost(host)
    const observe = (observation: Observation): void => {
      world.observe(observation)
      this.observe(observation)
    }
    const workload = { next: () => undefined, answered() {} }
    const parts = { world: { ...world, observe }, network, settings, workload }
    this.process = new SimulatedClient(host, parts)
    this.process.stop()
    this.#runner = runner
  }

  /** Sends the request as soon as the client is connected. Requests that are not awaited are pipelined. */
  ask(operation: Operation): Promise<Reply> {
    const runner = this.#runner
    const { name } = this.process.host
    const timeout = runner.scheduler.after(replyBoundMs * usPerMs, name, 'gives up', () => {
      const state = this.#unsent.length > 0 ? 'cannot connect' : 'has no reply'
      runner.violate(
        'liveness',
        `after ${replyBoundMs} ms, ${name} ${state}: ${describe(operation)}`,
      )
    })
    return new Promise((resolve) => {
      const answered = (reply: Reply): void => {
        timeout.cancel()
        resolve(reply)
      }
      this.#unsent.push({ operation, answered })
      this.#send()
    })
  }

  /** Resolves when the client receives an event, or after `waitMs`. */
  nextEvent(waitMs: number): Promise<void> {
    return new Promise((resolve) => {
      this.#notified = resolve
      void this.#runner.sleep(waitMs).then(resolve)
    })
  }

  /** Repeats an idempotent request until it has a definite result. */
  async insist(operation: Operation): Promise<Reply> {
    for (let attempt = 0; attempt < attemptsMax; attempt++) {
      const reply = await this.ask(operation)
      if (!uncertain.has(reply.err)) return reply
    }
    const message = `${this.process.host.name} sent its ${operation.type} ${attemptsMax} times without a result`
    this.#runner.violate('liveness', message)
    return lostReply
  }

  /** Creates the persistent nodes that do not exist yet. Parents come first. */
  async ensure(paths: readonly string[]): Promise<void> {
    const requests = paths.map((path): Operation => ({
      type: 'create',
      path,
      data: '',
      mode: CreateMode.persistent,
    }))
    const replies = await Promise.all(requests.map((request) => this.ask(request)))
    for (const [at, { err }] of replies.entries())
      if (err !== ErrorCode.Ok && err !== ErrorCode.NodeExists) await this.insist(requests[at]!)
  }

  observe(observation: Observation): void {
    if (observation.type === 'connected') {
      this.connectionCount++
      this.session = observation.session
      this.server = observation.server
      // The client restores its watches first.
      this.#runner.scheduler.atEventEnd(() => this.#send())
    } else if (observation.type === 'notified') {
      this.events.push({ event: observation.event, path: observation.path })
      this.#notified?.()
    } else if (observation.type === 'replied') {
      const { xid, err, answer } = observation
      this.#waitingByXid.get(xid)?.({ err, answer })
      this.#waitingByXid.delete(xid)
    } else if (observation.type === 'disconnected') {
      this.lostConnectionCount++
      for (const resolve of this.#waitingByXid.values()) resolve(lostReply)
      this.#waitingByXid.clear()
    }
  }

  #send(): void {
    for (let next = this.#unsent[0]; next !== undefined; next = this.#unsent[0]) {
      const xid = this.process.ask(next.operation)
      if (xid === undefined) return
      this.#unsent.shift()
      this.#waitingByXid.set(xid, next.answered)
    }
  }
}
