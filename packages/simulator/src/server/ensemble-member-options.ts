import type { ConsensusName } from '@quorate/consensus/engine/engine'
import type { ZabOptions } from '@quorate/consensus/zab/zab-ports'
import type { LedgerSettings } from '@quorate/replica/composition/disk-storage'
import type { EnsembleParts } from '@quorate/replica/member/ensemble-deployment'
import type { ReplicaOptions } from '@quorate/replica/replica-options'

/** The settings of one simulated member, which a test may change before the member is created. */
export interface EnsembleMemberOptions {
  readonly replica: ReplicaOptions
  /** Default `zab`. */
  readonly consensus?: ConsensusName
  /** The options of the engine, whichever it is. Its server ID and tick are the replica's. */
  readonly zab: ZabOptions
  /** How long a peer may take to identify itself on the election port. */
  readonly electionHandshakeTimeoutMs: number
  /** Whether peers are sent all addresses of this server, and not just the first (`multiAddress.enabled`). */
  readonly saysAllAddresses: boolean
  /** Whether clients may read while there is no leader (`readonlymode.enabled`). */
  readonly isReadOnlyModeEnabled: boolean
  readonly leaderZone?: EnsembleParts['leaderZone']
  readonly ledger: LedgerSettings
}
