/** The simulated environment of the client library: its network, clock and randomness. A link can add a move notice to its server's output. */
import type { Clock, Link, LinkListener, World as ClientWorld } from '@quorate/client/core'
import { moveNotice, replyHeader } from '@quorate/protocol/client/connect-records'
import { Xid } from '@quorate/protocol/client/op-code'
import { concatBytes } from '@quorate/protocol/jute/bytes'
import { encode, int } from '@quorate/protocol/jute/codec'
import type { Host } from '../host.ts'
import type { Network } from '../network/network.ts'
import type { Prng } from '../prng.ts'
import type { PromiseTurns } from '../promise-turns.ts'
import { usPerMs, type World } from '../world.ts'
import { ConnectionTap } from './connection-tap.ts'
import type { SentRequest } from './operation-decoder.ts'

export interface ClientWorldParts {
  readonly host: Host
  readonly network: Network
  readonly random: Prng
  readonly turns: PromiseTurns
  observe: World['observe']
  /** Called with the tap of each new connection. */
  tapped(tap: ConnectionTap): void
  /** Decides, after each complete input, whether a move notice follows it. */
  isAskedToMove?(): boolean
  /** Decides, before each input, whether the link loses all input from then on. @returns the time until it breaks */
  nextLossMs?(): number | undefined
}

const noticeBody = concatBytes([
  encode(replyHeader, { xid: Xid.move, zxid: -1, err: 0 }),
  encode(moveNotice, { isFinal: true }),
])
const noticeFrame = concatBytes([encode(int, noticeBody.length), noticeBody])

export function createClientWorld(parts: ClientWorldParts): ClientWorld {
  const writes = new Map<number, SentRequest>()
  const serverByLink = new Map<TappedLink, string>()
  return {
    transport: {
      dial: ({ host: server }, listener) =>
        new TappedLink(parts, server, { listener, writes, serverByLink }),
    },
    clock: createClock(parts),
    random: parts.random,
  }
}

/** Timer delays are rounded up to whole milliseconds, as in Node. */
function createClock({ host, turns }: ClientWorldParts): Clock {
  return {
    nowMs: () => host.monotonicMs,
    wakeAfter: (delayMs, wake) =>
      host.after(Math.ceil(delayMs) * usPerMs, 'timer', 'runs a timer', () => {
        turns.begin()
        wake()
      }),
    // If the continuations block the process, this runs before further input, like a timer.
    afterContinuations(run) {
      host.after(0, 'timer', 'has run its continuations', () => {
        turns.begin()
        run()
      })
    },
    afterTurn(run) {
      host.after(0, 'input', 'has read all pending input', () => {
        turns.begin()
        run()
      })
    },
  }
}

interface LinkParts {
  readonly listener: LinkListener
  readonly writes: Map<number, SentRequest>
  /** The client's open links. */
  readonly serverByLink: Map<TappedLink, string>
}

class TappedLink implements Link {
  readonly #parts: ClientWorldParts
  readonly #endpoint: ReturnType<Network['dial']>
  readonly #tap: ConnectionTap
  readonly #listener: LinkListener
  readonly #turns: PromiseTurns
  #isOver = false
  #isLosingInput = false

  constructor(
    parts: ClientWorldParts,
    server: string,
    { listener, writes, serverByLink }: LinkParts,
  ) {
    const { host, network, turns, observe } = parts
    this.#parts = parts
    this.#listener = listener
    this.#turns = turns
    this.#endpoint = network.dial(host, server, {
      opened: () => this.#opened(),
      failed: (cause) => this.#closed(cause),
    })
    const { connection } = this.#endpoint
    this.#tap = new ConnectionTap({ host, server, connection, observe, writes })
    this.#endpoint.handler = {
      received: (bytes) => this.#received(bytes),
      drained: () => {},
      closed: (cause) => this.#closed(cause),
    }
    for (const link of serverByLink.keys()) if (link.#isOver) serverByLink.delete(link)
    observe({ type: 'dialled', client: host.name, server, busyServers: [...serverByLink.values()] })
    serverByLink.set(this, server)
    parts.tapped(this.#tap)
  }

  send(bytes: Uint8Array): void {
    if (this.#isOver) return
    this.#tap.sent(bytes)
    this.#endpoint.send(bytes)
  }

  close(): void {
    if (this.#isOver) return
    this.#isOver = true
    this.#endpoint.close()
    this.#tap.closed()
  }

  #opened(): void {
    if (this.#isOver) return
    this.#turns.begin()
    this.#listener.opened()
  }

  #received(bytes: Uint8Array): void {
    if (this.#isOver || this.#losesInput()) return
    this.#turns.begin()
    this.#tap.received(bytes, (part) => {
      if (!this.#isOver) this.#listener.received(part)
    })
    if (!this.#tap.isBetweenFrames || this.#parts.isAskedToMove?.() !== true) return
    this.#parts.host.note('is asked to move')
    this.#listener.received(noticeFrame)
  }

  #losesInput(): boolean {
    const lossMs = this.#isLosingInput ? undefined : this.#parts.nextLossMs?.()
    if (lossMs === undefined) return this.#isLosingInput
    this.#isLosingInput = true
    this.#parts.host.after(lossMs * usPerMs, 'timer', 'breaks a connection', () => {
      if (!this.#isOver) this.#endpoint.close()
      this.#closed('reset')
    })
    return true
  }

  #closed(cause: string): void {
    if (this.#isOver) return
    this.#isOver = true
    this.#turns.begin()
    this.#tap.closed()
    this.#listener.closed(new Error(cause))
  }
}
