/**
 * Reads the preamble of each connection to the quorum port, and hands the link to the group that it names.
 *
 * 1. A link is handed over only if the peer's credentials allow the server ID in its preamble. It can claim no other ID afterwards.
 */
import type { Appointment, PeerLink, PeerLinkListener } from '@quorate/consensus/engine/peer-link'
import type { Environment } from '../../ports/environment.ts'
import { Answer, decodePreamble, type Preamble, preambleLength } from './preamble.ts'

export type Admit = (link: PeerLink) => PeerLinkListener

export interface LinkAcceptorParts {
  readonly environment: Pick<Environment, 'clock' | 'report'>
  /** How long a peer may take to send its preamble. */
  readonly timeoutMs: number
}

/** At this limit, the connection that has waited longest is closed. */
const pendingCountMax = 1_024

export class LinkAcceptor {
  readonly #parts: LinkAcceptorParts
  readonly #pending = new Set<IncomingLink>()

  constructor(parts: LinkAcceptorParts) {
    this.#parts = parts
  }

  /** @param route returns undefined if the group does not run on this server */
  accept(link: PeerLink, route: (preamble: Preamble) => Admit | undefined): PeerLinkListener {
    if (this.#pending.size >= pendingCountMax) this.#pending.values().next().value!.refuse()
    const incoming = new IncomingLink(link, this.#parts, route, () =>
      this.#pending.delete(incoming),
    )
    this.#pending.add(incoming)
    return incoming
  }

  /** Closes the connections that have not sent their preamble. */
  stop(): void {
    for (const incoming of this.#pending) incoming.refuse()
  }
}

class IncomingLink implements PeerLinkListener {
  readonly #link: PeerLink
  readonly #parts: LinkAcceptorParts
  readonly #route: (preamble: Preamble) => Admit | undefined
  readonly #settled: () => void
  readonly #deadline: Appointment
  readonly #input = new Uint8Array(preambleLength)
  #inputLength = 0
  #isSettled = false
  #listener: PeerLinkListener | undefined

  constructor(
    link: PeerLink,
    parts: LinkAcceptorParts,
    route: (preamble: Preamble) => Admit | undefined,
    settled: () => void,
  ) {
    this.#link = link
    this.#parts = parts
    this.#route = route
    this.#settled = settled
    this.#deadline = parts.environment.clock.after(parts.timeoutMs, () => this.refuse())
  }

  received(bytes: Uint8Array, start: number, end: number): void {
    if (this.#listener !== undefined) return this.#listener.received(bytes, start, end)
    if (this.#isSettled) return
    const rest = Math.min(end, start + preambleLength - this.#inputLength)
    this.#input.set(bytes.subarray(start, rest), this.#inputLength)
    this.#inputLength += rest - start
    const preamble = decodePreamble(this.#input.subarray(0, this.#inputLength))
    if (preamble === 'incomplete') return
    if (preamble === 'versionOutdated') {
      this.#inputLength = 0
      return rest < end ? this.refuse() : this.#answer(Answer.versionOutdated)
    }
    if (typeof preamble === 'string') return this.#refuseStranger(preamble)
    // A server waits for the answer before it sends more.
    if (rest < end || !this.#link.mayClaim(preamble.serverId)) return this.refuse()
    const admit = this.#route(preamble)
    this.#answer(admit === undefined ? Answer.groupAbsent : Answer.accepted)
    if (admit === undefined) return this.refuse()
    this.#settle()
    this.#listener = admit(new ClaimedLink(this.#link, preamble.serverId))
  }

  drained(): void {
    this.#listener?.drained()
  }

  closed(reason: string): void {
    this.#settle()
    this.#listener?.closed(reason)
  }

  refuse(): void {
    this.#settle()
    this.#link.close()
  }

  #refuseStranger(problem: 'foreign' | 'versionUnknown'): void {
    const address = this.#link.remoteAddress ?? 'an unknown address'
    const reason =
      problem === 'foreign'
        ? 'it does not come from a partitioned Quorate server. Set the same quorate.partitions on every member. Apache ZooKeeper cannot join a partitioned ensemble'
        : 'the server there uses another version of the protocol between groups. Run the same Quorate release on every member'
    this.#parts.environment.report({
      level: 'warn',
      code: 'PARTITION_PEER_MISMATCH',
      message: `Refused a connection from ${address} to the quorum port, because ${reason}.`,
      fields: { address },
    })
    if (problem === 'versionUnknown') this.#answer(Answer.versionUnknown)
    this.refuse()
  }

  #answer(status: number): void {
    this.#link.write(Uint8Array.of(status), 0, 1)
  }

  #settle(): void {
    this.#isSettled = true
    this.#deadline.cancel()
    this.#settled()
  }
}

/** A link whose peer has stated its server ID. */
class ClaimedLink implements PeerLink {
  readonly remoteAddress: string | undefined
  readonly #link: PeerLink
  readonly #serverId: number

  constructor(link: PeerLink, serverId: number) {
    this.remoteAddress = link.remoteAddress
    this.#link = link
    this.#serverId = serverId
  }

  get queuedBytes(): number {
    return this.#link.queuedBytes
  }

  write(bytes: Uint8Array, start: number, end: number): boolean {
    return this.#link.write(bytes, start, end)
  }

  pause(): void {
    this.#link.pause()
  }

  resume(): void {
    this.#link.resume()
  }

  close(): void {
    this.#link.close()
  }

  mayClaim(serverId: number): boolean {
    return serverId === this.#serverId
  }
}
