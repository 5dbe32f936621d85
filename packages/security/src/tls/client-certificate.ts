/** Decides whether a client that has finished its TLS handshake is admitted, and under which name. */
import type { X509Certificate } from 'node:crypto'
import dns from 'node:dns/promises'
import type { TLSSocket } from 'node:tls'
import { plainAddress } from '@quorate/client/node/host-resolver'
import type { TlsConfig } from '@quorate/config/security/tls-config'
import { CertificateHosts } from '../peer-tls/certificate-hosts.ts'
import { assertTrusted, peerCertificateOf } from '../peer-tls/handshake.ts'
import { HostAliases } from '../peer-tls/host-aliases.ts'
import { javaDistinguishedName } from './java-name.ts'

/** Caches no answers: unlike member addresses, client addresses are numerous and often reassigned. */
const aliases = new HostAliases(
  { allowsReverseDns: true },
  {
    addressesOf: async (name) =>
      (await dns.lookup(name, { all: true })).map(({ address }) => address),
    nameOf: async (address) => (await dns.lookupService(address, 0)).hostname,
  },
)

/**
 * @param trusted receives the certificate without its chain, because reading that leaks memory: see `peerCertificateOf`
 * @returns the subject of the client's certificate, or undefined if it presented none and needs none
 * @throws Error with the reason for refusing the client
 */
export async function verifyClient(
  socket: TLSSocket,
  { clientAuth, verifiesClientHostname, allowsReverseDns }: TlsConfig,
  trusted: (certificate: X509Certificate) => void,
): Promise<string | undefined> {
  if (clientAuth === 'none') return undefined
  const certificate = peerCertificateOf(socket)
  if (certificate === undefined) {
    if (clientAuth === 'want') return undefined
    throw new Error('the other side presented no certificate')
  }
  assertTrusted(socket)
  trusted(certificate)
  if (verifiesClientHostname) await verifyHost(certificate, socket, allowsReverseDns)
  return javaDistinguishedName(certificate)
}

async function verifyHost(
  certificate: X509Certificate,
  socket: TLSSocket,
  allowsReverseDns: boolean,
): Promise<void> {
  const hosts = new CertificateHosts(certificate)
  const address = plainAddress(socket.remoteAddress ?? '')
  if (hosts.includes(address) || hosts.isSelf(socket.getX509Certificate(), address)) return
  const names = allowsReverseDns ? await aliases.of(address) : []
  if (names.some((name) => hosts.includes(name))) return
  const remedy = allowsReverseDns
    ? 'correct its reverse DNS entry'
    : 'set ssl.allowReverseDnsLookup=true to accept its reverse DNS name'
  throw new Error(
    `the client's certificate does not name ${address}, which ssl.clientHostnameVerification requires. Add the address to the certificate's subject alternative names, or ${remedy}`,
  )
}
