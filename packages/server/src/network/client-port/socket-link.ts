/** One client's socket: sniffs its first bytes, then hands everything to the replica. */
import type { FourLetterWord } from '@quorate/config/admin/words'
import { readInt32 } from '@quorate/protocol/jute/bytes'
import type { ClientLink } from '@quorate/replica/driver-port'
import { progressed } from '../../event-loop/progress.ts'
import { argumentLength } from '../../four-letter-words/word.ts'
import type { ClientSocket, SocketListener } from '../sockets/client-socket.ts'
import { detectProtocol, unwantedJoin, type WrongProtocol } from './first-bytes.ts'
import type { WordAnswer } from '../../four-letter-words/answer.ts'
import type { TextParts } from '../../four-letter-words/list-words.ts'

/** The receiver of a connection that uses the join protocol. It owns the bytes that it is given. */
export interface JoinConnection {
  received(bytes: Uint8Array): void
  closed?(): void
}

/** Takes over a connection after its opening word, or returns undefined to have it closed. */
export type AcceptJoin = (
  link: Pick<SocketLink<unknown>, 'remoteAddress' | 'isClosing' | 'write' | 'close'>,
  isCertified: boolean,
) => JoinConnection | undefined

/** The interface that a link needs from its port. `C` is the replica's connection. */
export interface LinkOwner<C> {
  readonly juteMaxBuffer: number
  readonly keeperApi?: boolean | undefined
  /** The total over all links. Each link adds to it. */
  receivedBytes: number
  droppedCount: number
  readonly acceptJoin?: AcceptJoin | undefined
  connected(link: SocketLink<C>): C | undefined
  forwardInput(connection: C, bytes: Uint8Array, start: number, end: number): void
  isWhitelisted(word: FourLetterWord): boolean
  answer(word: FourLetterWord, argument: Uint8Array, remoteAddress: string): WordAnswer
  reportWrongProtocol(link: SocketLink<C>, protocol: WrongProtocol): void
  drained(connection: C): void
  closing(link: SocketLink<C>): void
  closed(link: SocketLink<C>): void
}

const longestOpening = 4 + 8
/** A connection with more unsent output than this is destroyed on close instead of flushed. */
const unsentBytesMax = 16 * 1_048_576

export class SocketLink<C> implements ClientLink, SocketListener {
  readonly remoteAddress: string
  readonly remotePort: number
  /** When the socket was accepted, on the monotonic clock. */
  readonly acceptedAtMs: number = performance.now()
  /** The sessionless timeout counts from here: the accept, or the last part of a long answer. */
  waitingSinceMs: number = this.acceptedAtMs
  /** The link's sequence number on its port, starting at 1. */
  readonly ordinal: number
  /** When {@link close} was called, on the monotonic clock. */
  closingSinceMs: number | undefined
  /** The replica's connection, as soon as the first bytes look like a frame. */
  connection: C | undefined
  /** Whether a four-letter word was received. `cons` counts it as one packet. */
  isWord = false
  isOnSecurePort = false
  /** Releases its slot in the descriptor limit for connections. Undefined for a client in this process. */
  releaseDescriptor: (() => void) | undefined
  /** See {@link ClientLink.isAgent}. */
  isAgent = false
  isInProcess = false
  isReading = true
  /** Whether the link counts against the connection limits. */
  isCounted = true
  isClosing = false
  /** Set at the end of a drain. The socket is still read, because closing one with unread input would reset it and lose replies. */
  discardsInput = false
  readonly #socket: ClientSocket
  readonly #owner: LinkOwner<C>
  /** Buffers the first bytes until there are enough to identify the protocol. */
  readonly #opening = new Uint8Array(longestOpening)
  #openingLength = 0
  #join: JoinConnection | undefined

  constructor(
    socket: ClientSocket,
    owner: LinkOwner<C>,
    peer: { readonly address: string; readonly port: number; readonly ordinal: number },
  ) {
    this.#socket = socket
    this.#owner = owner
    this.remoteAddress = peer.address
    this.remotePort = peer.port
    this.ordinal = peer.ordinal
  }

  get queuedBytes(): number {
    return this.#socket.queuedBytes
  }

  get isEncrypted(): boolean | undefined {
    return this.#socket.isEncrypted
  }

  get certificateName(): string | undefined {
    return this.#socket.certificateName
  }

  chunkRead(bytes: Uint8Array, end: number): void {
    this.#owner.receivedBytes += end
    this.#dispatchByProtocol(bytes, 0, end)
    progressed()
  }

  drained(): void {
    progressed()
    if (this.connection !== undefined) this.#owner.drained(this.connection)
  }

  closed(): void {
    const isClient = this.isCounted && !this.isWord && this.#join === undefined
    if (isClient && !this.isClosing) this.#owner.droppedCount++
    this.isClosing = true
    this.#join?.closed?.()
    this.#owner.closed(this)
    progressed()
  }

  #dispatchByProtocol(bytes: Uint8Array, start: number, end: number): void {
    if (this.isClosing || this.discardsInput) return
    if (this.connection !== undefined) this.#owner.forwardInput(this.connection, bytes, start, end)
    else if (this.#join === undefined) this.#receiveOpening(bytes, start, end)
    else this.#join.received(new Uint8Array(bytes.subarray(start, end)))
  }

  #receiveOpening(bytes: Uint8Array, start: number, end: number): void {
    if (this.#openingLength === 0 && end - start >= 4) {
      const { juteMaxBuffer, keeperApi } = this.#owner
      const protocol = detectProtocol(readInt32(bytes, start), juteMaxBuffer, keeperApi)
      if (protocol.kind === 'frames') {
        this.#connect(bytes, start, end)
        return
      }
    }
    while (start < end && this.#openingLength < longestOpening) {
      this.#opening[this.#openingLength++] = bytes[start++]!
    }
    if (this.#openingLength >= 4) this.#dispatch(bytes, start, end)
  }

  /** `#opening` holds at least four bytes, and `bytes[start, end)` is the input that follows it. */
  #dispatch(bytes: Uint8Array, start: number, end: number): void {
    const { juteMaxBuffer, keeperApi } = this.#owner
    const protocol = detectProtocol(readInt32(this.#opening, 0), juteMaxBuffer, keeperApi)
    switch (protocol.kind) {
      case 'frames': {
        this.#connect(this.#opening, 0, this.#openingLength)
        if (start < end) this.#dispatchByProtocol(bytes, start, end)
        break
      }
      case 'word':
        this.#receiveWord(protocol.word)
        break
      case 'join':
        this.#receiveJoin(protocol.isCertified, bytes.subarray(start, end))
        break
      case 'wrong':
        this.#owner.reportWrongProtocol(this, protocol)
        this.close()
        break
      default:
        this.close()
    }
  }

  #connect(bytes: Uint8Array, start: number, end: number): void {
    this.connection = this.#owner.connected(this)
    if (this.connection === undefined) this.close()
    else this.#owner.forwardInput(this.connection, bytes, start, end)
  }

  #receiveJoin(isCertified: boolean, rest: Uint8Array): void {
    if (this.#owner.acceptJoin === undefined) this.#owner.reportWrongProtocol(this, unwantedJoin)
    this.#join = this.#owner.acceptJoin?.(this, isCertified)
    if (this.#join === undefined) return this.close()
    const bytes = Buffer.concat([this.#opening.subarray(4, this.#openingLength), rest])
    if (bytes.length > 0) this.#join.received(bytes)
  }

  #receiveWord(word: FourLetterWord): void {
    const end = 4 + (this.#owner.isWhitelisted(word) ? argumentLength(word) : 0)
    if (this.#openingLength < end) return
    this.isWord = true
    this.pause()
    const answer = this.#owner.answer(word, this.#opening.subarray(4, end), this.remoteAddress)
    if (typeof answer === 'string') return this.#sendAnswer(answer)
    // Netcat ends its output after the word, and then waits for the answer.
    this.#socket.allowHalfOpen?.()
    if (answer instanceof Promise)
      void answer.then((text) => this.isClosing || this.#sendAnswer(text))
    else this.#sendParts(answer)
  }

  /** Sends at most one part per event-loop iteration, and only as fast as the client reads. */
  #sendParts(parts: TextParts): void {
    if (this.isClosing) return void parts.return('')
    this.waitingSinceMs = performance.now()
    const { done, value } = parts.next()
    if (done === true) this.#sendAnswer(value)
    else this.#socket.writeText(value, () => setImmediate(() => this.#sendParts(parts)))
  }

  #sendAnswer(text: string): void {
    // Close only after the answer is sent, so that a long list is not truncated. The sessionless timeout closes the connection of a client
    // that does not read it.
    this.#socket.writeText(text, () => this.close())
  }

  write(bytes: Uint8Array, start: number, end: number): boolean {
    progressed()
    return this.#socket.write(bytes, start, end)
  }

  writeShared(bytes: Uint8Array): void {
    progressed()
    this.#socket.write(bytes, 0, bytes.length, true)
  }

  pause(): void {
    this.isReading = false
    this.#socket.pause()
  }

  resume(): void {
    if (this.isClosing) return
    this.isReading = true
    this.#socket.resume()
  }

  close(ending?: 'asked'): void {
    if (this.isClosing) return
    this.isClosing = true
    this.isReading = false
    this.closingSinceMs = performance.now()
    this.#owner.closing(this)
    progressed()
    // Destroying the socket is cheaper than ending it, but resets the connection if there is unread input.
    const isFlushed = ending === 'asked' && this.queuedBytes === 0
    if (isFlushed || this.queuedBytes > unsentBytesMax) this.#socket.destroy()
    else this.#socket.end()
  }

  /** Closes at once, discarding unsent output. */
  destroy(): void {
    this.isClosing = true
    this.#socket.destroy()
  }
}
