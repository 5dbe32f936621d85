/** Reads the credentials for SASL between servers from the JAAS file. */
import { hostResolver } from '@quorate/client/node/host-resolver'
import { ConfigError } from '@quorate/config/problems/config-problem'
import type { ServerConfig } from '@quorate/config/server-config'
import type { KerberosConfig } from '@quorate/config/security/kerberos-config'
import type { PeerSaslConfig } from '@quorate/config/security/peer-sasl-config'
import type { PeerAuthenticator } from './peer-authentication.ts'
import { digestMd5Client, type SaslService } from '../sasl/digest-md5.ts'
import { type JaasSection, jaasSection, kerberosModuleOf, readJaasFile } from '../sasl/jaas.ts'
import type { LiveJaas } from '../sasl/live-jaas.ts'
import { openSaslServer } from '../sasl/server-login.ts'
import {
  type PeerLogins,
  type PrincipalHostOf,
  SaslAuthentication,
  servicePrincipalAt,
} from './sasl-authentication.ts'

export const quorumService: SaslService = {
  protocol: 'zookeeper-quorum',
  serverName: 'zk-quorum-sasl-md5',
}

/** @throws ConfigError if the JAAS file or one of the two sections cannot be used */
export async function openPeerSasl(
  config: PeerSaslConfig,
  { jaas, kerberos }: ServerConfig,
  live: LiveJaas | undefined,
): Promise<PeerAuthenticator> {
  if (jaas === undefined) {
    throw new ConfigError(
      'CONFIG_KEY_MISSING',
      `quorum.auth.enableSasl=true needs a JAAS file with the sections "${config.serverLoginContext}" and "${config.learnerLoginContext}". Set java.security.auth.login.config to its path.`,
    )
  }
  const file = live?.file ?? readJaasFile(jaas.location, jaas.properties)
  const serverSection = jaasSection(file, config.serverLoginContext)
  // Open the learner section even if it is unused, so that the first restart of a rolling SASL rollout reveals mistakes in it.
  const learnerSection = jaasSection(file, config.learnerLoginContext)
  const hostOf = await principalHosts(kerberos)
  const newClient = await openLearner(
    learnerSection,
    config.servicePrincipal,
    kerberos,
    hostOf,
    live,
  )
  const logins: PeerLogins = {
    isRequiredOfPeers: config.isRequiredOfPeers,
    newServer: await openSaslServer(serverSection, { ...quorumService, kerberos, live }),
    principalHostOf: kerberosModuleOf(serverSection) && hostOf,
    newClient: config.authenticatesToPeers ? newClient : undefined,
  }
  return (parts) => new SaslAuthentication(logins, parts)
}

async function openLearner(
  section: JaasSection,
  servicePrincipal: string,
  kerberos: KerberosConfig,
  hostOf: PrincipalHostOf,
  live: LiveJaas | undefined,
): Promise<PeerLogins['newClient']> {
  if (kerberosModuleOf(section) === undefined) {
    let current = digestMd5Client(section, quorumService)
    live?.follow(section.name, (changed) => {
      const next = digestMd5Client(changed, quorumService)
      return () => void (current = next)
    })
    return () => current()
  }
  live?.follow(section.name)
  const { openKerberosClient } = await import('../kerberos/kerberos-login.ts')
  const newClient = await openKerberosClient(section, kerberos)
  return async (host) => newClient(servicePrincipalAt(servicePrincipal, await hostOf(host)))
}

async function principalHosts(kerberos: KerberosConfig): Promise<PrincipalHostOf> {
  if (!kerberos.canonicalizesHostNames) return (host) => Promise.resolve(host)
  const { canonicalHostName } = await import('@quorate/gssapi/host-name')
  return (host) => canonicalHostName(host, hostResolver)
}
