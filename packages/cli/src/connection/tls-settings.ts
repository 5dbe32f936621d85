/** A command's TLS settings, from its `--tls` options and the `zookeeper.ssl.*` properties. */
import { X509Certificate } from 'node:crypto'
import { createSecureContext } from 'node:tls'
import { clientIdentityOf } from '@quorate/client/node/certificates/client-credentials'
import { identityOptions } from '@quorate/client/node/certificates/identities'
import { ConfigError } from '@quorate/config/problems/config-problem'
import { readTlsClientOptions, type TlsClientSettings } from '@quorate/security/tls/client-options'
import { invalidOptions, unusableFile } from './connection-error.ts'
import { hasFlag } from './connection-flags.ts'
import type { LoadedTls } from './security-options.ts'
import { readText, type SecuritySources, variableByPasswordFlag } from './security-sources.ts'

type StoreName = 'keyStore' | 'trustStore'

const prefix = 'zookeeper.ssl.'
const flagsByStore = {
  keyStore: { file: 'tls-cert', password: 'tls-password-file' },
  trustStore: { file: 'tls-ca', password: 'tls-ca-password-file' },
} as const

/** @returns undefined for a plaintext connection */
export async function tlsOf(sources: SecuritySources): Promise<LoadedTls | undefined> {
  const { flags } = sources
  if (!hasFlag(flags, 'tls') && !sources.switch('zookeeper.client.secure', false)) {
    const unused = Object.keys(sources.properties).find((name) => /ssl\.\w+Store\./.test(name))
    if (unused !== undefined && !unused.includes('.quorum.'))
      sources.warn(
        `${unused} has no effect, so the connection is not encrypted. To use TLS, set zookeeper.client.secure=true.`,
      )
    return undefined
  }
  refuseUnsupported(sources)
  const hasSeparateKey = flags['tls-key'] !== undefined
  const stores = await readStores(sources, !hasSeparateKey)
  const servername = flags['tls-server-name']
  return {
    ...stores,
    ...separatePair(sources, stores.ca ?? []),
    ...(servername !== undefined && { servername }),
    verifyHostname: sources.switch(`${prefix}hostnameVerification`, true),
  }
}

async function readStores(sources: SecuritySources, hasKeyStore: boolean): Promise<LoadedTls> {
  const names = (key: string): string[] | undefined =>
    sources.property(prefix + key)?.match(/[^\s,]+/g) ?? undefined
  const keyStore = hasKeyStore ? storeOf(sources, 'keyStore') : undefined
  const isOlder = /^TLSv1(?:\.[12])?$/.test(sources.property(`${prefix}protocol`) ?? '')
  try {
    // Only servers use `dhparam`, and the client would warn of it.
    const { dhparam: _, ...options } = await readTlsClientOptions(
      {
        ...(keyStore && { keyStore }),
        trustStore: storeOf(sources, 'trustStore'),
        protocols: names('enabledProtocols') ?? (isOlder ? names('protocol') : undefined),
        cipherSuites: names('ciphersuites'),
      },
      (message) => sources.warn(withClientNames(message, sources)),
    )
    return options as LoadedTls
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error
    throw unusableFile(withClientNames(error.message, sources), error)
  }
}

function storeOf(sources: SecuritySources, store: StoreName): TlsClientSettings['trustStore'] {
  const { file, password: passwordFlag } = flagsByStore[store]
  const password = sources.password(passwordFlag)
  const given = sources.flags[file]
  if (given !== undefined) return { location: given, password }
  const location = sources.property(`${prefix}${store}.location`)
  if (location === undefined) return undefined
  if (password !== undefined) return { location, password }
  return {
    location,
    password: sources.property(`${prefix}${store}.password`),
    passwordPath: sources.property(`${prefix}${store}.passwordPath`),
  }
}

/** Rewrites an error of the key store reader, which names server settings, to name the client's options or `zookeeper.` properties. */
function withClientNames(message: string, { flags }: SecuritySources): string {
  for (const [store, { file, password }] of Object.entries(flagsByStore)) {
    const key = `(ssl.${store}.location)`
    if (flags[file] === undefined || !message.includes(key)) continue
    const remedy = `Pass --${password}, or set ${variableByPasswordFlag[password]}`
    return message
      .replace(key, `(--${file})`)
      .replace(/(?:Set|Check) its password or passwordPath key/, remedy)
  }
  return message.replaceAll(/(?<![\w./-])ssl\.(?=\w)/g, prefix)
}

/** A certificate and a private key in two PEM files. */
function separatePair(
  sources: SecuritySources,
  ca: readonly string[],
): { cert: string; key: string } | undefined {
  const { 'tls-cert': certFile, 'tls-key': keyFile } = sources.flags
  if (keyFile === undefined) return undefined
  if (certFile === undefined) throw invalidOptions('--tls-key needs --tls-cert.')
  const cert = readText('tls-cert', certFile)
  const pem = readText('tls-key', keyFile)
  const passphrase = sources.password('tls-password-file') ?? ''
  try {
    const identity = clientIdentityOf({
      cert: Buffer.from(cert),
      key: Buffer.from(pem),
      passphrase,
    })
    if (identity === undefined) throw new Error('there is no private key')
    const pair = identityOptions(
      identity,
      ca.map((text) => new X509Certificate(text)),
    )
    createSecureContext(pair)
    return pair
  } catch (cause) {
    const { reason, message } = cause as Error & { readonly reason?: string }
    throw unusableFile(
      `Cannot use --tls-key ${keyFile} with --tls-cert ${certFile} (${reason ?? message}). Both must be PEM files of the same key pair. An encrypted key needs --tls-password-file.`,
      cause,
    )
  }
}

function refuseUnsupported(sources: SecuritySources): void {
  const revocation = ['crl', 'ocsp'].find((key) => sources.switch(prefix + key, false))
  if (revocation !== undefined)
    throw invalidOptions(
      `${prefix}${revocation}=true cannot be honoured: this command does not check whether a server's certificate is revoked. Remove the setting.`,
    )
  const supplier = `${prefix}context.supplier.class`
  if (sources.property(supplier) !== undefined)
    throw invalidOptions(`${supplier} names a Java class, which cannot be loaded. Use key stores.`)
}
