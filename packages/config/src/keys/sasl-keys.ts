/** Keys of SASL authentication for clients. */
import { type ConfigKey, keysOf, onOff, text } from './config-key.ts'

export const saslKeys: readonly ConfigKey[] = keysOf('security', [
  {
    name: 'sessionRequireClientSASLAuth',
    kind: onOff,
    default: 'false',
    doc: 'Whether clients must authenticate with SASL. It overrides `enforce.auth.*`.',
  },
  {
    name: 'allowSaslFailedClients',
    kind: onOff,
    default: 'false',
    doc: 'Whether a client stays connected after SASL authentication fails, unless SASL is required.',
  },
  {
    name: 'java.security.auth.login.config',
    kind: text('a file'),
    property: 'java.security.auth.login.config',
    doc: 'JAAS file with the SASL users and credentials. A [reload](server-process.md#files-of-secrets) applies password changes in this file.',
  },
  {
    name: 'jaasLoginRenew',
    kind: text('milliseconds'),
    doc: 'Interval between renewals of the JAAS login.',
    unneeded: 'Kerberos tickets are obtained when a connection needs them',
  },
  {
    name: 'requireKerberosConfig',
    kind: onOff,
    default: 'false',
    doc: 'Whether a server that uses SASL refuses to start without a default Kerberos realm.',
  },
  {
    name: 'java.security.krb5.conf',
    kind: text('a file'),
    property: 'java.security.krb5.conf',
    doc: 'Kerberos configuration file. Without it, `KRB5_CONFIG` or `/etc/krb5.conf` applies.',
  },
  {
    name: 'java.security.krb5.realm',
    kind: text('a Kerberos realm'),
    property: 'java.security.krb5.realm',
    doc: 'Default realm, instead of `default_realm` in `krb5.conf`. It needs `java.security.krb5.kdc`.',
  },
  {
    name: 'java.security.krb5.kdc',
    kind: text('hosts, separated by colons'),
    property: 'java.security.krb5.kdc',
    doc: 'KDCs of `java.security.krb5.realm`. A number after a host is its port.',
  },
  {
    name: 'security.auth_to_local',
    kind: text('Kerberos mapping rules'),
    doc: 'Rules that map Kerberos principals to user names. Without it, the rule `DEFAULT` applies.',
  },
  {
    name: 'SASLAuthenticationProvider.superPassword',
    kind: text('a password'),
    doc: 'Replaces the password of `user_super` in the JAAS file.',
  },
  {
    name: 'superUser',
    kind: text('a SASL identity'),
    doc: 'SASL identity of the superuser, who bypasses all ACLs.',
  },
  {
    name: 'superUser.*',
    kind: text('a SASL identity'),
    doc: 'SASL identity of an additional superuser.',
  },
  {
    name: 'letAnySaslUserDoX',
    kind: text('a SASL identity'),
    doc: 'A `sasl` ACL entry with this id applies to every SASL user.',
  },
  {
    name: 'kerberos.removeHostFromPrincipal',
    kind: onOff,
    default: 'false',
    doc: "Whether a client's SASL identity omits the host of its principal.",
  },
  {
    name: 'kerberos.removeRealmFromPrincipal',
    kind: onOff,
    default: 'false',
    doc: "Whether a client's SASL identity omits the realm of its principal.",
  },
  {
    name: 'kerberos.canonicalizeHostNames',
    kind: onOff,
    default: 'false',
    doc: 'Whether the principals of servers use the canonical DNS names of the hosts in `server.N`.',
  },
  {
    name: 'kerberos.*',
    kind: text('any value'),
    doc: 'Other Kerberos settings of Apache ZooKeeper.',
    unneeded: 'Quorate obtains Kerberos tickets itself and does not run kinit',
  },
  {
    name: 'sasl.serverconfig',
    kind: text('a JAAS section'),
    default: 'Server',
    doc: 'JAAS section that authenticates clients. If this key is set, the section must exist.',
  },
  {
    name: 'sasl.*',
    kind: text('as documented for SASL'),
    doc: 'SASL settings of the Java client.',
    unneeded: 'the key configures clients, not the server',
  },
])
