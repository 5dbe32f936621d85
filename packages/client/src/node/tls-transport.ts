/** Connections over TLS. */
import { X509Certificate } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { isIP } from 'node:net'
import { checkServerIdentity, type ConnectionOptions } from 'node:tls'
import { byAnyAddress } from './any-address.ts'
import { certificateTextsOf, clientIdentityOf } from './certificates/client-credentials.ts'
import { identityOptions } from './certificates/identities.ts'
import { connectTls } from './certificates/second-verification.ts'
import { socketLink } from './socket-link.ts'
import { tlsRefusalOf } from './tls-refusal.ts'
import type { Link, LinkListener, ServerAddress, Transport } from '../world.ts'

/** PEM text, the contents of a file, or the path of a file. A string that does not contain `-----BEGIN` is treated as a path. */
export type TlsSource = string | Uint8Array

/**
 * The TLS settings of a client. Files are read on every connection attempt, so a renewed certificate is used without a restart. If a file
 * cannot be read, that attempt fails and the next one reads it again.
 */
export interface TlsOptions {
  /** The certificates to trust: those of certificate authorities, or self-signed server certificates. Default: Node's authorities. */
  readonly ca?: TlsSource | readonly TlsSource[]
  /** The client's certificate and any intermediate certificates, in any order. It may also hold the private key. */
  readonly cert?: TlsSource
  /** The private key of `cert`. Default: the key in `cert`. */
  readonly key?: TlsSource
  /** The client's certificate and private key in PKCS #12 format (`.p12`, `.pfx`). */
  readonly pfx?: TlsSource
  /** The passphrase of the private key or of `pfx`. */
  readonly passphrase?: string
  /**
   * The name that the client sends in the SNI extension and expects in the server's certificate. Default: the host as written in the
   * connect string or SRV record. An IP address is verified but never sent. An empty string disables SNI, and the host is still verified.
   */
  readonly servername?: string
  /** Whether the certificate must match the host or `servername`. The certificate chain is always verified. Default: true. */
  readonly verifyHostname?: boolean
  /** The oldest TLS version to accept. Default: Node's default, TLS 1.2. */
  readonly minVersion?: 'TLSv1' | 'TLSv1.1' | 'TLSv1.2' | 'TLSv1.3'
  /** The newest TLS version to offer. Default: TLS 1.3. */
  readonly maxVersion?: 'TLSv1' | 'TLSv1.1' | 'TLSv1.2' | 'TLSv1.3'
  /** The cipher suites to offer, as an OpenSSL cipher list. Default: Node's list. */
  readonly ciphers?: string
  /** Whether an intermediate certificate in `ca` is trusted without its root, as in Java. Default: false. */
  readonly allowPartialTrustChain?: boolean
}

/** Returns a transport that connects with TLS, for use in a custom `World`. */
export function tlsTransport(options: TlsOptions): Transport {
  const history = { admittedAtMs: -Infinity }
  return { dial: (address, listener) => new TlsLink(options, address, listener, history) }
}

/** Shared by the connections of one transport. */
interface History {
  /** When a server was last known to accept this client, by the monotonic clock. */
  admittedAtMs: number
}

/** For this long after a server accepted the client, a closed connection probably means an election, so TLS is not diagnosed. */
const probePauseMs = 3_000

/** Reads the TLS files first, and opens the socket only afterwards. */
class TlsLink implements Link {
  readonly #listener: LinkListener
  readonly #history: History
  readonly #closed = new AbortController()
  #link: Link | undefined

  constructor(
    options: TlsOptions,
    address: ServerAddress,
    listener: LinkListener,
    history: History,
  ) {
    this.#listener = listener
    this.#history = history
    void this.#open(options, address)
  }

  send(bytes: Uint8Array): void {
    this.#link?.send(bytes)
  }

  close(): void {
    this.#closed.abort()
    this.#link?.close()
  }

  async #open(options: TlsOptions, address: ServerAddress): Promise<void> {
    try {
      const ready = await dialOptions(options, address)
      if (!this.#closed.signal.aborted) this.#connect(ready, address)
    } catch (cause) {
      if (this.#closed.signal.aborted) return
      const why = (cause as Error).message.replace(
        'mac verify failure',
        'the passphrase of pfx is wrong or missing ($&)',
      )
      this.#listener.closed(new Error(`the TLS options cannot be used: ${why}`, { cause }))
    }
  }

  #connect(options: ConnectionOptions, address: ServerAddress): void {
    const listener = this.#listener
    const history = this.#history
    const { signal } = this.#closed
    let isUnanswered = false
    const explain = async (cause: unknown): Promise<void> => {
      const mayProbe = performance.now() - history.admittedAtMs > probePauseMs
      const refusal = await tlsRefusalOf({ address, options, cause, mayProbe, signal })
      if (mayProbe && refusal === undefined) history.admittedAtMs = performance.now()
      if (!signal.aborted) listener.closed(refusal ?? cause)
    }
    this.#link = socketLink(connectTls(options).setNoDelay(), 'secureConnect', {
      opened() {
        isUnanswered = true
        listener.opened()
      },
      received: (bytes) => {
        isUnanswered = false
        history.admittedAtMs = performance.now()
        listener.received(bytes)
      },
      closed: (cause) => (isUnanswered ? void explain(cause) : listener.closed(cause)),
    })
  }
}

async function dialOptions(
  options: TlsOptions,
  { host, port }: ServerAddress,
): Promise<ConnectionOptions> {
  const { servername } = options
  const { minVersion, maxVersion, ciphers, allowPartialTrustChain } = options
  const name = servername === undefined || servername === '' ? host : servername
  const sni = servername === '' ? undefined : sniName(name)
  return {
    host,
    port,
    ...byAnyAddress,
    ...(await credentialsOf(options)),
    ...(sni === undefined ? {} : { servername: sni }),
    ...(minVersion === undefined ? {} : { minVersion }),
    ...(maxVersion === undefined ? {} : { maxVersion }),
    ...(ciphers === undefined ? {} : { ciphers }),
    ...(allowPartialTrustChain === undefined ? {} : { allowPartialTrustChain }),
    checkServerIdentity: (_, certificate) =>
      options.verifyHostname === false ? undefined : checkServerIdentity(name, certificate),
  }
}

async function credentialsOf({
  ca,
  cert,
  key,
  pfx,
  passphrase,
}: TlsOptions): Promise<ConnectionOptions> {
  const trusted = ca === undefined ? undefined : (await loadAll(ca)).flatMap(certificateTextsOf)
  const credentials: ConnectionOptions = {
    ...(trusted && { ca: trusted }),
    ...(pfx !== undefined && { pfx: await load(pfx) }),
    ...(passphrase !== undefined && { passphrase }),
  }
  // A PKCS #12 file may bring its own CAs.
  if (pfx === undefined && trusted?.length === 0)
    throw new Error('ca contains no certificate in PEM or DER format')
  if (cert === undefined) return credentials
  const chain = await load(cert)
  const identity = clientIdentityOf({
    cert: chain,
    key: key === undefined ? chain : await load(key),
    passphrase,
  })
  if (identity === undefined && key !== undefined)
    throw new Error('key contains no PEM private key')
  // Without a key, the client connects anonymously. If a server refuses that, the error names the missing key.
  if (identity === undefined) return { ...credentials, cert: chain }
  const certificates = (trusted ?? []).map((text) => new X509Certificate(text))
  return { ...credentials, ...identityOptions(identity, certificates) }
}

/** The name for the SNI extension. RFC 6066 allows neither an IP address nor a trailing dot. */
export function sniName(name: string): string | undefined {
  return isIP(name) === 0 ? name.replace(/\.$/, '') : undefined
}

function loadAll(sources: TlsSource | readonly TlsSource[]): Promise<Buffer[]> {
  const all = typeof sources === 'string' || sources instanceof Uint8Array ? [sources] : sources
  return Promise.all(all.map(load))
}

async function load(source: TlsSource): Promise<Buffer> {
  if (typeof source !== 'string') return Buffer.from(source)
  return source.includes('-----BEGIN') ? Buffer.from(source) : readFile(source)
}
