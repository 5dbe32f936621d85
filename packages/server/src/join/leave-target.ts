/** What `quorate leave` needs from a server's configuration: its credentials, addresses and identity. */
import { otherAddresses } from '@quorate/cluster/join/addresses'
import type { LeaveOptions } from '@quorate/cluster/join/leave'
import type { EnsembleConfig } from '@quorate/config/ensemble/ensemble-config'
import type { ServerConfig } from '@quorate/config/server-config'
import { isWildcardHost } from '@quorate/protocol/peer/host-port'
import { TlsCredentials } from '@quorate/security/tls/credentials'
import { JoinDirectory } from './data-directory.ts'
import { JoinEndpoint } from './join-endpoint.ts'

export interface LeaveTarget extends Pick<LeaveOptions, 'servers' | 'serverId' | 'uuid'> {
  readonly endpoint: JoinEndpoint
  /** The server's directory shows that it has not joined yet, or has been removed. */
  readonly isAbsent: boolean
}

/**
 * Only reads, so the server may be running.
 * @throws ConfigError, JoinError or ServerError if the credentials or the identity cannot be read
 */
export async function leaveTargetOf(
  config: ServerConfig,
  ensemble: EnsembleConfig,
): Promise<LeaveTarget> {
  const { clientTls, clientAddress, clientPort, join } = config
  const { serverId, peerTls, membershipFiles } = ensemble
  const endpoint = await JoinEndpoint.open({
    secretFile: join?.secretFile,
    peerTls: peerTls?.dialsTls === true ? await readCredentials(peerTls) : undefined,
    clientTls: clientTls?.clientPortMode === 'tls' ? await readCredentials(clientTls) : undefined,
    defaultPort: clientPort,
  })
  const identity = join?.enrolment && new JoinDirectory(config).readIdentity()
  const host =
    clientAddress === undefined || isWildcardHost(clientAddress)
      ? membershipFiles.found.memberById.get(serverId)?.quorumAddresses[0]?.host
      : clientAddress
  return {
    endpoint,
    serverId,
    uuid: identity?.uuid,
    isAbsent: join?.enrolment !== undefined && identity?.state !== 'member',
    servers: [
      ...(host === undefined ? [] : [{ host, port: clientPort }]),
      ...otherAddresses(membershipFiles.found, serverId, endpoint.addressChoice),
      ...(join?.enrolment?.seeds ?? []),
    ],
  }
}

async function readCredentials(port: {
  readonly tls: TlsCredentials['config']
}): Promise<TlsCredentials> {
  const credentials = await TlsCredentials.open(port.tls, { write: () => {} })
  // The files are not watched for changes. What has been loaded stays usable.
  credentials.close()
  return credentials
}
