/** Adds identities to a connection: from an auth packet, or from the client's certificate. */
import { digestIdBy } from '@quorate/protocol/client/digest-auth'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import type { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import { ipIdentity, isAgent, superIdentity } from '@quorate/tree/acl/identity'
import type { Logins } from '../access/logins.ts'
import type { ClientConnection } from './client-connection.ts'
import type { ReplicaOptions } from '../replica-options.ts'

/**
 * @returns Ok; AuthFailed: the connection is to be closed after the reply; ThrottledOp: the packet is to be parked; or BadArguments (the
 *   client named another ensemble): the connection is to be closed without a reply, so that the client tries its next server
 * @throws JuteError when the packet cannot be decoded
 */
export function authenticate(
  connection: ClientConnection,
  reader: JuteReader,
  options: ReplicaOptions,
  logins: Logins,
): number {
  reader.readInt()
  const scheme = reader.readString()
  const secret = reader.readBuffer()
  switch (scheme) {
    case 'digest':
      return options.isDigestAuthEnabled
        ? authenticateDigest(connection, secret, options, logins)
        : ErrorCode.AuthFailed
    case 'ip':
      connection.addIdentity(ipIdentity(connection.remoteAddress))
      return ErrorCode.Ok
    case 'x509':
      // The certificate was verified in the TLS handshake, and its identity is already there.
      return connection.identities.some((identity) => identity.scheme === 'x509')
        ? ErrorCode.Ok
        : ErrorCode.AuthFailed
    case 'ensemble':
      return checkEnsembleName(secret, options)
    default:
      return ErrorCode.AuthFailed
  }
}

/** Adds the `x509` identity of a client that has presented a trusted certificate. */
export function authenticateCertificate(
  connection: ClientConnection,
  { x509SuperUser }: ReplicaOptions,
): void {
  const id = connection.link.certificateName
  if (id === undefined) return
  if (id === x509SuperUser) connection.addIdentity({ ...superIdentity, id })
  connection.addIdentity({ scheme: 'x509', id })
}

/** The `ensemble` scheme adds no identity. It protects a client from connecting to the wrong ensemble. */
function checkEnsembleName(name: Uint8Array | null, options: ReplicaOptions): number {
  const { ensembleNames } = options
  if (ensembleNames === undefined) return ErrorCode.AuthFailed
  const isSkipped = name === null || name.length === 0 || ensembleNames.length === 0
  const isOk = isSkipped || ensembleNames.includes(utf8Decode(name, 0, name.length))
  options.ensembleNameChecked?.(isSkipped ? 'skip' : isOk ? 'success' : 'fail')
  return isOk ? ErrorCode.Ok : ErrorCode.BadArguments
}

function authenticateDigest(
  connection: ClientConnection,
  secret: Uint8Array | null,
  options: ReplicaOptions,
  logins: Logins,
): number {
  if (secret === null) return ErrorCode.AuthFailed
  const id = digestIdBy(options.digestHash, utf8Decode(secret))
  return logins.digestLogin(connection, id)
}

/** Whether the connection may send requests, given the schemes that enforce.auth.schemes requires. */
export function isAuthenticatedEnough(
  connection: ClientConnection,
  options: ReplicaOptions,
): boolean {
  const { enforceAuthSchemes } = options
  return (
    enforceAuthSchemes.length === 0 ||
    isAgent(connection.identities) ||
    connection.identities.some(({ scheme }) => enforceAuthSchemes.includes(scheme))
  )
}
