/**
 * The current secure context for one set of TLS keys. The files are polled and compared by content, because file system events miss
 * symbolic link swaps and network volumes. A change is loaded once two consecutive polls agree, so that a file that is being written, or
 * a key that is replaced just before its certificate, is not loaded halfway.
 */
import type { X509Certificate } from 'node:crypto'
import type { SecureContextOptions, TLSSocket } from 'node:tls'
import { isDeepStrictEqual } from 'node:util'
import { printable } from '@quorate/config/problems/config-problem'
import type { TlsConfig } from '@quorate/config/security/tls-config'
import type { LogCode } from '@quorate/protocol/log-codes/log-codes'
import type { LogSink } from '@quorate/protocol/log-codes/log-sink'
import { StoreError } from '../key-stores/store-contents.ts'
import { chooseCiphers } from './cipher-suites.ts'
import { verifyClient } from './client-certificate.ts'
import { type CredentialFiles, readCredentialFiles } from './credential-files.ts'
import { type LoadedCredentials, loadCredentials } from './load-credentials.ts'
import { RevocableClients, withChain } from './revocable-clients.ts'
import type { TlsContexts } from './secure-sockets.ts'
import { certificateValidity, dayMs, describeExpiry } from './validity.ts'

/** The files, or the reason why they cannot be read. */
type Reading = CredentialFiles | string

export class TlsCredentials {
  readonly config: TlsConfig
  readonly #log: LogSink
  readonly #cipherOptions: SecureContextOptions
  readonly #expiryTimer: NodeJS.Timeout
  readonly #clients = new RevocableClients()
  #pollTimer: NodeJS.Timeout | undefined
  #loaded: LoadedCredentials
  #lastPolled: Reading
  /** The last reading that was loaded or reported as unusable. */
  #lastTried: Reading
  /** When the files that were last tried become valid. */
  #retryAtMs = Infinity
  #isClosed = false

  /** @throws ConfigError that names the file and the cause */
  static async open(config: TlsConfig, log: LogSink): Promise<TlsCredentials> {
    const { options, ignored } = chooseCiphers(config)
    const files = await readCredentialFiles(config)
    const loaded = await loadCredentials(files, options)
    const credentials = new TlsCredentials(config, log, options, files, loaded)
    if (ignored.length > 0) {
      credentials.#write(
        'warn',
        'TLS_SETTING_INCOMPLETE',
        `These protocols and cipher suites of ${config.prefix}* are unknown or obsolete and are not offered: ${ignored.join(', ')}.`,
      )
    }
    return credentials
  }

  private constructor(
    config: TlsConfig,
    log: LogSink,
    cipherOptions: SecureContextOptions,
    files: CredentialFiles,
    loaded: LoadedCredentials,
  ) {
    this.config = config
    this.#log = log
    this.#cipherOptions = cipherOptions
    this.#loaded = loaded
    this.#lastPolled = files
    this.#lastTried = files
    this.#expiryTimer = setInterval(() => this.#warnOfExpiry(), dayMs).unref()
    this.#announce('TLS_CERTIFICATE_LOADED', files)
    this.#schedulePoll()
  }

  /** Read this for each new connection. */
  get contexts(): TlsContexts {
    return this.#loaded
  }

  /** This server's certificate. */
  get certificate(): X509Certificate {
    return this.#loaded.certificate
  }

  /** When this server's certificate or one of its intermediate CAs expires. */
  get expiresAtMs(): number {
    return this.#loaded.expiresAtMs
  }

  /**
   * Like `verifyClient`. The socket is closed if a later revocation list names its certificate.
   * @param contexts those with which the handshake began
   */
  admitClient(socket: TLSSocket, contexts: TlsContexts): Promise<string | undefined> {
    return verifyClient(socket, this.config, (certificate) => {
      if (this.config.crlFile === undefined) return
      this.#clients.add(socket, withChain(certificate, socket, contexts.trust), contexts.trust)
      if (contexts !== this.#loaded && this.#clients.isRevoked(socket, this.#loaded.lists))
        throw new Error("the other side's certificate is revoked")
    })
  }

  close(): void {
    this.#isClosed = true
    clearInterval(this.#expiryTimer)
    clearTimeout(this.#pollTimer)
  }

  #schedulePoll(): void {
    if (this.#isClosed || this.config.reloadIntervalMs === 0) return
    this.#pollTimer = setTimeout(() => {
      void this.#poll().finally(() => this.#schedulePoll())
    }, this.config.reloadIntervalMs).unref()
  }

  async #poll(): Promise<void> {
    const reading = await readCredentialFiles(this.config).catch(({ message }: Error) => message)
    const isSettled = isDeepStrictEqual(reading, this.#lastPolled)
    this.#lastPolled = reading
    if (!isSettled) return
    if (Date.now() < this.#retryAtMs && isDeepStrictEqual(reading, this.#lastTried)) return
    this.#lastTried = reading
    this.#retryAtMs = Infinity
    if (typeof reading === 'string') return this.#reportFailure(reading)
    try {
      this.#loaded = await loadCredentials(reading, this.#cipherOptions)
    } catch (error) {
      const { cause, message } = error as Error
      if (cause instanceof StoreError) this.#retryAtMs = cause.usableAtMs ?? Infinity
      return this.#reportFailure(message)
    }
    if (this.#isClosed) return
    this.#announce('TLS_CERTIFICATE_RELOADED', reading)
    const count = await this.#clients.closeRevoked(this.#loaded.lists)
    const message = `Closed the connections whose certificates are revoked: ${count}.`
    if (count > 0) this.#write('info', 'TLS_CONNECTIONS_REVOKED', message, { count })
  }

  #reportFailure(reason: string): void {
    this.#write('warn', 'TLS_RELOAD_FAILED', `${reason} The previous certificates stay in use.`)
  }

  #announce(code: LogCode, { keyStore }: CredentialFiles): void {
    const { certificate, warnings } = this.#loaded
    const expiry = describeExpiry(certificateValidity(certificate))
    this.#write('info', code, `Loaded ${keyStore.label}: ${expiry}.`, {
      serialNumber: certificate.serialNumber,
    })
    for (const warning of warnings) this.#write('warn', 'TLS_SETTING_INCOMPLETE', warning)
    this.#warnOfExpiry()
  }

  /** One line per file. The next expiry is named first, so that a long-expired CA in a trust store does not hide it. */
  #warnOfExpiry(): void {
    const nowMs = Date.now()
    for (const [label, validities] of this.#loaded.validities) {
      const due = validities
        .filter(({ warnAtMs }) => warnAtMs <= nowMs)
        .toSorted((a, b) => a.untilMs - b.untilMs)
      const next = due.find(({ untilMs }) => untilMs >= nowMs) ?? due.at(-1)
      if (next === undefined) continue
      const others = due.length > 1 ? ` ${due.length - 1} more have expired or expire soon.` : ''
      const message = `In ${label}, ${describeExpiry(next)}. Renew it.${others}`
      this.#write('warn', 'TLS_CERTIFICATE_EXPIRING', message)
    }
  }

  #write(level: 'info' | 'warn', code: LogCode, message: string, fields: object = {}): void {
    if (this.#isClosed) return
    const keys = `${this.config.prefix}*`
    this.#log.write({ level, code, message: printable(message), fields: { keys, ...fields } })
  }
}
