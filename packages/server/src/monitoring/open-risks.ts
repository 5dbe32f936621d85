/**
 * The ways around the grants: which ones a server leaves open, and the list for a whole ensemble. `srvr` shows them without a login, so
 * each must be something that a connection to the port in question reveals anyway.
 */
import type { ServerConfig } from '@quorate/config/server-config'

export interface OpenRisk {
  readonly code: string
  /** Names the servers and the remedy. */
  readonly message: string
  readonly serverIds: number[]
}

export interface Exposure {
  readonly ensemble: ServerConfig['ensemble']
  /** The address that the first client port is bound to. */
  readonly address: () => string
  readonly passwords: { readonly areSecret: boolean } | undefined
  readonly peerProof?: { readonly isSecretRequired: boolean } | undefined
}

interface MemberRisks {
  readonly id: number | undefined
  /** Names a member whose ID is not known. */
  readonly address?: string | undefined
  /** Undefined if the member has not reported them. */
  readonly risks: readonly string[] | undefined
}

const textByCode = {
  PEERS_UNAUTHENTICATED:
    'anyone who reaches the peer ports can pose as a server, and read or change all data. Require certificates (sslQuorum=true and ssl.quorum.clientAuth=need, without portUnification), SASL (quorum.auth.serverRequireSasl=true) or the join secret. See docs/security/members.md.',
  CLIENTS_TRUSTED_AS_PEERS:
    "a client's certificate is also valid on the peer ports, which gives access to all data. Turn the hostname verification of ssl.quorum back on, or give the servers their own CA.",
  SESSION_PASSWORDS_GUESSABLE:
    "any client can compute session passwords, and so end another application's sessions. Follow the steps in docs/security/sessions.md.",
  LOGINS_PLAINTEXT:
    'clients can log in without TLS, which exposes their passwords and sessions to the network. Move them to secureClientPort, and remove the plaintext or unified port. See docs/security/tls.md.',
  ADMIN_LOGINS_PLAINTEXT:
    'the admin port accepts passwords from other hosts over plain HTTP. Set admin.forceHttps=true or admin.serverAddress=127.0.0.1.',
  PEERS_PLAINTEXT:
    "replication is not encrypted, which exposes all data and the users' login keys to the network. Turn on sslQuorum as in docs/security/tls.md.",
  MEMBERS_UNCHECKED:
    'the risks are not known. Check that each member is running and reachable, and has the same release of Quorate.',
} as const

export function ownRisks({ clientTls, admin }: ServerConfig, exposure: Exposure): string[] {
  const { ensemble, address, passwords, peerProof } = exposure
  const { peerTls, sasl } = ensemble ?? {}
  const admitsClientCertificates =
    peerTls?.tls.verifiesClientHostname === false &&
    clientTls?.tls.trustStore !== undefined &&
    clientTls.tls.trustStore.location === peerTls.tls.trustStore?.location
  const arePeersChecked =
    (peerTls?.acceptsPlaintext === false && peerTls.tls.clientAuth === 'need') ||
    sasl?.isRequiredOfPeers === true ||
    peerProof?.isSecretRequired === true
  // Beside a TLS port, a plaintext one on loopback serves local probes.
  const isOnlyTlsExposed =
    clientTls?.clientPortMode === 'tls' ||
    (clientTls?.securePort !== undefined && isLoopback(address()))
  const isOpenByCode: Partial<Record<keyof typeof textByCode, boolean>> = {
    PEERS_UNAUTHENTICATED: ensemble !== undefined && !arePeersChecked,
    CLIENTS_TRUSTED_AS_PEERS: admitsClientCertificates && sasl?.isRequiredOfPeers !== true,
    SESSION_PASSWORDS_GUESSABLE: passwords?.areSecret !== true,
    LOGINS_PLAINTEXT: !isOnlyTlsExposed,
    ADMIN_LOGINS_PLAINTEXT:
      admin?.boundPort !== undefined &&
      admin.https?.acceptsPlaintext !== false &&
      !isLoopback(admin.address),
    PEERS_PLAINTEXT: ensemble !== undefined && peerTls?.dialsTls !== true,
  }
  return Object.entries(isOpenByCode).flatMap(([code, isOpen]) => (isOpen ? code : []))
}

/** One entry for each risk, the gravest first. A code of a later release counts as unchecked. */
export function listRisks(members: readonly MemberRisks[]): OpenRisk[] {
  const unchecked = 'MEMBERS_UNCHECKED'
  return Object.entries(textByCode).flatMap(([code, text]) => {
    const open = members.filter(({ risks = [unchecked] }) =>
      risks.some((it) => (Object.hasOwn(textByCode, it) ? it : unchecked) === code),
    )
    if (open.length === 0) return []
    const names = open.map(({ id, address }) => id ?? address).join(', ')
    const servers =
      members.length === 1 ? 'this server' : `server${open.length > 1 ? 's' : ''} ${names}`
    return {
      code,
      message: `On ${servers}, ${text}`,
      serverIds: open.flatMap(({ id }) => id ?? []),
    }
  })
}

export function isLoopback(host: string): boolean {
  return /^(?:127\.[\d.]+|::1|localhost)$/.test(host)
}
