/**
 * The framing and authentication of the join protocol. A connection to the client port carries one request:
 *
 *     caller    "join", {version, nonce}
 *     server    {version, nonce}
 *     caller    {body, proof}    the proof covers both nonces and the request
 *     server    {body, proof}    the proof covers both nonces, the request and the reply; or {isUnauthorized: true, reason}
 *
 * Each frame is a 32-bit length and that many bytes of JSON. The secret is never sent, a proof is valid for one connection and one
 * direction, and the server proves nothing to a caller that has not proved itself.
 */
import { readInt32 } from '@quorate/protocol/jute/bytes'
import { secretTextsEqual } from '@quorate/protocol/platform/secrets-equal'
import { utf8Decode, utf8Encode } from '@quorate/protocol/platform/utf8'
import { parseJson } from '@quorate/protocol/platform/json'
import * as v from 'valibot'
import type { ClusterReply } from './messages.ts'
import { count, label } from '../json-schemas.ts'

export const joinWord = 'join'
export const joinVersion = 1
export const requestBytesMax = 8_192
/** A reply may hold a configuration of 254 servers. */
export const replyBytesMax = 262_144

export interface JoinCredential {
  /** An unpredictable value of at most 63 letters and digits. */
  nonce(): string
  /** A message authentication code of the text: 32 bytes in hexadecimal. Its key may be public if the transport is authenticated and encrypted. */
  sign(text: string): string
}

export interface Hello {
  readonly version: number
  readonly nonce: string
}

export interface Signed {
  readonly body: string
  readonly proof: string
}

export const helloSchema: v.GenericSchema<Hello> = v.object({ version: count, nonce: label })
export const signedSchema: v.GenericSchema<Signed> = v.object({
  body: v.string(),
  proof: v.string(),
})

/** @param transcript the two nonces and the bodies so far, in the order in which they were sent */
export function proofOf(credential: JoinCredential, transcript: readonly string[]): string {
  return credential.sign(JSON.stringify(['quorate-join', joinVersion, ...transcript]))
}

/** @param before the transcript without the body of `signed` */
export function isProven(
  credential: JoinCredential,
  before: readonly string[],
  { body, proof }: Signed,
): boolean {
  return secretTextsEqual(proof, proofOf(credential, [...before, body]))
}

/**
 * Encrypts or decrypts the secrets in a reply, with pads that only the two ends of one connection can compute.
 * @param transcript starts with the two nonces
 */
export function toggleEncryption(
  reply: ClusterReply,
  credential: JoinCredential,
  transcript: readonly string[],
): ClusterReply {
  if (reply.type !== 'joined') return reply
  const { sessionSecret: secret, adminPasswordHex } = reply
  const toggle = (hex: string, purpose: string): string => {
    const pad = credential.sign(JSON.stringify([purpose, ...transcript.slice(0, 2)]))
    const toggled = BigInt(`0x${hex}`) ^ BigInt(`0x${pad.slice(0, hex.length)}`)
    return toggled.toString(16).padStart(hex.length, '0')
  }
  return {
    ...reply,
    ...(secret && {
      sessionSecret: {
        protection: secret.protection,
        key: toggle(secret.key, 'quorate-session-secret'),
      },
    }),
    ...(adminPasswordHex !== undefined && {
      // A pad covers 64 digits, so each block gets its own.
      adminPasswordHex: adminPasswordHex.replaceAll(/.{1,64}/g, (block, offset: number) =>
        toggle(block, `quorate-admin-password-${offset}`),
      ),
    }),
  }
}

export function frameOf(value: object, prefix = ''): Uint8Array {
  const body = utf8Encode(JSON.stringify(value))
  const frame = new Uint8Array(prefix.length + 4 + body.length)
  frame.set(utf8Encode(prefix))
  new DataView(frame.buffer).setInt32(prefix.length, body.length)
  frame.set(body, prefix.length + 4)
  return frame
}

/** Collects bytes until they form a frame. Both sides wait for an answer after each frame, so nothing may follow one. */
export class FrameReader {
  readonly #bytesMax: number
  #prefix: string
  #bytes = new Uint8Array(0)

  constructor(bytesMax: number, prefix = '') {
    this.#bytesMax = bytesMax
    this.#prefix = prefix
  }

  read(chunk: Uint8Array): { readonly value: unknown } | 'incomplete' | 'malformed' {
    const start = this.#prefix.length + 4
    const length = this.#bytes.length + chunk.length
    if (length > start + this.#bytesMax) return 'malformed'
    const bytes = new Uint8Array(length)
    bytes.set(this.#bytes)
    bytes.set(chunk, this.#bytes.length)
    this.#bytes = bytes
    if (length < start) return 'incomplete'
    const size = readInt32(bytes, start - 4)
    if (utf8Decode(bytes, 0, start - 4) !== this.#prefix) return 'malformed'
    if (size > this.#bytesMax || length > start + size) return 'malformed'
    if (length < start + size) return 'incomplete'
    this.#bytes = new Uint8Array(0)
    this.#prefix = ''
    return { value: parseJson(utf8Decode(bytes, start)) }
  }
}
