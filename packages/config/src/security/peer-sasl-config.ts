/** The `quorum.auth.*` keys: SASL between the servers of an ensemble. */
import { ConfigError } from '../problems/config-problem.ts'
import type { Settings } from '../settings/settings.ts'

export interface PeerSaslConfig {
  /** `quorum.auth.serverRequireSasl`: peers that connect to this server must authenticate. */
  readonly isRequiredOfPeers: boolean
  /** `quorum.auth.learnerRequireSasl`: this server authenticates when it connects to a peer. */
  readonly authenticatesToPeers: boolean
  /** The JAAS section for connections that this server accepts. */
  readonly serverLoginContext: string
  /** The JAAS section for connections that this server opens. */
  readonly learnerLoginContext: string
  /** The Kerberos principal of the other servers. `_HOST` stands for the host of each. */
  readonly servicePrincipal: string
}

const enableKey = 'quorum.auth.enableSasl'
const learnerKey = 'quorum.auth.learnerRequireSasl'
const serverKey = 'quorum.auth.serverRequireSasl'

/** Each switch, and a switch that must be on before it. */
const prerequisites = [
  [serverKey, enableKey],
  [learnerKey, enableKey],
  [serverKey, learnerKey],
] as const

/**
 * @returns undefined if SASL between servers is off
 * @throws ConfigError CONFIG_CONTRADICTION
 */
export function peerSaslConfigOf(settings: Settings): PeerSaslConfig | undefined {
  for (const [key, prerequisite] of prerequisites) {
    if (!settings.switch(key) || settings.switch(prerequisite)) continue
    // An invalid value reads as the default, and its own error is the more useful one.
    settings.throwProblems()
    throw new ConfigError(
      'CONFIG_CONTRADICTION',
      `${key}=true requires ${prerequisite}=true. Turn on ${enableKey}, ${learnerKey} and ${serverKey} in this order.`,
    )
  }
  if (!settings.switch(enableKey)) return undefined
  return {
    isRequiredOfPeers: settings.switch(serverKey),
    authenticatesToPeers: settings.switch(learnerKey),
    serverLoginContext: settings.text('quorum.auth.server.saslLoginContext'),
    learnerLoginContext: settings.text('quorum.auth.learner.saslLoginContext'),
    servicePrincipal: settings.text('quorum.auth.kerberos.servicePrincipal'),
  }
}
