/** The resolved settings for joining an ensemble. */
import type { HostPort } from '@quorate/protocol/peer/host-port'

export interface JoinConfig {
  /** `quorate.joinSecretFile`. Without it, only a peer certificate authenticates. */
  readonly secretFile: string | undefined
  /** Undefined for a member that is configured with server lines. */
  readonly enrolment: EnrolmentConfig | undefined
}

export interface EnrolmentConfig {
  /** `quorate.join` */
  readonly seeds: readonly HostPort[]
  /** `quorate.bootstrap` */
  readonly mayBootstrap: boolean
  /** `quorate.rejoin` */
  readonly mayRejoin: boolean
  /** This server's line as an observer: what follows `server.N=`. */
  readonly line: string
}

export interface FoundEnrolment {
  readonly config: EnrolmentConfig
  /** 0 until the server has joined. Until then, the membership contains only this server. */
  readonly serverId: number
  readonly membershipFile: string
}
