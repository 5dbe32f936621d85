/** A reply that consists of server-sent events. The data of each event is one line of JSON. */
import { once, setMaxListeners } from 'node:events'
import type { ServerResponse } from 'node:http'
import type { FastifyReply } from 'fastify'
import type { z } from 'zod'
import { HttpError } from '../http-error.ts'
import { translateError } from './tree/tree-error.ts'

/** Shorter than the idle timeout of the admin port and of common proxies. */
const heartbeatMs = 15_000

/** Describes such a reply in the OpenAPI document. */
export function eventResponse(schema: z.ZodType): object {
  const description = 'Server-sent events. The data of each event has this schema.'
  return { 200: { description, content: { 'text/event-stream': { schema } } } }
}

export class EventStream {
  readonly #reply: FastifyReply
  readonly #response: ServerResponse
  readonly #ending = new AbortController()
  #heartbeat: NodeJS.Timeout | undefined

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

  /** Sends the headers. Until then, the route can still answer with an HTTP error. */
  start(): void {
    this.#reply.hijack()
    if (this.signal.aborted) return
    const response = this.#response
    response.writeHead(200, { 'content-type': 'text/event-stream', 'x-accel-buffering': 'no' })
    response.flushHeaders()
    // A heartbeat must not keep the idle timeout from closing the connection of a reader that has stopped.
    const beat = (): unknown => response.writableLength === 0 && response.write(':\n\n')
    this.#heartbeat = setInterval(beat, heartbeatMs)
  }

  /** @returns false if the reader is behind; wait for {@link drained} then */
  send(event: object, id?: string): boolean {
    if (this.signal.aborted) return false
    const data = `data: ${JSON.stringify(event)}\n\n`
    return this.#response.write(id === undefined ? data : `id: ${id}\n${data}`)
  }

  /** @throws AbortError if the stream ends first */
  async drained(): Promise<void> {
    await once(this.#response, 'drain', { signal: this.signal })
  }

  /** Sends the last event, which has the code and the message of `cause`. */
  end(cause: unknown): void {
    const error = translateError(cause)
    const { code, message } =
      error instanceof HttpError ? error : { code: 'UNAVAILABLE', message: 'The stream has ended.' }
    this.send({ type: 'end', code, message })
    this.#stop()
    this.#response.end()
  }

  #stop(): void {
    clearInterval(this.#heartbeat)
    this.#ending.abort()
  }
}
