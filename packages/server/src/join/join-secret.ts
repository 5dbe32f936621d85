/** The credentials of the join protocol. */
import { isUtf8 } from 'node:buffer'
import { createHmac, randomBytes } from 'node:crypto'
import type { JoinCredential } from '@quorate/cluster/join/wire'
import { encodingOf } from '@quorate/config/sources/text-encoding'
import { describeStrayCharacters } from '@quorate/config/values/stray-characters'
import { readSecretFile } from '../secrets/secret-file.ts'

export function credentialOf(secret: Uint8Array): JoinCredential {
  return {
    nonce: () => randomBytes(24).toString('hex'),
    sign: (text) => createHmac('sha256', secret).update(text).digest('hex'),
  }
}

/** For a connection whose two ends have verified each other's certificates. */
export const certifiedCredential: JoinCredential = credentialOf(Buffer.from('peer certificate'))

/** A credential that matches no other server's. */
export function unmatchedCredential(): JoinCredential {
  return credentialOf(randomBytes(32))
}

/** @throws ServerError SECURITY_UNUSABLE */
export function readJoinSecret(path: string): Uint8Array {
  return readSecretFile(path, 'join secret')
}

/** @returns a sentence about what may make the secret differ from that of other servers, or undefined */
export function joinSecretNote(path: string, secret: Uint8Array): string | undefined {
  const subject = `The join secret in ${path}`
  // Random bytes may start like UTF-16, so the second character is checked too.
  if (encodingOf(secret) !== 'utf-8' && encodingOf(secret.subarray(2)) !== 'utf-8')
    return `${subject} is saved as UTF-16. Save it as UTF-8 on every server.`
  // A secret of random bytes contains characters of every kind.
  if (!isUtf8(secret)) return undefined
  return describeStrayCharacters(subject, Buffer.from(secret).toString())
}
