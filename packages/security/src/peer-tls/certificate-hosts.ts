/** The hosts that a certificate is valid for, by the rules of Apache ZooKeeper's ZKHostnameVerifier. */
import type { X509Certificate } from 'node:crypto'
import { isIP } from 'node:net'

const serverUsages = new Set(['1.3.6.1.5.5.7.3.1', '2.5.29.37.0'])

export class CertificateHosts {
  /** False if the extended key usage excludes serverAuth, as that of a client's certificate does. */
  readonly isForServers: boolean
  /** DNS and IP subject alternative names, or else the common name. */
  readonly #names: readonly string[]
  readonly #patterns: readonly string[]
  readonly #certificate: X509Certificate

  constructor(certificate: X509Certificate) {
    // Node quotes and escapes a value that contains a comma, so no value can pass for a further name.
    const entries = certificate.subjectAltName?.split(', ') ?? []
    const dnsNames = valuesOf(entries, 'DNS:')
    const alternatives = [...dnsNames, ...valuesOf(entries, 'IP Address:')]
    const subject = (certificate.subject as string | undefined)?.split('\n') ?? []
    const commonName = valuesOf(subject, 'CN=').slice(-1)
    const usages = certificate.keyUsage as readonly string[] | undefined
    this.isForServers = usages?.some((usage) => serverUsages.has(usage)) ?? true
    this.#names = alternatives.length > 0 ? alternatives : commonName
    this.#patterns = alternatives.length > 0 ? dnsNames : commonName
    this.#certificate = certificate
  }

  /** @param host a host name, which may end in a dot, or an IP address */
  includes(host: string): boolean {
    const name = withoutRoot(host.toLowerCase())
    if (isIP(name) === 0)
      return this.#patterns.some((pattern) => matches(withoutRoot(pattern), name))
    const address = name.replace(/%.*/, '')
    const isCommonName = this.#names === this.#patterns && this.#names.includes(address)
    return isCommonName || this.#certificate.checkIP(address) !== undefined
  }

  /** Whether the server with the certificate `own` has connected to itself. Certificates do not name the loopback source address. */
  isSelf(own: X509Certificate | undefined, source: string): boolean {
    return ['127.0.0.1', '::1'].includes(source) && own?.raw.equals(this.#certificate.raw) === true
  }

  /** The first few host names that have no wildcard. */
  get hostNames(): readonly string[] {
    return this.#patterns.filter((name) => !name.includes('*') && isIP(name) === 0).slice(0, 8)
  }

  toString(): string {
    return this.#names.slice(0, 8).join(', ').slice(0, 400) || 'no host'
  }
}

function valuesOf(entries: readonly string[], prefix: string): readonly string[] {
  return entries
    .filter((entry) => entry.startsWith(prefix))
    .map((entry) => entry.slice(prefix.length).toLowerCase())
}

/** Compatibility: `zk1.example.` equals `zk1.example`. Apache ZooKeeper refuses the absolute form. */
function withoutRoot(name: string): string {
  return name.replace(/\.$/, '')
}

/** The first asterisk stands for one label or for part of one. */
function matches(pattern: string, name: string): boolean {
  const at = pattern.indexOf('*')
  if (at < 0) return pattern === name
  const suffix = pattern.slice(at + 1)
  return (
    name.length >= at + suffix.length &&
    name.startsWith(pattern.slice(0, at)) &&
    name.endsWith(suffix) &&
    !name.slice(at, name.length - suffix.length).includes('.')
  )
}
