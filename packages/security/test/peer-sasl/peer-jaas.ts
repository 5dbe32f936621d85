/** JAAS files and switches for ensembles whose members authenticate with DIGEST-MD5. */
import { temporaryFile } from '../../../server/test/server-fixture.ts'

const digestModule = 'org.apache.zookeeper.server.auth.DigestLoginModule required'

/** The server accepts the user `peer` with the password `secret`. */
export function peerJaas(learnerPassword = 'secret'): string {
  return `QuorumServer { ${digestModule} user_peer="secret"; };
QuorumLearner { ${digestModule} username="peer" password="${learnerPassword}"; };
`
}

/** The line of zoo.cfg that names a new JAAS file with this text. */
export function jaasSetting(text = peerJaas(), name = 'jaas.conf'): string {
  return `java.security.auth.login.config=${temporaryFile(name, text)}`
}

/** In the order of a rolling activation. */
export const saslSwitches: readonly string[] = [
  'quorum.auth.enableSasl=true',
  'quorum.auth.learnerRequireSasl=true',
  'quorum.auth.serverRequireSasl=true',
]
