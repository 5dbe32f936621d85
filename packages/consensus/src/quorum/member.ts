/** A server of the ensemble, as its `server.N` line describes it. */
import type { HostPort } from '@quorate/protocol/peer/host-port'

export type { HostPort } from '@quorate/protocol/peer/host-port'

export interface Member {
  readonly id: number
  /** At least one. A reconfiguration that changes the leader's first address forces a change of leader. */
  readonly quorumAddresses: readonly HostPort[]
  readonly electionAddresses: readonly HostPort[]
  readonly isVoter: boolean
  /** The address for clients, if the server line has one. */
  readonly clientAddress: HostPort | undefined
  readonly secureClientAddress: HostPort | undefined
}
