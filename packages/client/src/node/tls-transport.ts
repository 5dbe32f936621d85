/** Connections over TLS. */
import { X509Certificate } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { connect, isIP, type Socket } from 'node:net'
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
 * cannot be read, that attempt fails and the next one reads it again. If the read takes over 100 ms, the attempt uses the previous contents.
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
  const shared: TransportState = { admittedAtMs: -Infinity, contents: undefined }
  return { dial: (address, listener) => new TlsLink(options, address, listener, shared) }
}

/** Shared by the connections of one transport. */
interface TransportState {
  /** When a server was last known to accept this client, by the monotonic clock. */
  admittedAtMs: number
  /** The result of the latest read, unless that failed. */
  contents: Contents | undefined
}

/** The bytes of the options that may name files. */
interface Contents {
  readonly ca: readonly Buffer[] | undefined
  readonly cert: Buffer | undefined
  readonly key: Buffer | undefined
  readonly pfx: Buffer | undefined
}

/** For this long after a server accepted the client, a closed connection probably means an election, so TLS is not diagnosed. */
const probePauseMs = 3_000

/**
 * How long a dial waits for the TLS files if it has their previous contents. A read takes four event-loop iterations, and in a process that
 * works in long synchronous steps, each iteration costs a step.
 */
const readMsMax = 100

/** Reads the TLS files while the TCP connection opens. If their previous contents are unknown, it reads them first. */
class TlsLink implements Link {
  readonly #listener: LinkListener
  readonly #shared: TransportState
  readonly #closed = new AbortController()
  #tcp: Socket | undefined
  #link: Link | undefined

  constructor(
    options: TlsOptions,
    address: ServerAddress,
    listener: LinkListener,
    shared: TransportState,
  ) {
    this.#listener = listener
    this.#shared = shared
    void this.#open(options, address)
  }

  send(bytes: Uint8Array): void {
    this.#link?.send(bytes)
  }

  close(): void {
    this.#closed.abort()
    if (this.#link === undefined) this.#tcp?.destroy()
    else this.#link.close()
  }

  async #open(options: TlsOptions, address: ServerAddress): Promise<void> {
    try {
      const opening = this.#shared.contents && this.#openTcp(address)
      const [contents] = await Promise.all([recentContents(options, this.#shared), opening])
      if (!this.#closed.signal.aborted)
        this.#connect(dialOptions(options, contents, address), address)
    } catch (cause) {
      const why = (cause as Error).message.replace(
        'mac verify failure',
        'the passphrase of pfx is wrong or missing ($&)',
      )
      this.#fail(new Error(`the TLS options cannot be used: ${why}`, { cause }))
    }
  }

  /** Resolves when the socket has opened or closed. */
  async #openTcp({ host, port }: ServerAddress): Promise<void> {
    const tcp = connect({ host, port, ...byAnyAddress })
    this.#tcp = tcp
    let cause: Error | undefined
    tcp.on('error', (error) => (cause = error))
    tcp.on('close', () => {
      if (this.#link === undefined)
        this.#fail(cause ?? new Error('the server closed the connection'))
    })
    await new Promise((resolve) => tcp.once('connect', resolve).once('close', resolve))
  }

  #fail(cause: Error): void {
    if (this.#closed.signal.aborted) return
    this.close()
    this.#listener.closed(cause)
  }

  #connect(options: ConnectionOptions, address: ServerAddress): void {
    const tcp = this.#tcp
    // Its `close` event follows.
    if (tcp?.destroyed) return
    const listener = this.#listener
    const shared = this.#shared
    const { signal } = this.#closed
    let isUnanswered = false
    const explain = async (cause: unknown): Promise<void> => {
      const mayProbe = performance.now() - shared.admittedAtMs > probePauseMs
      const refusal = await tlsRefusalOf({ address, options, cause, mayProbe, signal })
      if (mayProbe && refusal === undefined) shared.admittedAtMs = performance.now()
      if (!signal.aborted) listener.closed(refusal ?? cause)
    }
    const socket = connectTls(tcp === undefined ? options : { ...options, socket: tcp })
    this.#link = socketLink(socket.setNoDelay(), 'secureConnect', {
      opened() {
        isUnanswered = true
        listener.opened()
      },
      received: (bytes) => {
        isUnanswered = false
        shared.admittedAtMs = performance.now()
        listener.received(bytes)
      },
      closed: (cause) => (isUnanswered ? void explain(cause) : listener.closed(cause)),
    })
  }
}

function dialOptions(
  options: TlsOptions,
  contents: Contents,
  { host, port }: ServerAddress,
): ConnectionOptions {
  const { servername } = options
  const { minVersion, maxVersion, ciphers, allowPartialTrustChain } = options
  const name = servername === undefined || servername === '' ? host : servername
  const sni = servername === '' ? undefined : sniName(name)
  return {
    host,
    port,
    ...byAnyAddress,
    ...credentialsOf(contents, options.passphrase),
    ...(sni === undefined ? {} : { servername: sni }),
    ...(minVersion === undefined ? {} : { minVersion }),
    ...(maxVersion === undefined ? {} : { maxVersion }),
    ...(ciphers === undefined ? {} : { ciphers }),
    ...(allowPartialTrustChain === undefined ? {} : { allowPartialTrustChain }),
    checkServerIdentity: (_, certificate) =>
      options.verifyHostname === false ? undefined : checkServerIdentity(name, certificate),
  }
}

function credentialsOf(
  { ca, cert, key, pfx }: Contents,
  passphrase: string | undefined,
): ConnectionOptions {
  const trusted = ca?.flatMap(certificateTextsOf)
  const credentials: ConnectionOptions = {
    ...(trusted && { ca: trusted }),
    ...(pfx !== undefined && { pfx }),
    ...(passphrase !== undefined && { passphrase }),
  }
  // A PKCS #12 file may bring its own CAs.
  if (pfx === undefined && trusted?.length === 0)
    throw new Error('ca contains no certificate in PEM or DER format')
  if (cert === undefined) return credentials
  const identity = clientIdentityOf({ cert, key: key ?? cert, passphrase })
  if (identity === undefined && key !== undefined)
    throw new Error('key contains no PEM private key')
  // Without a key, the client connects anonymously. If a server refuses that, the error names the missing key.
  if (identity === undefined) return { ...credentials, cert }
  const certificates = (trusted ?? []).map((text) => new X509Certificate(text))
  return { ...credentials, ...identityOptions(identity, certificates) }
}

/** The name for the SNI extension. RFC 6066 allows neither an IP address nor a trailing dot. */
export function sniName(name: string): string | undefined {
  return isIP(name) === 0 ? name.replace(/\.$/, '') : undefined
}

/** Reads the files. If that is slow, it returns their previous contents, and keeps the late result for the next dial. */
function recentContents(options: TlsOptions, shared: TransportState): Promise<Contents> {
  const { contents: previous } = shared
  return new Promise((resolve, reject) => {
    const timer = previous && setTimeout(resolve, readMsMax, previous)
    void contentsOf(options)
      .then(
        (contents) => resolve((shared.contents = contents)),
        (error: unknown) => {
          shared.contents = undefined
          reject(error)
        },
      )
      .finally(() => clearTimeout(timer))
  })
}

async function contentsOf(options: TlsOptions): Promise<Contents> {
  const [ca, cert, key, pfx] = await Promise.all([
    options.ca === undefined ? undefined : loadAll(options.ca),
    loadIfSet(options.cert),
    loadIfSet(options.cert === undefined ? undefined : options.key),
    loadIfSet(options.pfx),
  ])
  return { ca, cert, key, pfx }
}

async function loadIfSet(source: TlsSource | undefined): Promise<Buffer | undefined> {
  return source === undefined ? undefined : await load(source)
}

function loadAll(sources: TlsSource | readonly TlsSource[]): Promise<Buffer[]> {
  const all = typeof sources === 'string' || sources instanceof Uint8Array ? [sources] : sources
  return Promise.all(all.map(load))
}

async function load(source: TlsSource): Promise<Buffer> {
  if (typeof source !== 'string') return Buffer.from(source)
  return source.includes('-----BEGIN') ? Buffer.from(source) : readFile(source)
}
