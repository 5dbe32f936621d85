/**
 * The ports of a member: election, quorum, client and, if followers serve observers, observer master. When a reconfiguration changes an
 * address, the port is rebound while the server runs.
 */
import type { Member } from '@quorate/consensus/quorum/member'
import type { HostPort } from '@quorate/protocol/peer/host-port'
import type {
  BoundAddress,
  ClientPort,
  ServedConnection,
} from '../network/client-port/client-port.ts'
import type { PeerPort } from '../network/peer-ports/peer-port.ts'

export interface OwnPortsOptions {
  readonly election: PeerPort
  readonly quorum: PeerPort
  /** Open while the server is a voter, on the hosts of its quorum addresses. */
  readonly observerMaster: PeerPort
  /** 0 disables the observer master port. */
  readonly observerMasterPort: number
  /** The observer master port is occupied, by another voter on this host for example. It is opened when it becomes free. */
  readonly observerMasterUnavailable: (error: Error) => void
  readonly client: ClientPort<ServedConnection>
  /** Called after the ports have moved, with the address that clients now connect to. */
  readonly moved: (bound: BoundAddress) => void
  /** Called when a port could not be moved. The server keeps running. */
  readonly moveFailed: (error: Error) => void
}

export class OwnPorts {
  readonly #options: OwnPortsOptions
  #bound: BoundAddress = { address: '', port: 0 }
  /** The client address last taken from the membership. Undefined if only the static configuration sets it. */
  #clientAddress: string | undefined
  /** All of this server's addresses, as last seen in the membership. */
  #addresses: string | undefined
  #movingClients: Promise<void> = Promise.resolve()
  #isClosed = false

  constructor(options: OwnPortsOptions) {
    this.#options = options
  }

  /** The address that the client port is bound to. */
  get bound(): BoundAddress {
    return this.#bound
  }

  /**
   * Opens all ports.
   *
   * @param own undefined if this server is not (yet) in the membership, so that no other server connects to it
   * @throws ServerError PEER_PORT_UNAVAILABLE, CLIENT_PORT_UNAVAILABLE
   */
  async open(own: Member | undefined): Promise<void> {
    this.#clientAddress = clientAddressOf(own)
    this.#addresses = own && addressesOf(own)
    this.#bound = await this.#options.client.listen()
    await this.#options.election.listen(own?.electionAddresses ?? [])
    await this.#options.quorum.listen(own?.quorumAddresses ?? [])
    await this.#listenForObservers(own)
  }

  /**
   * Moves the ports to match a newly active configuration. If it no longer includes this server, the ports stay as they are. Ports move
   * independently: one that fails to bind, or retries forever, delays neither the other ports nor a later configuration.
   * @param moreHosts where the peer ports listen besides the member's own hosts
   */
  follow(member: Member | undefined, moreHosts: readonly string[] = []): void {
    if (member === undefined || this.#isClosed) return
    const own = { ...member }
    for (const key of ['quorumAddresses', 'electionAddresses'] as const)
      own[key] = [...own[key], ...moreHosts.map((host) => ({ host, port: own[key][0]!.port }))]
    const addresses = addressesOf(own)
    if (addresses === this.#addresses) return
    this.#addresses = addresses
    void this.#move(own)
  }

  async #move(own: Member): Promise<void> {
    const { election, quorum, moved } = this.#options
    this.#movingClients = this.#moveClientsAfter(this.#movingClients, own)
    const outcomes = await Promise.all([
      this.#isMoved(election.listen(own.electionAddresses)),
      this.#isMoved(quorum.listen(own.quorumAddresses)),
      this.#isMoved(this.#listenForObservers(own)),
      this.#isMoved(this.#movingClients),
    ])
    if (!this.#isClosed && !outcomes.includes(false)) moved(this.#bound)
  }

  async #isMoved(moving: Promise<void>): Promise<boolean> {
    try {
      await moving
      return true
    } catch (error) {
      this.#options.moveFailed(error as Error)
      return false
    }
  }

  /**
   * Rebinds the client port after the previous rebind has finished, so the latest address wins.
   *
   * Compatibility: if a reconfiguration assigns a client port that is occupied, the server logs `PORT_MOVE_FAILED` and keeps serving
   * on its old port. ZooKeeper closes the old port too, and accepts no new clients until the next reconfiguration or restart.
   */
  async #moveClientsAfter(before: Promise<void>, own: Member): Promise<void> {
    // A failure of the previous move has already been reported.
    await before.catch(() => {})
    const address = clientAddressOf(own)
    if (this.#isClosed || address === undefined || address === this.#clientAddress) return
    const { host, port } = own.clientAddress!
    try {
      this.#bound = await this.#options.client.move({ address: host, port })
    } catch (cause) {
      const kept = `The server keeps its old client port ${this.#bound.port} until it is restarted or reconfigured.`
      throw new Error(`${(cause as Error).message.replace(/\.$/, '')}. ${kept}`, { cause })
    }
    this.#clientAddress = address
  }

  /** Stops accepting connections. Existing connections stay open. */
  close(): void {
    this.#isClosed = true
    this.#options.client.stopAccepting()
    this.#options.election.close()
    this.#options.quorum.close()
    this.#options.observerMaster.close()
  }

  async #listenForObservers(own: Member | undefined): Promise<void> {
    const { observerMaster, observerMasterPort } = this.#options
    if (observerMasterPort === 0) return
    const addresses = own?.isVoter === true ? own.quorumAddresses : []
    try {
      await observerMaster.listen(atPort(addresses, observerMasterPort))
    } catch (error) {
      this.#options.observerMasterUnavailable(error as Error)
    }
  }
}

function clientAddressOf(own: Member | undefined): string | undefined {
  const address = own?.clientAddress
  return address && `${address.host}:${address.port}`
}

/** The distinct hosts of these addresses, each with the given port. */
export function atPort(addresses: readonly HostPort[], port: number): readonly HostPort[] {
  return [...new Set(addresses.map(({ host }) => host))].map((host) => ({ host, port }))
}

function addressesOf({
  isVoter,
  clientAddress,
  electionAddresses,
  quorumAddresses,
}: Member): string {
  return JSON.stringify([isVoter, clientAddress, electionAddresses, quorumAddresses])
}
