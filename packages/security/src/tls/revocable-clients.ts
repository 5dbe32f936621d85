/**
 * The open connections of clients with certificates, which are closed when a revocation list names a certificate of their chain.
 *
 * Only issuer names and serial numbers are compared, because verifying 10,000 chains takes seconds. If two CAs share both, a valid client
 * is disconnected too, and its next handshake admits it.
 */
import type { X509Certificate } from 'node:crypto'
import type { Duplex } from 'node:stream'
import { setImmediate } from 'node:timers/promises'
import type { TLSSocket } from 'node:tls'
import { Asn1, Tag } from '@quorate/client/node/certificates/asn1'
import type { Trust } from '@quorate/client/node/certificates/trust-paths'
import type { RevocationList } from '../key-stores/revocation-lists.ts'
import { javaName } from './java-name.ts'

interface CertificateId {
  readonly issuer: string
  readonly serialNumber: string
}

/** The connections that are checked in one event-loop iteration. */
const sliceCount = 128

export class RevocableClients {
  readonly #chainBySocket = new Map<Duplex, readonly CertificateId[]>()

  add(socket: Duplex, certificate: X509Certificate, { anchors }: Trust): void {
    if (socket.destroyed) return
    const chain = new Set([certificate])
    for (const each of chain) {
      if (each.issuerCertificate !== undefined) chain.add(each.issuerCertificate)
      for (const anchor of anchors)
        if (each.checkIssued(anchor.certificate)) chain.add(anchor.certificate)
    }
    this.#chainBySocket.set(socket, Array.from(chain, idOf))
    socket.once('close', () => this.#chainBySocket.delete(socket))
  }

  isRevoked(socket: Duplex, lists: readonly RevocationList[]): boolean {
    return (this.#chainBySocket.get(socket) ?? []).some(({ issuer, serialNumber }) =>
      lists.some(
        (list) =>
          list.names(serialNumber) && foldedName(list.issuer) === issuer && isInForce(list, lists),
      ),
    )
  }

  /** @returns the number of connections that it has closed */
  async closeRevoked(lists: readonly RevocationList[]): Promise<number> {
    let closedCount = 0
    for (const [index, socket] of [...this.#chainBySocket.keys()].entries()) {
      if (index % sliceCount === 0) await setImmediate()
      if (!this.isRevoked(socket, lists)) continue
      socket.destroy()
      closedCount++
    }
    return closedCount
  }
}

/** Reads the presented chain only if it may have an intermediate CA, because that leaks memory: see `peerCertificateOf`. */
export function withChain(
  certificate: X509Certificate,
  socket: TLSSocket,
  { anchors }: Trust,
): X509Certificate {
  const isIssuedByRoot = anchors.some(
    ({ certificate: ca }) =>
      ca.checkIssued(ca) && certificate.checkIssued(ca) && certificate.verify(ca.publicKey),
  )
  return isIssuedByRoot ? certificate : socket.getPeerX509Certificate()!
}

/** A later list can lift a hold. */
function isInForce(
  { issuer, issuedAtMs }: RevocationList,
  lists: readonly RevocationList[],
): boolean {
  const supersedes = (it: RevocationList): boolean =>
    it.issuedAtMs > issuedAtMs &&
    it.issuedAtMs <= Date.now() &&
    foldedName(it.issuer) === foldedName(issuer)
  return !lists.some(supersedes)
}

function idOf({ raw }: X509Certificate): CertificateId {
  const fields = new Asn1(raw).at(0).children
  const [serialNumber, , issuer] = fields.slice(fields[0]!.tag === Tag.integer ? 0 : 1)
  return { issuer: foldedName(issuer!), serialNumber: serialNumber!.content.toString('hex') }
}

/** Names match regardless of case and spaces. */
function foldedName(name: Asn1): string {
  return javaName(name).toLowerCase().replaceAll(' ', '')
}
