/** Derives the identities that a client with the same credentials and address would have on the client port. */
import { type DigestHash, digestIdBy } from '@quorate/protocol/client/digest-auth'
import { secretTextsEqual } from '@quorate/protocol/platform/secrets-equal'
import type { ServerConfig } from '@quorate/config/server-config'
import { type Identity, ipIdentity, superIdentity } from '@quorate/tree/acl/identity'
import { HttpError } from '../http-error.ts'

export interface PresentedCredentials {
  readonly address: string
  /** `user:password`. Never log it. */
  readonly digest?: string | undefined
  /** The subject of the client's verified certificate. */
  readonly certificateName?: string | undefined
}

export interface Credentials extends PresentedCredentials {
  readonly identities: readonly Identity[]
  /** Only the configured superusers are administrators. The root ACL does not count, because anyone can replace an open one. */
  readonly isAdministrator: boolean
}

export function credentialsOf(
  presented: PresentedCredentials,
  { superDigest, x509SuperUser }: Pick<ServerConfig, 'superDigest' | 'x509SuperUser'>,
  digestHash: DigestHash,
): Credentials {
  const { address, digest, certificateName } = presented
  const identities = [ipIdentity(address)]
  if (certificateName !== undefined) {
    if (certificateName === x509SuperUser)
      identities.push({ ...superIdentity, id: certificateName })
    identities.push({ scheme: 'x509', id: certificateName })
  }
  if (digest !== undefined) {
    const id = digestIdBy(digestHash, digest)
    if (superDigest !== undefined && secretTextsEqual(id, superDigest))
      identities.push(superIdentity)
    identities.push({ scheme: 'digest', id })
  }
  const isAdministrator = identities.some(({ scheme }) => scheme === superIdentity.scheme)
  return { ...presented, identities, isAdministrator }
}

/**
 * Reads an `Authorization` header, either in Apache ZooKeeper's form or as HTTP Basic.
 * @returns `user:password`, or undefined for a scheme that has no password
 * @throws HttpError AUTHENTICATION_FAILED; its message never repeats the header
 */
export function parseAuthorization(
  header: string,
  available: { readonly digest: boolean; readonly x509: boolean },
): string | undefined {
  const [, name = '', rest = ''] = /^(\S*) *(.*)$/s.exec(header)!
  const scheme = name.toLowerCase()
  if (scheme === 'ip') return undefined
  if (scheme === 'x509') {
    if (available.x509) return undefined
    throw failure('The x509 scheme needs HTTPS with a client certificate.')
  }
  if (scheme !== 'digest' && scheme !== 'basic')
    throw failure('The Authorization header must use the scheme digest, Basic, x509 or ip.')
  if (!available.digest) throw failure('The digest scheme is disabled on this server.')
  // Node decodes headers as Latin-1, and ZooKeeper hashes UTF-8.
  const digest = Buffer.from(rest, scheme === 'basic' ? 'base64' : 'latin1').toString()
  if (digest.includes(':')) return digest
  throw failure('The credentials must have the form user:password.')
}

function failure(message: string): HttpError {
  return new HttpError(401, 'AUTHENTICATION_FAILED', message)
}
