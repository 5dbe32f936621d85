import { sha1 } from '@noble/hashes/legacy.js'
import { fromUint8Array } from 'js-base64'
import { utf8Encode } from '../platform/utf8.ts'

/** The hash of the digest scheme. A server can be configured to use another than SHA-1. */
export type DigestHash = (bytes: Uint8Array) => Uint8Array

export const digestHashDefault: DigestHash = sha1

/**
 * Returns the ACL id of the digest scheme for `user:password`: the user, a colon and the Base64 SHA-1 hash of the whole text. The user
 * is the text before the first colon, or the whole text if it has no colon.
 */
export function digestId(userAndPassword: string): string {
  return digestIdBy(sha1, userAndPassword)
}

/** Like {@link digestId}, with the hash that a server is configured to use. */
export function digestIdBy(hash: DigestHash, userAndPassword: string): string {
  const user = userAndPassword.split(':', 1)[0]!
  return `${user}:${fromUint8Array(hash(utf8Encode(userAndPassword)))}`
}
