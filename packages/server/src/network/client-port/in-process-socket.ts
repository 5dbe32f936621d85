/** A client connection from inside this process. Bytes pass in a later event-loop iteration, so neither side is re-entered. */
import type { Link, LinkListener } from '@quorate/client'
import type { ClientSocket, SocketListener, SocketPeer } from '../sockets/client-socket.ts'

/** The client on whose behalf a connection is made. The caller has verified both fields. */
export interface InProcessPeer {
  readonly address: string
  readonly certificateName?: string | undefined
  /** Whether the client is the server's own cluster agent, which has every permission. Default false. */
  readonly isAgent?: boolean
}

/** Receives the events of a connection. It owns the bytes that it receives. */
export type InProcessListener = LinkListener

export type InProcessConnection = Link

/** A larger reply buffer is not pooled, so a copy would only double the garbage. */
const copiedBytesMax = 131_072

export class InProcessSocket implements ClientSocket {
  readonly peer: SocketPeer
  readonly certificateName: string | undefined
  readonly descriptor = -1
  queuedBytes = 0
  /** The client's end. */
  readonly connection: InProcessConnection = {
    send: (bytes) => {
      this.#input.push(bytes)
      this.#schedule()
    },
    close: () => {
      this.#client = undefined
      this.end()
    },
  }
  #client: InProcessListener | undefined
  #server: SocketListener | undefined
  readonly #input: Uint8Array[] = []
  readonly #output: Uint8Array[] = []
  #state: 'opening' | 'open' | 'ending' | 'closed' = 'opening'
  #isPaused = false
  #isScheduled = false

  constructor({ address, certificateName }: InProcessPeer, client: InProcessListener) {
    this.peer = { address, port: 0 }
    this.certificateName = certificateName
    this.#client = client
  }

  start(listener: SocketListener): void {
    this.#server = listener
    this.#schedule()
  }

  keepAlive(): void {}

  write(bytes: Uint8Array, start: number, end: number, isShared = false): boolean {
    const view = new Uint8Array(bytes.buffer, bytes.byteOffset + start, end - start)
    const isCopied = isShared || view.length <= copiedBytesMax
    this.#output.push(isCopied ? view.slice() : view)
    this.queuedBytes += end - start
    this.#schedule()
    return isCopied
  }

  writeText(text: string, sent: () => void): void {
    const bytes = Buffer.from(text)
    this.write(bytes, 0, bytes.length)
    setImmediate(sent)
  }

  pause(): void {
    this.#isPaused = true
  }

  resume(): void {
    this.#isPaused = false
    this.#schedule()
  }

  end(): void {
    if (this.#state === 'closed') return
    this.#state = 'ending'
    this.#schedule()
  }

  destroy(): void {
    this.#output.length = 0
    this.end()
  }

  #schedule(): void {
    if (this.#isScheduled || this.#state === 'closed') return
    this.#isScheduled = true
    setImmediate(() => this.#transfer())
  }

  #transfer(): void {
    this.#isScheduled = false
    if (this.#state === 'closed') return
    if (this.#state === 'opening') {
      this.#state = 'open'
      this.#client?.opened()
    }
    const output = this.#output.splice(0)
    this.queuedBytes = 0
    for (const bytes of output) this.#client?.received(bytes)
    if (this.#state === 'ending') return this.#close()
    if (output.length > 0) this.#server?.drained()
    while (this.#state === 'open' && !this.#isPaused && this.#input.length > 0) {
      const bytes = this.#input.shift()!
      this.#server?.chunkRead(bytes, bytes.length)
    }
  }

  #close(): void {
    this.#state = 'closed'
    this.#server?.closed()
    this.#client?.closed(new Error('the server closed the connection'))
  }
}
