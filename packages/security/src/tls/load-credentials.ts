/** Turns the contents of the stores into a secure context, or says which file is unusable and why. */
import { constants, type KeyObject, type X509Certificate } from 'node:crypto'
import { createSecureContext, type SecureContext, type SecureContextOptions } from 'node:tls'
import { type Anchor, unrestrictedAnchor } from '@quorate/client/node/certificates/anchor'
import { allowsRole, isValidNow } from '@quorate/client/node/certificates/certificate-fields'
import {
  identitiesOf,
  type Identity,
  identityFor,
  identityOptions,
} from '@quorate/client/node/certificates/identities'
import type { Trust } from '@quorate/client/node/certificates/trust-paths'
import { readStore } from '../key-stores/read-store.ts'
import {
  readRevocationLists,
  type RevocationList,
  revocationOf,
} from '../key-stores/revocation-lists.ts'
import { StoreError } from '../key-stores/store-contents.ts'
import { hasSuiteForKey } from './cipher-suites.ts'
import {
  type CredentialFile,
  type CredentialFiles,
  type StoreFile,
  withFile,
} from './credential-files.ts'
import { javaDistinguishedName, javaName } from './java-name.ts'
import {
  certificateValidity,
  isCurrent,
  listValidity,
  requireCurrent,
  type Validity,
} from './validity.ts'

export interface LoadedCredentials {
  /** For incoming connections. */
  readonly secureContext: SecureContext
  /** For outgoing connections. */
  readonly dialContext: SecureContext
  /** Whether the key store has one certificate for servers, and another that is only for clients. */
  readonly hasKeyPerRole: boolean
  readonly trust: Trust
  readonly lists: readonly RevocationList[]
  /** The certificate for incoming connections. */
  readonly certificate: X509Certificate
  /** The earliest expiry in this server's certificate chains. */
  readonly expiresAtMs: number
  /** The periods of everything in use, by the label of its file. */
  readonly validities: ReadonlyMap<string, readonly Validity[]>
  readonly warnings: readonly string[]
}

const fixedOptions: SecureContextOptions = {
  honorCipherOrder: true,
  // A resumed session skips certificate verification, so it would outlive a revocation, an expiry or a change of trust.
  secureOptions: constants.SSL_OP_NO_TICKET | constants.SSL_OP_NO_RENEGOTIATION,
  sessionIdContext: 'quorate',
}

type Warn = (message: string) => void

/** @throws ConfigError */
export async function loadCredentials(
  { keyStore, trustStore, crl }: CredentialFiles,
  cipherOptions: SecureContextOptions,
): Promise<LoadedCredentials> {
  const warnings: string[] = []
  const warn: Warn = (message) => void warnings.push(message)
  const { serving, dialling } = await withFile(keyStore, () =>
    ownIdentities(keyStore, cipherOptions, warn),
  )
  const anchors = trustStore ? await withFile(trustStore, () => anchorsOf(trustStore, warn)) : []
  const trusted = anchors.map(({ certificate }) => certificate)
  const lists = crl ? await withFile(crl, () => listsOf(crl, warn)) : []
  // Java accepts any certificate in the trust store as an anchor, not only a root. OpenSSL then ends a chain at the first trusted CA,
  // and cannot verify the revocation list that covers that CA. So with lists, a chain must reach its root.
  const allowsPartialChain = crl === undefined
  const contextFor = async (identity: Identity): Promise<SecureContext> => {
    const options: SecureContextOptions = {
      ...fixedOptions,
      allowPartialTrustChain: allowsPartialChain,
      ...cipherOptions,
      ...identityOptions(identity, trusted),
      // Always an array: without this option, Node trusts its built-in public CAs.
      ca: anchors.map(({ pem }) => pem),
    }
    // Built separately, so that an error from OpenSSL is attributed to the right file.
    const context = await withFile(keyStore, () => contextOf(options))
    if (crl === undefined) return context
    return await withFile(crl, () => contextOf({ ...options, crl: lists.map(({ pem }) => pem) }))
  }
  const secureContext = await contextFor(serving)
  const own = [...new Set([...serving.chain, ...dialling.chain])].map(certificateValidity)
  const validities = new Map([[keyStore.label, own]])
  if (trustStore) validities.set(trustStore.label, trusted.map(certificateValidity))
  if (crl) validities.set(crl.label, lists.map(listValidity))
  if (crl) warnings.push(...missingListWarnings(crl, trusted, lists))
  if (crl && trustStore) warnings.push(...missingIssuerWarnings(trustStore, trusted))
  return {
    secureContext,
    dialContext: dialling === serving ? secureContext : await contextFor(dialling),
    hasKeyPerRole: dialling !== serving && !allowsRole(dialling.chain[0]!, 'server'),
    trust: {
      anchors,
      allowsPartialChain,
      revocationOf: crl && ((certificate, issuer) => revocationOf(certificate, issuer, lists)),
    },
    lists,
    certificate: serving.chain[0]!,
    expiresAtMs: Math.min(...own.map(({ untilMs }) => untilMs)),
    validities,
    warnings,
  }
}

/** Chooses the identities for incoming and for outgoing connections, which are the same unless the certificates restrict their usage. */
async function ownIdentities(
  keyStore: StoreFile,
  cipherOptions: SecureContextOptions,
  warn: Warn,
): Promise<{ readonly serving: Identity; readonly dialling: Identity }> {
  const { identities, keyCount } = await readIdentities(keyStore, warn)
  const withSuite = identities.filter(({ key }) => hasSuiteForKey(cipherOptions, key))
  const serving = currentIdentity('server', withSuite.length > 0 ? withSuite : identities)
  requireSuiteFor(serving.key, cipherOptions)
  const forClients = [serving, ...identities].filter(
    ({ chain }) => allowsRole(chain[0]!, 'client') && chain.every(isValidNow),
  )
  // Prefer a certificate that allows both roles, because every peer accepts it.
  const dialling = identityFor('server', forClients) ?? serving
  const used = [...new Set([serving, dialling])]
  if (keyCount > used.length) {
    const names = used.map(({ chain }) => `"${javaDistinguishedName(chain[0]!)}"`).join(' and ')
    warn(
      `${keyStore.label} holds ${keyCount} private keys, but only ${names} can be in use. Remove the others.`,
    )
  }
  return { serving, dialling }
}

function requireSuiteFor(key: KeyObject, cipherOptions: SecureContextOptions): void {
  if (hasSuiteForKey(cipherOptions, key)) return
  throw new StoreError(
    `none of the configured cipher suites works with its ${key.asymmetricKeyType?.toUpperCase()} key, so every handshake would fail. Add a suite to the ciphersuites key: TLS_ECDHE_RSA_* for an RSA key, or TLS_ECDHE_ECDSA_* for an EC key.`,
  )
}

function contextOf(options: SecureContextOptions): SecureContext {
  try {
    return createSecureContext(options)
  } catch (error) {
    const { reason, message } = error as Error & { readonly reason?: string }
    throw new StoreError(
      `OpenSSL refuses it (${reason ?? message}). Issue it again with SHA-256 and an EC key or an RSA key of at least 2048 bits.`,
    )
  }
}

/** Returns at least one identity. @throws StoreError */
export async function readIdentities(
  { bytes, password, label }: StoreFile,
  warn: Warn,
): Promise<{ readonly identities: readonly Identity[]; readonly keyCount: number }> {
  const { keys, certificates, skippedLabels } = await readStore(bytes, { use: 'key', password })
  warnOfSkipped(label, skippedLabels, warn)
  if (keys.length === 0 || certificates.length === 0) {
    throw new StoreError(
      `it contains no ${keys.length === 0 ? 'private key' : 'certificate'}. A key store holds the private key and its certificate chain in one file.`,
    )
  }
  const identities = identitiesOf(keys, certificates)
  if (identities.length === 0) {
    throw new StoreError(
      `the private key does not match the certificate "${javaDistinguishedName(certificates[0]!)}". Store the key together with the certificate that was issued for it.`,
    )
  }
  return { identities, keyCount: keys.length }
}

/** @throws StoreError if the best identity for the role has expired or is not valid yet */
export function currentIdentity(
  role: 'server' | 'client',
  identities: readonly Identity[],
): Identity {
  const identity = identityFor(role, identities)!
  for (const link of identity.chain) requireCurrent(certificateValidity(link))
  return identity
}

export async function anchorsOf(
  { bytes, password, label }: StoreFile,
  warn: Warn,
): Promise<readonly Anchor[]> {
  const contents = await readStore(bytes, { use: 'trust', password })
  const { certificates, anchors = certificates.map(unrestrictedAnchor) } = contents
  warnOfSkipped(label, contents.skippedLabels, warn)
  if (certificates.length === 0) {
    throw new StoreError(
      "it contains no certificate, so nobody could connect. Add your CA's certificate.",
    )
  }
  if (!certificates.some(isValidNow)) requireCurrent(certificateValidity(certificates[0]!))
  for (const { certificate, roles } of anchors.filter((anchor) => anchor.roles.length < 2)) {
    const extent = roles.length === 0 ? 'for neither servers nor clients' : `only for ${roles[0]}s`
    warn(
      `In ${label}, the TRUSTED CERTIFICATE block of "${javaDistinguishedName(certificate)}" is trusted ${extent}. To trust it for both, convert the block with openssl x509.`,
    )
  }
  return anchors
}

function warnOfSkipped(file: string, labels: readonly string[] | undefined, warn: Warn): void {
  for (const label of new Set(labels)) {
    const remedy = label.includes('PKCS')
      ? 'Convert it with openssl pkcs7 -print_certs.'
      : 'Remove it.'
    warn(`In ${file}, the block BEGIN ${label} is ignored. ${remedy}`)
  }
}

/** Reads the revocation lists, and rejects a CA whose lists are all out of date: OpenSSL would refuse all of its certificates. */
function listsOf({ bytes, label }: CredentialFile, warn: Warn): readonly RevocationList[] {
  const { lists, skippedLabels } = readRevocationLists(bytes)
  warnOfSkipped(label, skippedLabels, warn)
  const current = lists.filter((list) => isCurrent(listValidity(list)))
  for (const list of lists) {
    const isReplaced = current.some(({ issuer }) => issuer.encoded.equals(list.issuer.encoded))
    if (!isReplaced) requireCurrent(listValidity(list))
  }
  return lists
}

function missingListWarnings(
  crl: CredentialFile,
  anchors: readonly X509Certificate[],
  lists: readonly RevocationList[],
): string[] {
  const issuers = new Set(lists.map(({ issuer }) => javaName(issuer)))
  const names = anchors.map(javaDistinguishedName)
  // Only the signature shows which of two CAs with one name has issued a list.
  const missing = names.filter((name, i) =>
    names.indexOf(name) === names.lastIndexOf(name)
      ? !issuers.has(name)
      : !lists.some((list) => list.isSignedBy(anchors[i]!)),
  )
  if (missing.length === 0) return []
  const others = missing.length > 1 ? ` and ${missing.length - 1} more trusted CAs` : ''
  return [
    `${crl.label} has no revocation list of "${missing[0]}"${others}. Certificates from a CA without a list are refused. Add the missing lists.`,
  ]
}

function missingIssuerWarnings(
  { label }: StoreFile,
  anchors: readonly X509Certificate[],
): string[] {
  const orphan = anchors.find(
    (one) => one.subject !== one.issuer && !anchors.some((issuer) => one.checkIssued(issuer)),
  )
  if (orphan === undefined) return []
  return [
    `${label} lacks the issuer of "${javaDistinguishedName(orphan)}". Revocation is checked up to the root, so the certificates of this chain are refused. Add every CA of the chain.`,
  ]
}
