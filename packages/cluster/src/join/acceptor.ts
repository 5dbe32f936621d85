/** The accepting side of the join protocol, for one connection. Its host closes connections that take too long. */
import type { Link } from '@quorate/client/core'
import { parseJson } from '@quorate/protocol/platform/json'
import * as v from 'valibot'
import { type ClusterReply, type ClusterRequest, requestSchema } from './messages.ts'
import {
  FrameReader,
  frameOf,
  helloSchema,
  isProven,
  signedSchema,
  type JoinCredential,
  joinVersion,
  joinWord,
  proofOf,
  requestBytesMax,
  toggleEncryption,
} from './wire.ts'

export interface AcceptorPorts {
  readonly credential: JoinCredential
  /** Sent to a caller that is refused, so that its own error names the cause. */
  readonly reason?: string | undefined
  /** Called only for an authenticated request. If it throws, the caller is told to try again. */
  answer(request: ClusterRequest): ClusterReply | Promise<ClusterReply>
  /** The caller has another secret. */
  unauthorized(): void
}

export class JoinAcceptor {
  readonly #link: Link
  readonly #ports: AcceptorPorts
  readonly #reader = new FrameReader(requestBytesMax, joinWord)
  readonly #transcript: string[] = []
  #isReading = true

  /** @param link its `close` must deliver what was sent before */
  constructor(link: Link, ports: AcceptorPorts) {
    this.#link = link
    this.#ports = ports
  }

  /** All bytes of the connection, beginning with the word `join`. */
  received(bytes: Uint8Array): void {
    if (!this.#isReading) return
    const frame = this.#reader.read(bytes)
    if (frame === 'incomplete') return
    if (frame === 'malformed') this.#end()
    else if (this.#transcript.length === 0) this.#greeted(frame.value)
    else this.#requested(frame.value)
  }

  #greeted(value: unknown): void {
    if (!v.is(helloSchema, value)) return this.#end()
    const hello = { version: joinVersion, nonce: this.#ports.credential.nonce() }
    this.#transcript.push(value.nonce, hello.nonce)
    this.#link.send(frameOf(hello))
  }

  #requested(value: unknown): void {
    if (!v.is(signedSchema, value)) return this.#end()
    if (!isProven(this.#ports.credential, this.#transcript, value)) {
      this.#ports.unauthorized()
      return this.#end({ isUnauthorized: true, reason: this.#ports.reason })
    }
    this.#isReading = false
    void this.#reply(value.body)
  }

  async #reply(request: string): Promise<void> {
    const reply = await this.#answer(parseJson(request))
    const body = JSON.stringify(toggleEncryption(reply, this.#ports.credential, this.#transcript))
    const proof = proofOf(this.#ports.credential, [...this.#transcript, request, body])
    this.#end({ body, proof })
  }

  async #answer(request: unknown): Promise<ClusterReply> {
    if (!v.is(requestSchema, request)) {
      const reason = 'The request is not valid. Check that both servers run the same release.'
      return { type: 'refused', code: 'JOIN_REFUSED', reason }
    }
    try {
      return await this.#ports.answer(request)
    } catch (error) {
      return { type: 'busy', reason: (error as Error).message }
    }
  }

  #end(lastFrame?: object): void {
    this.#isReading = false
    if (lastFrame !== undefined) this.#link.send(frameOf(lastFrame))
    this.#link.close()
  }
}
