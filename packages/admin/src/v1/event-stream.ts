/** A reply that consists of server-sent events. The data of each event is one line of JSON. */
import { once, setMaxListeners } from 'node:events'
import type { ServerResponse } from 'node:http'
import type { FastifyReply } from 'fastify'
import { requireGrants } from '../access/access.ts'
import type { AdminApp, AdminContext } from '../admin-context.ts'
import { HttpError } from '../http-error.ts'
import { translateError, treeError } from './tree/tree-error.ts'

/** Shorter than the idle timeout of the admin port and of common proxies. */
const heartbeatMs = 15_000
const accessCheckMs = 500

/** @throws HttpError BUSY if the server has no memory for another stream */
export function checkStreamMemory(app: AdminApp, context: AdminContext): void {
  const pressure = context.parts()?.views.memory.pressure
  if (pressure?.isFull !== true && !app.unreadReplies.isCrowded) return
  pressure?.refused()
  throw treeError(
    'BUSY',
    'This server has no memory for another stream. Retry later, or use another server.',
  )
}

export class EventStream {
  readonly #reply: FastifyReply
  readonly #response: ServerResponse
  readonly #ending = new AbortController()
  #heartbeat: NodeJS.Timeout | undefined
  #accessCheck: NodeJS.Timeout | undefined

  /** @throws HttpError if the reply is queued behind another one. Older Node.js releases would not report the end of its connection. */
  constructor(reply: FastifyReply) {
    if (reply.raw.socket === null) {
      const message = 'A stream cannot be pipelined. Request it on an idle connection.'
      throw new HttpError(400, 'INVALID_REQUEST', message)
    }
    this.#reply = reply
    this.#response = reply.raw
    setMaxListeners(0, this.signal)
    if (reply.raw.destroyed) this.#stop()
    reply.raw.once('close', () => this.#stop())
  }

  /** Aborted when the reader has left or the stream has ended. */
  get signal(): AbortSignal {
    return this.#ending.signal
  }

  /**
   * Sends the headers. Until then, the route can still answer with an HTTP error.
   * @param paths the stream ends when its user is revoked, or loses the grant for one of these
   */
  start(...paths: readonly string[]): void {
    this.#reply.hijack()
    if (this.signal.aborted) return
    const response = this.#response
    response.writeHead(200, { 'content-type': 'text/event-stream', 'x-accel-buffering': 'no' })
    response.flushHeaders()
    // A heartbeat must not keep the idle timeout from closing the connection of a reader that has stopped.
    const beat = (): unknown => response.writableLength === 0 && response.write(':\n\n')
    this.#heartbeat = setInterval(beat, heartbeatMs)
    this.#accessCheck = setInterval(() => {
      const refusal = this.#refusal(paths)
      if (refusal !== undefined) this.end(refusal)
    }, accessCheckMs)
  }

  /** Sends an event even if the reader is behind. */
  send(event: object): void {
    if (this.signal.aborted) return
    const text = `data: ${JSON.stringify(event)}\n\n`
    this.#response.write(text, this.hold(text.length))
  }

  /** @returns false if the reader is behind; wait for {@link drained} then */
  write(piece: string): boolean {
    return !this.signal.aborted && this.#response.write(piece)
  }

  /**
   * @param heldBytes the memory that the caller keeps meanwhile
   * @throws AbortError if the stream ends first
   */
  async drained(heldBytes: number): Promise<void> {
    const release = this.hold(heldBytes + this.#response.writableLength)
    await once(this.#response, 'drain', { signal: this.signal }).finally(release)
  }

  /** See `UnreadReplies.hold`. */
  hold(held: number | Uint8Array): () => void {
    const { server, request } = this.#reply
    return server.unreadReplies.hold(request.raw.socket, held)
  }

  /** Sends the last event, which has the code and the message of `cause`. */
  end(cause: unknown): void {
    // A revocation closes the session, which the stream may notice first.
    const error = this.#refusal([]) ?? translateError(cause)
    const { code, message } =
      error instanceof HttpError ? error : { code: 'UNAVAILABLE', message: 'The stream has ended.' }
    this.send({ type: 'end', code, message })
    this.#stop()
    this.#response.end()
  }

  #refusal(paths: readonly string[]): unknown {
    try {
      return requireGrants(this.#reply.request, ...paths)
    } catch (error) {
      return error
    }
  }

  #stop(): void {
    clearInterval(this.#heartbeat)
    clearInterval(this.#accessCheck)
    this.#ending.abort()
  }
}
