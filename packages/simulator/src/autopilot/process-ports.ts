/** The clock and the connections of the cluster code in one simulated process. Each event declares that it may settle promises. */
import type { Clock, Link, LinkListener, Transport } from '@quorate/client/core'
import { JoinCaller } from '@quorate/cluster/join/caller'
import type { JoinCredential } from '@quorate/cluster/join/wire'
import type { Host } from '../host.ts'
import type { Network } from '../network/network.ts'
import type { PromiseTurns } from '../promise-turns.ts'
import type { DrivenReplica } from '../server/simulated-driver.ts'
import { usPerMs, type World } from '../world.ts'

export interface ClusterParts {
  readonly world: World
  readonly network: Network
  readonly turns: PromiseTurns
}

/** A stub credential: the simulated network has no attackers. It checks only that both ends sign texts of the same length. */
export const credential: JoinCredential = {
  nonce: () => 'nonce',
  sign: (text) => String(text.length),
}

export class ProcessPorts {
  readonly clock: Clock
  readonly caller: JoinCaller
  readonly #host: Host
  readonly #life: number
  readonly #parts: ClusterParts

  constructor(host: Host, parts: ClusterParts) {
    this.#host = host
    this.#life = host.life
    this.#parts = parts
    this.clock = {
      nowMs: () => host.monotonicMs,
      wakeAfter: (delayMs, wake) => this.#wakeAfter(delayMs, wake),
      afterTurn: (run) => this.#soon('has read all pending input', run),
    }
    const transport: Transport = { dial: (address, listener) => this.#dial(address.host, listener) }
    this.caller = new JoinCaller({ transport, clock: this.clock, credential })
  }

  /** Continues with the result unless the process has ended. A rejection ends the run. */
  follow<T>(work: Promise<T>, done: (result: T) => void): void {
    const { turns } = this.#parts
    turns.begin()
    void work.then(
      turns.guarded((result: T) => {
        if (!this.#isEnded) done(result)
      }),
      turns.guarded((error: unknown) => {
        throw error
      }),
    )
  }

  /** The agent's connections to the replica of its own process. */
  agentTransport(replica: DrivenReplica): Transport {
    return { dial: (_address, listener) => this.#connect(replica, listener) }
  }

  /** Continuations still run after the event that ended the process. They must have no effect. */
  get #isEnded(): boolean {
    return this.#life !== this.#host.life
  }

  #connect(replica: DrivenReplica, listener: LinkListener): Link {
    let connection: ReturnType<DrivenReplica['clientConnected']>
    let isOver = false
    let isPaused = false
    const unread: Uint8Array[] = []
    const read = (): void => {
      while (unread.length > 0) {
        if (connection === undefined || isOver || isPaused) return
        const bytes = unread.shift()!
        replica.serveInput(connection, bytes, 0, bytes.length)
      }
    }
    const close = (): void =>
      this.#soon('closes a connection of its agent', () => {
        if (isOver) return
        isOver = true
        if (connection !== undefined) replica.disconnected(connection)
        listener.closed(new Error('the connection was closed'))
      })
    this.#soon('connects its agent', () => {
      connection = replica.clientConnected({
        remoteAddress: '127.0.0.1',
        remotePort: 0,
        isAgent: true,
        queuedBytes: 0,
        write: (bytes, start, end) => {
          const copy = bytes.slice(start, end)
          this.#soon('answers its agent', () => {
            if (!isOver) listener.received(copy)
          })
          return true
        },
        pause: () => (isPaused = true),
        resume: () => {
          isPaused = false
          this.#soon('reads from its agent', read)
        },
        close,
      })
      if (connection === undefined) close()
      else listener.opened()
    })
    const send = (bytes: Uint8Array): void => {
      unread.push(bytes)
      this.#soon('reads from its agent', read)
    }
    return { send, close }
  }

  #dial(target: string, listener: LinkListener): Link {
    const { network, turns } = this.#parts
    if (this.#isEnded) return { send() {}, close() {} }
    let isOver = false
    const tell = (event: () => void): void => {
      turns.begin()
      if (!isOver) event()
    }
    const closed = (cause: string): void => tell(() => listener.closed(new Error(cause)))
    const handler = { opened: () => tell(() => listener.opened()), failed: closed }
    const endpoint = network.dial(this.#host, target, handler, 'join')
    endpoint.handler = {
      received: (bytes) => tell(() => listener.received(bytes)),
      drained: () => {},
      closed,
    }
    const close = (): void => {
      isOver = true
      endpoint.close()
    }
    return { send: (bytes) => endpoint.send(bytes), close }
  }

  /** Sets a timer that fires after any pending input has been handled, as in the real server. */
  #wakeAfter(delayMs: number, wake: () => void): ReturnType<Clock['wakeAfter']> {
    const host = this.#host
    if (this.#isEnded) return { cancel() {} }
    let next: ReturnType<Host['afterInput']> = host.after(
      Math.ceil(delayMs) * usPerMs,
      'timer',
      'has a cluster timer due',
      () => (next = host.afterInput('runs a cluster timer', () => this.#run(wake))),
    )
    return { cancel: () => next?.cancel() }
  }

  #soon(what: string, run: () => void): void {
    if (!this.#isEnded) this.#host.after(0, 'input', what, () => this.#run(run))
  }

  #run(event: () => void): void {
    this.#parts.turns.begin()
    event()
  }
}
