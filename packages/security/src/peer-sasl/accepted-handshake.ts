/**
 * Decides whether a peer that has connected to this server reaches the engine.
 *
 * On Zab's election port the initial message precedes SASL. It is held back until the peer is admitted, because the engine acts on it:
 * it drops its connection with the server that the message names, and calls back at the address in the message.
 */
import { ElectionHelloReader } from '@quorate/protocol/peer/election-hello'
import { isElectionRefusal } from '@quorate/protocol/peer/election-refusal'
import {
  hasQuorumAuthMagic,
  quorumAuthMagicLength,
} from '@quorate/protocol/peer/quorum-auth-packet'
import type { SaslServer } from '@quorate/protocol/sasl/sasl-mechanism'
import { HandshakeInterrupted, type HandshakeStream } from './handshake-stream.ts'
import { CredentialsRefused, verifyPeer } from './token-exchange.ts'

export interface AcceptedHandshakeOptions {
  readonly stream: HandshakeStream
  readonly startsWithHello: boolean
  readonly isRequired: boolean
  readonly newServer: () => SaslServer
  /** @throws Error if the authenticated name may not connect */
  readonly authorize: (name: string) => Promise<void>
}

export type Verdict =
  | { readonly kind: 'authenticated'; readonly name: string }
  /** SASL is optional, and the peer did not attempt it. */
  | { readonly kind: 'anonymous' }
  /** SASL is optional, and the peer's attempt failed. */
  | { readonly kind: 'tolerated'; readonly reason: string }
  | { readonly kind: 'refused'; readonly reason: string }
  /** The peer sent nothing, like a health check, or hung up midway, as it does when two servers dial each other at once. */
  | { readonly kind: 'abandoned' }

export class AcceptedHandshake {
  /** The server ID in the initial message. It is not verified. */
  claimedId: number | undefined
  readonly #parts: AcceptedHandshakeOptions
  readonly #hello: Uint8Array[] = []

  constructor(parts: AcceptedHandshakeOptions) {
    this.#parts = parts
  }

  /** The bytes of the initial message, which the engine has not seen yet. */
  get hello(): Uint8Array {
    return Buffer.concat(this.#hello)
  }

  /** Never rejects. */
  async run(): Promise<Verdict> {
    const { stream, isRequired, newServer, authorize } = this.#parts
    try {
      await stream.fill(1)
    } catch {
      return { kind: 'abandoned' }
    }
    try {
      if (await this.#isAttemptingSasl())
        return { kind: 'authenticated', name: await verifyPeer(stream, newServer, authorize) }
      if (!isRequired) return { kind: 'anonymous' }
      const reason =
        'it did not attempt SASL. Set quorum.auth.learnerRequireSasl=true on that server'
      return { kind: 'refused', reason }
    } catch (error) {
      if (error instanceof HandshakeInterrupted && stream.isLost) return { kind: 'abandoned' }
      const isTolerated = !isRequired && error instanceof CredentialsRefused
      return { kind: isTolerated ? 'tolerated' : 'refused', reason: (error as Error).message }
    }
  }

  async #isAttemptingSasl(): Promise<boolean> {
    const { stream, startsWithHello } = this.#parts
    if (startsWithHello && !(await this.#readHello())) return false
    try {
      await stream.fill(quorumAuthMagicLength)
    } catch (error) {
      // Without SASL, a server with a lower ID closes after the initial message, and one with a higher ID may have nothing to send yet.
      if (startsWithHello && error instanceof HandshakeInterrupted && !stream.isAborted)
        return false
      throw error
    }
    return hasQuorumAuthMagic(stream.unread)
  }

  /** @returns whether the initial message is valid */
  async #readHello(): Promise<boolean> {
    const { stream } = this.#parts
    const reader = new ElectionHelloReader()
    while (reader.outcome === undefined) {
      await stream.fill(1)
      const { unread } = stream
      this.#hello.push(await stream.read(reader.push(unread, 0, unread.length)))
    }
    if (isElectionRefusal(reader.outcome)) return false
    this.claimedId = reader.outcome.serverId
    return true
  }
}
