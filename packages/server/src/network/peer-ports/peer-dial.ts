/**
 * One attempt to connect to another server, at all of its addresses in parallel. The first connection to succeed is used.
 *
 * While one address does not answer, as in a network partition, an address that refused is retried: the server may not be listening yet.
 * Names are resolved on every attempt. While the name service is down, the resolver supplies the last known addresses.
 */
import { type NetConnectOpts, Socket } from 'node:net'
import type { Dialling, DialListener } from '@quorate/consensus/engine/peer-link'
import type { HostPort } from '@quorate/protocol/peer/host-port'
import { readingSocket } from '../sockets/acceptance.ts'
import { readBuffer } from '../sockets/tcp-handle.ts'
import { type Enter, PeerSocketLink } from './peer-socket-link.ts'
import type { PeerSockets } from './peer-sockets.ts'

/** Matches the longest delay between a learner's attempts to connect to its leader. */
const retryMs = 100
/**
 * How long one of a name's addresses may take to answer before the next is tried. Node's default of 250 ms is less than an intercontinental
 * round trip, so a distant server would be unreachable if its last address does not work.
 */
const addressTimeoutMs = 1_000
/**
 * TCP doubles the pause between its SYN packets, so an old attempt is slow to notice that the network has returned. An unanswered attempt
 * gets a second one beside it, which is replaced at this interval. The first is kept, because the path may only be slow.
 */
const freshAttemptMs = 1_500

export class PeerDial implements Dialling {
  readonly #listener: DialListener
  readonly #enter: Enter
  readonly #connect: (options: NetConnectOpts) => Socket
  readonly #sockets: PeerSockets
  readonly #attempts = new Set<Socket>()
  readonly #failureByAddress = new Map<string, string>()
  readonly #deadline: NodeJS.Timeout
  readonly #retries = new Set<NodeJS.Timeout>()
  /** When a request was last sent to an IP address that had not been tried. */
  #requestedAtMs = Infinity
  readonly #requested = new Set<string>()
  readonly #accepted: Socket[] = []
  #isOver = false

  constructor(
    parts: {
      readonly addresses: readonly HostPort[]
      readonly connect: (options: NetConnectOpts) => Socket
      readonly timeoutMs: number
      readonly sockets: PeerSockets
      readonly enter: Enter
    },
    listener: DialListener,
  ) {
    const { addresses, connect, timeoutMs, sockets, enter } = parts
    this.#listener = listener
    this.#enter = enter
    this.#connect = connect
    this.#sockets = sockets
    this.#deadline = setTimeout(() => this.#fail(`no answer within ${timeoutMs} ms`), timeoutMs)
    for (const address of addresses) this.#refresh(address, this.#try(address))
    if (addresses.length === 0) setImmediate(() => this.#fail('its address is unknown'))
  }

  cancel(): void {
    this.#end()
  }

  unansweredMs(): number {
    return this.#accepted.length > 0 ? 0 : Math.max(0, performance.now() - this.#requestedAtMs)
  }

  isMute(): boolean {
    return this.#accepted.length > 0 && this.#accepted.every((it) => it.bytesRead === 0)
  }

  #refresh(address: HostPort, first: Socket, second?: Socket): void {
    this.#after(freshAttemptMs, () => {
      if (!first.connecting || second?.connecting === false) return
      if (second !== undefined) this.#attempts.delete(second.destroy())
      this.#refresh(address, first, this.#try(address))
    })
  }

  #try({ host, port }: HostPort): Socket {
    const upgrade =
      this.#sockets.upgrade?.upgradesDials === true ? this.#sockets.upgrade : undefined
    let link: PeerSocketLink | undefined
    const receive = (bytes: Uint8Array, end: number): void => link?.receive(bytes, end)
    const callback = (length: number, bytes: Uint8Array): boolean => {
      receive(bytes, length)
      return true
    }
    const socket = this.#dial({
      host,
      port,
      lookup: this.#sockets.names.lookup,
      autoSelectFamilyAttemptTimeout: addressTimeoutMs,
      ...(upgrade === undefined && { onread: { buffer: readBuffer, callback } }),
    })
    this.#attempts.add(socket)
    const failed = (error: Error): void => {
      if (!this.#attempts.delete(socket)) return
      socket.destroy()
      this.#failureByAddress.set(`${host}:${port}`, reasonOf(error))
      if (this.#attempts.size === 0) this.#fail(this.#failures)
      else this.#after(retryMs, () => this.#try({ host, port }))
    }
    const connected = (ready: Socket): void => {
      if (!this.#attempts.delete(socket)) return
      link = this.#sockets.adopt(ready, this.#enter)
      link.hasCertificate = ready !== socket
      if (ready !== socket) readingSocket(ready, receive)
      this.#open(link)
    }
    socket.on('error', failed)
    socket.on('connectionAttempt', (ip: string) => {
      if (!this.#requested.has(ip)) this.#requestedAtMs = performance.now()
      this.#requested.add(ip)
    })
    socket.once('connect', () => {
      this.#accepted.push(socket)
      // Over TLS, an address has answered only when its certificate has been verified.
      if (upgrade === undefined) connected(socket)
      else upgrade.dial(socket, host).then(connected, failed)
    })
    return socket
  }

  #dial(options: NetConnectOpts): Socket {
    try {
      return this.#connect(options)
    } catch (error) {
      // A peer on the election port can advertise an invalid address, such as one with a null byte. Treat it as a failed connection.
      return new Socket().destroy(error as Error)
    }
  }

  get #failures(): string {
    return [...this.#failureByAddress].map(([where, what]) => `${where}: ${what}`).join('; ')
  }

  #after(delayMs: number, run: () => void): void {
    const retry = setTimeout(() => {
      this.#retries.delete(retry)
      run()
    }, delayMs)
    this.#retries.add(retry)
  }

  #open(link: PeerSocketLink): void {
    if (!this.#end()) return link.destroy()
    link.offer(() => this.#listener.opened(link))
  }

  #fail(reason: string): void {
    this.#requestedAtMs = -Infinity
    if (this.#end()) this.#enter(() => this.#listener.failed(reason))
  }

  /** Ends the attempt. Returns false if it had already ended. */
  #end(): boolean {
    if (this.#isOver) return false
    this.#isOver = true
    clearTimeout(this.#deadline)
    for (const retry of this.#retries) clearTimeout(retry)
    for (const socket of this.#attempts) {
      socket.removeAllListeners('error')
      socket.on('error', () => {})
      socket.destroy()
    }
    this.#attempts.clear()
    return true
  }
}

/** For a name with several addresses, Node reports an AggregateError with one error per address and no message of its own. */
function reasonOf(error: Error): string {
  return error instanceof AggregateError
    ? (error.errors as readonly Error[]).map(({ message }) => message).join(', ')
    : error.message
}
