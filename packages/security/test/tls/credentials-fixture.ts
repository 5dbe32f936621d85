/** Stores in a temporary directory, and handshakes against the credentials that are loaded from them. */
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import { connect, type ConnectionOptions } from 'node:tls'
import type { TlsConfig } from '@quorate/config/security/tls-config'
import { DevelopmentCa, type IssuedCertificate } from '../../src/development-ca.ts'
import { TlsCredentials } from '../../src/tls/credentials.ts'
import { acceptTls } from '../../src/tls/secure-sockets.ts'
import { describeTlsError } from '../../src/tls/tls-errors.ts'
import { LineLog } from '../../../../harness/line-log.ts'
import { scratchDirectory } from '../../../../harness/scratch.ts'

export const ca: DevelopmentCa = await DevelopmentCa.create({ name: 'root' })
export const own: IssuedCertificate = await ca.issue({ name: 'server', hosts: ['127.0.0.1'] })
export const client: IssuedCertificate = await ca.issue({ name: 'client' })

export const inDays = (days: number): Date => new Date(Date.now() + days * 86_400_000)
export const storeOf = ({ key, cert }: IssuedCertificate): string => key + cert

export class Stores {
  readonly log: LineLog = new LineLog()
  readonly directory: string = scratchDirectory('security')
  readonly #t: TestContext

  constructor(t: TestContext) {
    this.#t = t
    // The poll timer does not keep the process alive.
    const keepAlive = setInterval(() => {}, 1000)
    t.after(() => clearInterval(keepAlive))
    this.write('key', storeOf(own))
    this.write('trust', ca.cert)
  }

  path(name: string): string {
    return join(this.directory, name)
  }

  write(name: string, content: string | Uint8Array): string {
    writeFileSync(this.path(name), content)
    return this.path(name)
  }

  async open(more: Partial<TlsConfig> = {}): Promise<TlsCredentials> {
    const config: TlsConfig = {
      prefix: 'ssl.',
      keyStore: { location: this.path('key') },
      trustStore: { location: this.path('trust') },
      clientAuth: 'need',
      verifiesServerHostname: true,
      verifiesClientHostname: false,
      allowsReverseDns: false,
      handshakeTimeoutMs: 5000,
      reloadIntervalMs: 10,
      ...more,
    }
    const credentials = await TlsCredentials.open(config, this.log)
    this.#t.after(() => credentials.close())
    return credentials
  }

  messages(code: string): string[] {
    return this.log.lines.filter((line) => line.code === code).map(({ message }) => message)
  }
}

/** The server's verdict: "accepted" with the protocol and the cipher suite, or the reason for the refusal. */
export async function handshake(
  credentials: TlsCredentials,
  options: ConnectionOptions = client,
  onSession: (session: Buffer) => void = () => {},
): Promise<string> {
  const verdict = Promise.withResolvers<string>()
  const server = createServer((tcp) => {
    const accepted = acceptTls(tcp, credentials.contexts, 'want')
    accepted.on('error', () => {})
    accepted.on('_tlsError', (error) => verdict.resolve(describeTlsError(error)))
    accepted.on('secure', () => {
      const error = (accepted as unknown as { ssl: { verifyError(): unknown } }).ssl.verifyError()
      const how = accepted.isSessionReused() ? 'resumed' : 'accepted'
      const { standardName } = accepted.getCipher()
      verdict.resolve(
        error ? describeTlsError(error) : `${how} ${accepted.getProtocol()} ${standardName}`,
      )
      accepted.end()
    })
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo
  const socket = connect({ host: '127.0.0.1', port, ca: ca.cert, ...options })
  const errors: string[] = []
  socket.on('error', ({ message }: Error) => errors.push(message)).on('session', onSession)
  await new Promise((resolve) => socket.resume().on('close', resolve))
  await once(server.close(), 'close')
  verdict.resolve(`the client gave up: ${errors.join()}`)
  return verdict.promise
}
