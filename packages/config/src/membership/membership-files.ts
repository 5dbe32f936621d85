/** Where an ensemble's membership was read from, and where later configurations are stored. */
import type { Membership } from '@quorate/consensus/quorum/membership'

/** The files in `dataDir` of a server that has joined or bootstrapped. */
export const identityFileName = 'identity.json'
export const membershipFileName = 'membership'

export interface MembershipFiles {
  readonly serverId: number
  /** The absolute path of zoo.cfg. Undefined if the configuration came from elsewhere, in which case memberships stay in memory. */
  readonly configFile: string | undefined
  /** Whether `configFile` is not a zoo.cfg but holds the active configuration itself, with its version. Default: false. */
  readonly isSingleFile?: boolean
  /** The base of a relative `dynamicConfigFile`. Default: the current working directory. */
  readonly workingDirectory?: string
  /** The active configuration at the time the settings were read. */
  readonly found: Membership
  /** Whether configurations are written to disk on activation and loaded from there (`reconfigEnabled`). */
  readonly areKept: boolean
  /** Whether a server may have several addresses. */
  readonly isMultiAddressEnabled: boolean
}
