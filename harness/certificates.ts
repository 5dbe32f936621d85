/** Short-lived certificates made by openssl, for servers on the loopback interface and their clients. */
import { execFileSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

export interface CertificateFiles {
  readonly cert: string
  readonly key: string
  /** The key and the certificate in one PEM file, which is a key store for a Java server. */
  readonly store: string
}

export class CertificateAuthority {
  readonly #folder: string

  /** @param folder an empty directory for all the files */
  constructor(folder: string) {
    this.#folder = folder
    const subject = ['-subj', '/CN=authority', '-addext', 'basicConstraints=critical,CA:TRUE']
    this.#openssl(
      'req',
      '-x509',
      '-days',
      '2',
      ...newKey,
      this.#file('ca.key'),
      ...subject,
      '-out',
      this.cert,
    )
  }

  /** The authority's own certificate. */
  get cert(): string {
    return this.#file('ca.pem')
  }

  /** A certificate for clients, or for a server at 127.0.0.1 and at `hosts`. */
  issue(name: string, hosts: readonly string[] = []): CertificateFiles {
    const files = {
      cert: this.#file(`${name}.pem`),
      key: this.#file(`${name}.key`),
      store: this.#file(`${name}-store.pem`),
    }
    const request = this.#file('request.pem')
    const extensions = this.#file('extensions')
    const names = ['localhost', ...hosts].map((host) => `DNS:${host}`)
    writeFileSync(extensions, `subjectAltName=${names.join(',')},IP:127.0.0.1\n`)
    this.#openssl('req', ...newKey, files.key, '-subj', `/CN=${name}`, '-out', request)
    const signer = ['-CA', this.cert, '-CAkey', this.#file('ca.key'), '-CAcreateserial']
    this.#openssl(
      'x509',
      '-req',
      '-in',
      request,
      ...signer,
      '-days',
      '2',
      '-extfile',
      extensions,
      '-out',
      files.cert,
    )
    writeFileSync(files.store, readFileSync(files.key, 'utf8') + readFileSync(files.cert, 'utf8'))
    return files
  }

  #openssl(...args: readonly string[]): void {
    execFileSync('openssl', args, { stdio: ['ignore', 'ignore', 'pipe'] })
  }

  #file(name: string): string {
    return join(this.#folder, name)
  }
}

/** A new key without a passphrase; the file's name follows. */
const newKey = ['-newkey', 'rsa:2048', '-nodes', '-keyout'] as const
