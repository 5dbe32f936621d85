/**
 * The security features of one server. They are opened before its ports and closed after them. A feature that is off is undefined, and
 * its code is not loaded.
 */
import type { ServerConfig } from '@quorate/config/server-config'
import type { TlsConfig } from '@quorate/config/security/tls-config'
import type { SaslOptions } from '@quorate/replica/replica-options'
import type { PeerAuthenticator } from '@quorate/security/peer-sasl/peer-authentication'
import type { LiveJaas } from '@quorate/security/sasl/live-jaas'
import type { HttpsAcceptor } from '@quorate/security/tls/https-acceptor'
import { ExitCode, ServerError } from './server-error.ts'
import type { LogSink } from '../logging/server-log.ts'
import { type Machine, thisMachine } from '../machine.ts'
import type { PeerTlsSource } from '../network/peer-ports/peer-tls.ts'
import type { AuditLog } from '../audit/audit-log.ts'
import type { ClientTls } from '../network/client-port/client-tls.ts'
import { Administrator } from '../secrets/administrator.ts'
import { SessionKeys } from '../secrets/session-keys.ts'

interface Closable {
  close(): void
}

export interface ServerSecurity {
  /** TLS for clients. */
  readonly clientTls?: ClientTls | undefined

  /** TLS between servers. */
  readonly peerTls?: PeerTlsSource | undefined

  /** SASL for clients. */
  readonly clientSasl?: SaslOptions | undefined

  /** SASL between servers. */
  readonly peerSasl?: PeerAuthenticator | undefined

  /** The source of both kinds of SASL. */
  readonly jaas?: LiveJaas | undefined

  readonly audit?: AuditLog | undefined

  /** The source of session passwords and of the signatures of cursors. */
  readonly sessionKeys?: SessionKeys | undefined

  readonly administrator?: Administrator | undefined

  /** Stops watching files and closes them. Further calls do nothing. */
  close(): void
}

/** @throws ServerError with the code `SECURITY_UNUSABLE`; nothing is left open */
export async function openSecurity(
  config: ServerConfig,
  log: LogSink,
  machine: Machine = thisMachine,
): Promise<ServerSecurity> {
  return await openAll(config, log, machine, async () => {
    if (config.audit === undefined) return undefined
    const { AuditLog } = await import('../audit/audit-log.ts')
    return new AuditLog(config.audit, log)
  })
}

/** The audit log is opened first, so that it records the failure of any other feature as a failed start. */
async function openAll(
  config: ServerConfig,
  log: LogSink,
  machine: Machine,
  openAudit: () => Promise<AuditLog | undefined>,
): Promise<ServerSecurity> {
  const opened: Closable[] = []
  const close = (): void => {
    for (const feature of opened.splice(0).toReversed()) feature.close()
  }
  try {
    const audit = await openAudit()
    if (audit !== undefined) opened.push(audit)
    return { ...(await openFeatures(config, log, machine, opened)), audit, close }
  } catch (cause) {
    close()
    throw unusable(cause)
  }
}

/**
 * Loads the key stores of an HTTPS port.
 * @throws ServerError with the code `SECURITY_UNUSABLE`
 */
export async function openHttps(config: TlsConfig, log: LogSink): Promise<HttpsAcceptor> {
  try {
    const { HttpsAcceptor } = await import('@quorate/security/tls/https-acceptor')
    const { TlsCredentials } = await import('@quorate/security/tls/credentials')
    return new HttpsAcceptor(await TlsCredentials.open(config, log))
  } catch (cause) {
    throw unusable(cause)
  }
}

function unusable(cause: unknown): unknown {
  if (cause instanceof ServerError || !(cause instanceof Error)) return cause
  return new ServerError('SECURITY_UNUSABLE', ExitCode.invalidInvocation, cause.message, { cause })
}

/**
 * Reads the credentials as a start would, but writes no file.
 * @throws ServerError with the code `SECURITY_UNUSABLE`
 */
export async function checkSecurity(config: ServerConfig, log: LogSink): Promise<void> {
  const security = await openAll(config, log, thisMachine, async () => {
    if (config.audit === undefined) return undefined
    const { checkAuditFile } = await import('../audit/audit-file.ts')
    checkAuditFile(config.audit)
    return undefined
  })
  security.close()
  security.sessionKeys?.report(log)
  security.administrator?.checkAccess(log)
  const secretFile = config.join?.secretFile
  if (secretFile !== undefined) (await import('../join/join-secret.ts')).readJoinSecret(secretFile)
  const https = config.admin?.https && (await openHttps(config.admin.https.tls, log))
  https?.close()
}

/** Each feature adds to `opened` what must be closed, even if a later feature fails. */
async function openFeatures(
  config: ServerConfig,
  log: LogSink,
  machine: Machine,
  opened: Closable[],
) {
  // TLS for clients
  let clientTls: ClientTls | undefined
  if (config.clientTls !== undefined) {
    const module = await import('../network/client-port/client-tls.ts')
    clientTls = await module.ClientTls.open(config.clientTls, log)
    opened.push(clientTls)
  }

  const jaas =
    config.jaas && (await import('@quorate/security/sasl/client-sasl')).openJaas(config.jaas)
  const peers = await openPeerSecurity(config, log, jaas)
  opened.push(peers)
  const { peerTls, peerSasl } = peers

  // SASL for clients
  const mentionsSasl =
    (config.jaas ?? config.clientSasl.sectionName) !== undefined ||
    config.enforceAuthSchemes.includes('sasl')
  const clientSasl = mentionsSasl
    ? await (await import('@quorate/security/sasl/client-sasl')).openClientSasl(config, log, jaas)
    : undefined

  const sessionKeys = new SessionKeys(config, machine)
  const administrator = new Administrator(config, machine.secretDisk)
  return { clientTls, peerTls, clientSasl, peerSasl, jaas, sessionKeys, administrator }
}

/**
 * Opens only TLS and SASL between servers.
 * @throws ServerError with the code `SECURITY_UNUSABLE`; nothing is left open
 */
export async function openPeerSecurity(
  config: ServerConfig,
  log: LogSink,
  jaas?: LiveJaas,
): Promise<ServerSecurity> {
  const { peerTls: tls, sasl } = config.ensemble ?? {}
  let peerTls: PeerTlsSource | undefined
  try {
    peerTls =
      tls && (await (await import('../network/peer-ports/peer-tls.ts')).openPeerTls(tls, log))
    const peerSasl =
      sasl &&
      (await (
        await import('@quorate/security/peer-sasl/peer-sasl')
      ).openPeerSasl(sasl, config, jaas))
    return { peerTls, peerSasl, close: () => peerTls?.close() }
  } catch (cause) {
    peerTls?.close()
    throw unusable(cause)
  }
}
