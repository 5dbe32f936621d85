/**
 * The lines with which a link between members begins:
 *
 *     line = "?quorate/proof " json "\n"
 *
 *     dialler    {body, proofs}    the body is a Call, with one proof for each of the dialler's keys
 *     acceptor   {body, proofs}    the body is a Challenge, and the proof covers both bodies; or a Refusal
 *     dialler    {body, proofs}    the body is empty, and the proof covers all three; the link's own protocol follows at once
 *
 * The first line can be replayed, so it admits nobody. It selects a key, and denies unknown callers a proof to guess the secret from.
 * To Apache ZooKeeper, it announces an oversized packet, so that server closes the connection.
 */
import type { PeerLink, PeerLinkListener } from '@quorate/consensus/engine/peer-link'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { utf8Decode, utf8Encode } from '@quorate/protocol/platform/utf8'
import { parseJson } from '@quorate/protocol/platform/json'
import * as v from 'valibot'
import { count, label } from '../json-schemas.ts'

export interface Challenge {
  readonly nonce: string
  /** How many of the line's proofs, from the first, use keys that are not being replaced. */
  readonly currentCount: number
}

export interface Call extends Challenge {
  readonly clusterId?: string | undefined
  readonly from: number
  readonly to: number
  readonly port: string
}

export interface ProofLine {
  readonly body: string
  readonly proofs: readonly string[]
}

export interface Refusal {
  readonly refused: 'ensemble' | 'secret' | 'address'
  /** The acceptor would admit the dialler without a proof. */
  readonly isOptional: boolean
}

const challengeFields = { nonce: label, currentCount: count }
export const challengeSchema: v.GenericSchema<Challenge> = v.object(challengeFields)
export const callSchema: v.GenericSchema<Call> = v.object({
  ...challengeFields,
  clusterId: v.optional(label),
  from: count,
  to: count,
  port: label,
})
export const proofLineSchema: v.GenericSchema<ProofLine> = v.object({
  body: v.string(),
  proofs: v.array(v.string()),
})
export const refusalSchema: v.GenericSchema<Refusal> = v.object({
  refused: v.picklist(['ensemble', 'secret', 'address']),
  isOptional: v.boolean(),
})

const prefix = '?quorate/proof '
const prefixBytes = utf8Encode(prefix)
const lineBytesMax = 1_024
const newline = 0x0a

export function isProofLine(bytes: Uint8Array): boolean {
  return prefixBytes.every((byte, at) => bytes[at] === byte)
}

export interface LineHandler {
  /** @param value undefined if the line is too long or not JSON */
  line(value: unknown): void
  /** The peer speaks another protocol. The handler must close the link or hand it over. */
  otherProtocol(): void
  closed(reason: string): void
}

/** Exchanges lines on a link, and then passes all of its events to a successor. */
export class ProofLines implements PeerLinkListener {
  readonly link: PeerLink
  readonly #handler: LineHandler
  #unread = new Uint8Array(0)
  #successor: PeerLinkListener | undefined
  #isReading = true

  constructor(link: PeerLink, handler: LineHandler) {
    this.link = link
    this.#handler = handler
  }

  send(value: ProofLine | Refusal): void {
    const bytes = utf8Encode(`${prefix}${JSON.stringify(value)}\n`)
    this.link.write(bytes, 0, bytes.length)
  }

  close(): void {
    this.#isReading = false
    this.link.close()
  }

  handOver(successor: PeerLinkListener): void {
    assertInvariant(this.#isReading, 'a link is handed over once, and never after a refusal')
    const unread = this.#unread
    this.#unread = new Uint8Array(0)
    this.#isReading = false
    this.#successor = successor
    if (unread.length > 0) successor.received(unread, 0, unread.length)
  }

  received(bytes: Uint8Array, start: number, end: number): void {
    if (!this.#isReading) return this.#successor?.received(bytes, start, end)
    const before = this.#unread
    this.#unread = new Uint8Array(before.length + end - start)
    this.#unread.set(before)
    this.#unread.set(bytes.subarray(start, end), before.length)
    while (this.#isReading) {
      const unread = this.#unread
      if (prefixBytes.some((byte, at) => (unread[at] ?? byte) !== byte))
        return this.#handler.otherProtocol()
      const lineEnd = unread.subarray(0, lineBytesMax).indexOf(newline)
      if (lineEnd < 0)
        return unread.length < lineBytesMax ? undefined : this.#handler.line(undefined)
      this.#unread = unread.slice(lineEnd + 1)
      this.#handler.line(parseJson(utf8Decode(unread, prefix.length, lineEnd)))
    }
  }

  drained(): void {
    this.#successor?.drained()
  }

  closed(reason: string): void {
    if (this.#isReading) this.#handler.closed(reason)
    else this.#successor?.closed(reason)
  }
}
