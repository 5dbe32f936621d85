/** The options of every command that connects to a server: its address, the login and TLS. */
import type { Given, OptionSpecs, TextOption, Values } from '../arguments/syntax.ts'

const security = {
  'digest-user': { value: 'NAME', help: 'log in with the digest scheme, as administrators do' },
  'digest-password-file': {
    value: 'FILE',
    help: "the user's password (or QUORATE_DIGEST_PASSWORD)",
  },
  tls: { help: 'connect with TLS; every other --tls option implies it' },
  'tls-ca': { value: 'FILE', help: 'the CAs to trust: PEM, PKCS12 or JKS (default: public CAs)' },
  'tls-cert': { value: 'FILE', help: "the client's key store: PEM, PKCS12 or JKS" },
  'tls-key': { value: 'FILE', help: 'the private key, if --tls-cert is a PEM file without it' },
  'tls-password-file': { value: 'FILE', help: 'the password of the key (or QUORATE_TLS_PASSWORD)' },
  'tls-ca-password-file': {
    value: 'FILE',
    help: 'the password of --tls-ca (or QUORATE_TLS_CA_PASSWORD)',
  },
  'tls-server-name': { value: 'NAME', help: "the name to expect in the server's certificate" },
  'sasl-user': { value: 'NAME', help: 'log in with SASL DIGEST-MD5' },
  'sasl-password-file': { value: 'FILE', help: "the user's password (or QUORATE_SASL_PASSWORD)" },
  kerberos: { help: 'log in with the ticket from kinit; every other --kerberos option implies it' },
  'kerberos-principal': { value: 'NAME', help: 'log in as this principal' },
  'kerberos-keytab': { value: 'FILE', help: 'get tickets with this keytab' },
  'kerberos-service': {
    value: 'NAME',
    help: "the servers' service name or principal (default zookeeper)",
  },
  'client-configuration': {
    value: 'FILE',
    help: "a properties file of Apache ZooKeeper's Java client",
  },
} as const

export type SecurityOptions = typeof security

export const securityGroup = 'Login and TLS (each also as a variable, such as QUORATE_TLS_CA)'

/** @param hidden the options that the help leaves out, because the command has no use for them */
export function securityOptions(hidden?: RegExp): SecurityOptions {
  const options: OptionSpecs = Object.fromEntries(
    Object.entries(security).map(([name, option]) => {
      const variable = `QUORATE_${name.toUpperCase().replaceAll('-', '_')}`
      const isHidden = hidden?.test(name) === true
      return [name, { ...option, variable, group: securityGroup, isHidden }]
    }),
  )
  return options as SecurityOptions
}

export function serverOption(help = 'client addresses, such as zk1:2181,zk2:2181'): TextOption {
  return {
    value: 'HOSTS',
    variable: 'QUORATE_SERVERS',
    help: `${help} (default: QUORATE_SERVERS, or port 2181 of this machine)`,
  }
}

/** Has only the options that are set. */
export type ConnectionFlags = {
  readonly [Name in keyof SecurityOptions]?: NonNullable<Values<SecurityOptions>[Name]>
}

/** A SASL mechanism on the command line replaces the other one from the environment. */
export function connectionFlagsOf(values: Values<SecurityOptions>, given: Given): ConnectionFlags {
  const isReplaced = (name: string): boolean =>
    !given.has(name) &&
    ((name.startsWith('sasl') && isGiven(given, 'kerberos')) ||
      (name.startsWith('kerberos') && isGiven(given, 'sasl')))
  return Object.fromEntries(
    Object.entries(values).filter(
      ([name, value]) =>
        Object.hasOwn(security, name) && (value ?? false) !== false && !isReplaced(name),
    ),
  )
}

type Prefix = 'digest' | 'tls' | 'sasl' | 'kerberos'

/** Whether an option with this prefix is on the command line. */
export function isGiven(given: Iterable<string>, prefix: Prefix): boolean {
  return [...given].some((name) => name.startsWith(prefix))
}

/** Whether an option with this prefix is set, on the command line or in the environment. */
export function hasFlag(flags: ConnectionFlags, prefix: Prefix): boolean {
  return isGiven(Object.keys(flags), prefix)
}

/** @param prefixes the kinds of option to keep, besides the client configuration */
export function onlyFlags(flags: ConnectionFlags, ...prefixes: readonly Prefix[]): ConnectionFlags {
  return Object.fromEntries(
    Object.entries(flags).filter(([name]) =>
      [...prefixes, 'client'].some((prefix) => name.startsWith(prefix)),
    ),
  )
}
