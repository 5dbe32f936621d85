/**
 * Reports a configuration that has administrators, none of whom can log in. They act through the admin server, which takes a digest
 * password or a certificate, and admits them whatever `enforce.auth.schemes` says.
 */
import { createHash } from 'node:crypto'
import { type ConfigNotice, printable } from '@quorate/config/problems/config-problem'
import type { ServerConfig } from '@quorate/config/server-config'
import { isJavaSubject } from '@quorate/config/security/security-config'

/** One kind of administrator. */
interface Login {
  /** Why it cannot log in, and the remedy. */
  readonly obstacle?: string
}

const code = 'ADMINISTRATOR_UNAVAILABLE'
const consequence = 'so drains, leadership transfers, limits and manual backups are unavailable'

export function accessNotice(config: ServerConfig): ConfigNotice | undefined {
  const obstacles = [digestLogin(config), certificateLogin(config), saslLogin(config)]
    .filter((login) => login !== undefined)
    .map(({ obstacle }) => obstacle)
  if (obstacles.length === 0) return undefined
  if (!obstacles.includes(undefined)) {
    const message = `No administrator can log in to this server, ${consequence}. ${obstacles.join(' ')}`
    return { level: 'warn', code, message: printable(message) }
  }
  if (config.admin?.isReadOnly === false) return undefined
  const message =
    config.admin === undefined
      ? `With admin.enableServer=false, the administrator can log in only on the client port, ${consequence}.`
      : 'With quorate.admin.readOnly=true, the administrator cannot drain, transfer the leadership or set limits through this server.'
  return { level: 'info', code, message }
}

function digestLogin(config: ServerConfig): Login | undefined {
  const { superDigest, adminPasswordFile, x509SuperUser, digestAlgorithm } = config
  const isConfigured = (superDigest ?? adminPasswordFile) !== undefined
  // A zoo.cfg of ZooKeeper that turns the digest scheme off has not asked for the generated administrator.
  const isWanted = config.isDigestAuthEnabled || config.join?.enrolment !== undefined
  if (!isConfigured && (x509SuperUser !== undefined || !isWanted)) return undefined
  if (!config.isDigestAuthEnabled)
    return {
      obstacle:
        "The administrator's password needs the digest scheme. Remove DigestAuthenticationProvider.enabled=false, or name a certificate in X509AuthenticationProvider.superUser.",
    }
  if (
    superDigest !== undefined &&
    !hasHashOfLength(superDigest, createHash(digestAlgorithm).digest().length)
  )
    return {
      obstacle: `No password matches DigestAuthenticationProvider.superDigest, which must be USER:HASH with a base64 ${digestAlgorithm} hash (digestAlg). Compute it again, or replace it with quorate.adminPasswordFile.`,
    }
  return {}
}

function hasHashOfLength(identity: string, lengthBytes: number): boolean {
  const text = /:(.*)/s.exec(identity)?.[1] ?? ''
  const hash = Buffer.from(text, 'base64')
  return hash.toString('base64') === text && hash.length === lengthBytes
}

function certificateLogin({ x509SuperUser, admin }: ServerConfig): Login | undefined {
  if (x509SuperUser === undefined) return undefined
  const key = 'X509AuthenticationProvider.superUser'
  if (!isJavaSubject(x509SuperUser)) return { obstacle: `Correct the subject in ${key}.` }
  if (admin === undefined) return {}
  if (admin.https === undefined)
    return { obstacle: `${key} needs HTTPS on the admin port. Set admin.forceHttps=true.` }
  if (admin.https.identifiesClients) return {}
  return {
    obstacle: `${key} needs the client port's trust store and revocation lists on the admin port. Set quorate.admin.keyStores=client.`,
  }
}

function saslLogin({ clientSasl, jaas, admin }: ServerConfig): Login | undefined {
  if (!clientSasl.superUsers.length && clientSasl.superPassword === undefined) return undefined
  if (jaas === undefined)
    return {
      obstacle: 'A SASL superuser needs a JAAS file. Name one, or set quorate.adminPasswordFile.',
    }
  if (admin === undefined) return {}
  return {
    obstacle:
      'A SASL superuser works only on the client port. For the admin port, set quorate.adminPasswordFile or X509AuthenticationProvider.superUser.',
  }
}
