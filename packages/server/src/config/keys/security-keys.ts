/** Keys of authentication and encryption. If a key demands a protection that Quorate lacks, the server refuses to start. */
import { type ConfigKey, inertReason, keysOf, onOff, text } from '../config-key.ts'

const note = 'note' as const
const refuse = 'refuse' as const

export const securityKeys: readonly ConfigKey[] = keysOf('security', [
  {
    name: 'DigestAuthenticationProvider.enabled',
    kind: onOff,
    default: 'true',
    doc: 'Whether clients can authenticate with the `digest` scheme (user and password).',
  },
  {
    name: 'DigestAuthenticationProvider.superDigest',
    kind: text('user:base64(hash(user:password))'),
    doc: 'Digest identity of the superuser, who bypasses all ACLs. The value is never logged.',
  },
  {
    name: 'DigestAuthenticationProvider.digestAlg',
    kind: text('a Java hash name, such as SHA1, SHA-256 or SHA3-256'),
    default: 'SHA1',
    doc: 'Hash of the `digest` scheme. Changing it invalidates existing digest ACLs and `superDigest`.',
  },
  {
    name: 'enforce.auth.enabled',
    kind: onOff,
    default: 'false',
    doc: 'Whether a client must authenticate with one of `enforce.auth.schemes` before it sends requests.',
  },
  {
    name: 'enforce.auth.schemes',
    kind: text('comma-separated schemes'),
    doc: 'Authentication schemes that satisfy `enforce.auth.enabled`. Quorate offers `digest` and `ip`.',
  },
  {
    name: 'sessionRequireClientSASLAuth',
    kind: onOff,
    default: 'false',
    doc: 'Whether clients must authenticate with SASL.',
    inert: inertReason.sasl,
    whenInert: refuse,
  },
  {
    name: 'allowSaslFailedClients',
    kind: onOff,
    default: 'false',
    doc: 'Whether a client stays connected after SASL authentication fails.',
    inert: inertReason.sasl,
  },
  {
    name: 'java.security.auth.login.config',
    kind: text('a file'),
    property: 'java.security.auth.login.config',
    doc: 'JAAS file with the SASL users and credentials.',
    inert:
      'Quorate does not support SASL, so the users in the JAAS file cannot log in and nodes with sasl ACLs are inaccessible to them',
  },
  {
    name: 'requireClientAuthScheme',
    kind: text('a scheme'),
    doc: 'A key that many guides recommend, but that ZooKeeper 3.9 does not read.',
    inert:
      'Apache ZooKeeper does not read this key either; use enforce.auth.enabled to require authentication',
  },
  {
    name: 'jaasLoginRenew',
    kind: text('milliseconds'),
    doc: 'Interval between renewals of the JAAS login.',
    inert: inertReason.sasl,
    whenInert: note,
  },
  {
    name: 'requireKerberosConfig',
    kind: onOff,
    default: 'false',
    doc: 'Whether a missing Kerberos configuration is an error.',
    inert: inertReason.sasl,
  },
  {
    name: 'security.auth_to_local',
    kind: text('Kerberos mapping rules'),
    doc: 'Rules that map Kerberos principals to user names.',
    inert: inertReason.sasl,
  },
  {
    name: 'SASLAuthenticationProvider.superPassword',
    kind: text('a password'),
    doc: 'Password of the SASL user `super`.',
    inert: inertReason.sasl,
  },
  {
    name: 'superUser',
    kind: text('a SASL identity'),
    doc: 'SASL identity of the superuser.',
    inert: inertReason.sasl,
  },
  {
    name: 'superUser.*',
    kind: text('a SASL identity'),
    doc: 'SASL identity of an additional superuser.',
    inert: inertReason.sasl,
  },
  {
    name: 'letAnySaslUserDoX',
    kind: text('a SASL identity'),
    doc: 'ACL identity that matches every SASL user.',
    inert: inertReason.sasl,
  },
  {
    name: 'kerberos.*',
    kind: text('true or false'),
    doc: 'Rules for shortening Kerberos principals.',
    inert: inertReason.sasl,
    whenInert: note,
  },
  {
    name: 'sasl.*',
    kind: text('as documented for SASL'),
    doc: 'Settings of the SASL server.',
    inert: inertReason.sasl,
  },
  {
    name: 'authProvider.*',
    kind: text('a Java class'),
    doc: 'An additional authentication provider.',
    inert: 'Quorate cannot load Java providers and offers only the digest and ip schemes',
  },
  {
    name: 'ensembleAuthName',
    kind: text('comma-separated names'),
    doc: 'Names under which clients may address this ensemble.',
    inert: 'Quorate does not support the ensemble authentication scheme',
  },
  {
    name: 'X509AuthenticationProvider.superUser',
    kind: text('a distinguished name'),
    doc: 'Certificate subject of the superuser.',
    inert: inertReason.tls,
  },
  {
    name: 'IPAuthenticationProvider.usexforwardedfor',
    kind: onOff,
    default: 'false',
    doc: 'Whether the admin server trusts X-Forwarded-For.',
    inert: inertReason.admin,
  },
  {
    name: 'ssl.*',
    kind: text('as documented for TLS'),
    doc: 'TLS settings for clients and, under `ssl.quorum.`, for peers.',
    inert: inertReason.tls,
  },
  {
    name: 'client.portUnification',
    kind: onOff,
    default: 'false',
    doc: 'Whether the client port accepts both TLS and plain text.',
    inert: inertReason.tls,
  },
  {
    name: 'client.certReload',
    kind: onOff,
    default: 'false',
    doc: 'Whether changed certificates are reloaded.',
    inert: inertReason.tls,
    whenInert: note,
  },
  {
    name: 'fips-mode',
    kind: onOff,
    default: 'true',
    doc: 'Whether TLS is restricted to FIPS-compliant features.',
    inert: inertReason.tls,
    whenInert: note,
  },
])
