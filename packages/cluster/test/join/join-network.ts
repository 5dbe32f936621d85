/** Servers that speak the join protocol in memory, one byte at a time. Pauses take no real time. */
import { createHmac, randomUUID } from 'node:crypto'
import type { Transport } from '@quorate/client/core'
import { type AcceptorPorts, JoinAcceptor } from '../../src/join/acceptor.ts'
import { JoinCaller } from '../../src/join/caller.ts'
import type { JoinCredential } from '../../src/join/wire.ts'

export const secret = 'the secret of the test cluster'

export function credentialOf(key: string): JoinCredential {
  return {
    nonce: () => randomUUID(),
    sign: (text) => createHmac('sha256', key).update(text).digest('hex'),
  }
}

export class JoinNetwork {
  /** What callers and servers have sent, one entry per write. */
  readonly traffic: Uint8Array[] = []
  readonly answerByHost: Map<string, AcceptorPorts['answer']> = new Map()
  refusalCount = 0
  /** May change what a server sends. */
  alterReply: (bytes: Uint8Array) => Uint8Array = (bytes) => bytes

  caller(key: string = secret): JoinCaller {
    return new JoinCaller({
      transport: { dial: (address, listener) => this.#dial(address, listener) },
      credential: credentialOf(key),
      clock: {
        nowMs: () => 0,
        wakeAfter: (delayMs, wake) => {
          // Calls, whose limits are longer than any pause, never time out.
          const timer = delayMs <= 1_000 ? setImmediate(wake) : undefined
          return { cancel: () => clearImmediate(timer) }
        },
      },
    })
  }

  readonly #dial: Transport['dial'] = ({ host }, listener) => {
    const answer = this.answerByHost.get(host)
    const carry = (bytes: Uint8Array, to: { received(bytes: Uint8Array): void }): void => {
      this.traffic.push(bytes)
      queueMicrotask(() => bytes.forEach((byte) => to.received(Uint8Array.of(byte))))
    }
    const close = (): void => queueMicrotask(() => listener.closed(new Error('no connection')))
    if (answer === undefined) {
      close()
      return { send: () => {}, close: () => {} }
    }
    const acceptor = new JoinAcceptor(
      { send: (bytes) => carry(this.alterReply(bytes), listener), close },
      { credential: credentialOf(secret), answer, unauthorized: () => this.refusalCount++ },
    )
    queueMicrotask(() => listener.opened())
    return { send: (bytes) => carry(bytes, acceptor), close: () => {} }
  }
}
