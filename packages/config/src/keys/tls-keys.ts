/** Keys of certificates, protocols and ciphers. Clients and peers have the same set under different prefixes. */
import {
  choice,
  type ConfigKey,
  type KeyRow,
  keysOf,
  list,
  milliseconds,
  onOff,
  text,
} from './config-key.ts'

function storeRows(store: string, contents: string): KeyRow[] {
  return [
    {
      name: `${store}.location`,
      kind: text('a file'),
      doc: `PEM, PKCS12 or JKS file with ${contents}.`,
    },
    {
      name: `${store}.password`,
      kind: list('a password'),
      doc: 'Password of the key store or trust store.',
    },
    {
      name: `${store}.passwordPath`,
      kind: text('a file'),
      doc: 'File that holds the password of the store. It overrides the `.password` key.',
    },
    {
      name: `${store}.type`,
      kind: text('PEM, PKCS12 or JKS'),
      doc: 'Not needed: the format is detected from the content. With another type, such as BCFKS, the server refuses to start.',
    },
  ]
}

function revocationRows(prefix: string, who: string): KeyRow[] {
  return [
    {
      name: `${prefix}crl`,
      kind: onOff,
      default: 'false',
      doc: `Whether certificates must be checked for revocation. Requires \`quorate.${prefix}crlFile\`.`,
    },
    {
      name: `quorate.${prefix}crlFile`,
      kind: text('a file'),
      property: `zookeeper.quorate.${prefix}crlFile`,
      doc: `PEM or DER file with the revocation lists of all CAs that authenticate ${who}.`,
    },
    {
      name: `${prefix}ocsp`,
      kind: onOff,
      default: 'false',
      doc: 'Quorate does not query OCSP responders, so with `true`, a server that uses TLS refuses to start.',
    },
  ]
}

function rowsOf(prefix: string, who: 'clients' | 'peers'): KeyRow[] {
  const rows: KeyRow[] = [
    ...storeRows(
      `${prefix}keyStore`,
      `the private key and certificate chain that this server presents to ${who}`,
    ),
    ...storeRows(`${prefix}trustStore`, `the CA certificates that authenticate ${who}`),
    {
      name: `${prefix}protocol`,
      kind: text('TLSv1.2 or TLSv1.3'),
      default: 'TLSv1.3',
      doc: `Newest TLS version offered to ${who}.`,
    },
    {
      name: `${prefix}enabledProtocols`,
      kind: text('comma-separated TLS versions'),
      doc: `Exact TLS versions offered to ${who}. Overrides \`${prefix}protocol\`.`,
    },
    {
      name: `${prefix}ciphersuites`,
      kind: text('comma-separated Java cipher suite names'),
      doc: `Cipher suites offered to ${who}, in order of preference.`,
    },
    {
      name: `${prefix}clientAuth`,
      kind: choice('need', 'want', 'none'),
      default: 'need',
      doc: `Whether connecting ${who} must, may or do not present a certificate.`,
    },
    {
      name: `${prefix}hostnameVerification`,
      kind: onOff,
      default: 'true',
      doc: `Whether host names in certificates are verified. \`false\` also turns off \`${prefix}clientHostnameVerification\`.`,
    },
    {
      name: `${prefix}clientHostnameVerification`,
      kind: onOff,
      default: String(who === 'peers'),
      doc: `Whether the certificates of connecting ${who} must name their hosts.`,
    },
    {
      name: `${prefix}allowReverseDnsLookup`,
      kind: onOff,
      default: String(who === 'peers'),
      doc: 'Whether host name verification accepts the reverse DNS name of an address.',
    },
    ...revocationRows(prefix, who),
    {
      name: `${prefix}context.supplier.class`,
      kind: text('a Java class'),
      doc: 'Quorate cannot load Java classes, so a server that uses TLS refuses to start if this key is set.',
    },
    {
      name: `${prefix}handshakeDetectionTimeoutMillis`,
      kind: milliseconds(1),
      default: '5000',
      doc: `Time that ${who} have to complete the TLS handshake.`,
    },
  ]
  return who === 'peers' ? rows.map((row) => ({ ...row, isOfEnsembles: true })) : rows
}

export const tlsKeys: readonly ConfigKey[] = keysOf('security', [
  ...rowsOf('ssl.', 'clients'),
  ...rowsOf('ssl.quorum.', 'peers'),
  {
    name: 'client.certReload',
    kind: onOff,
    default: 'true',
    doc: 'Whether changed `ssl.*` stores are reloaded. The default in Apache ZooKeeper is `false`.',
  },
  {
    name: 'quorate.ssl.reloadIntervalMs',
    kind: milliseconds(10),
    default: '1000',
    property: 'zookeeper.quorate.ssl.reloadIntervalMs',
    doc: 'How often the key stores, trust stores and revocation lists of clients and peers are checked for changes.',
  },
  {
    name: 'ssl.*',
    kind: text('as documented for TLS'),
    doc: 'Any other TLS setting, such as `ssl.sslProvider`.',
    inert: 'Quorate has no TLS setting of this name',
  },
  {
    name: 'fips-mode',
    kind: onOff,
    default: 'true',
    doc: 'Whether Apache ZooKeeper uses only the trust manager of the JDK.',
    unneeded: 'Quorate verifies certificates and host names in the same way in both modes',
  },
])
