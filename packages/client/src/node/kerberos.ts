/** The SASL mechanism GSSAPI. Its code and the system's Kerberos library are loaded at the first login. */
import type { GssapiInitiator } from '@quorate/gssapi/initiator'
import type { AsyncSaslExchange, AsyncSaslMechanism } from '../auth/sasl.ts'
import { kindOf } from '../codecs/value-kind.ts'
import { ZooKeeperError } from '../zookeeper-error.ts'
import { hostResolver } from './host-resolver.ts'

/** The settings of a Kerberos login. The realm's configuration comes from `/etc/krb5.conf`, or from the file that `KRB5_CONFIG` names. */
export interface KerberosOptions {
  /** The client's principal. Default: the first principal of the keytab, or the owner of the ticket cache. */
  readonly principal?: string
  /** The path of a keytab. The client obtains new tickets with it as needed. */
  readonly keytab?: string
  /** The ticket cache to read for each connection if there is no keytab. Default: the cache that `kinit` writes. */
  readonly ticketCache?: string
  /** The first part of a server's principal, `serviceName/host`. Default: `zookeeper`. */
  readonly serviceName?: string
  /** The principal of every server, instead of `serviceName/host`. */
  readonly servicePrincipal?: string
  /** Whether `host` is the name that a reverse DNS lookup gives, instead of the name in the connect string or SRV record. Default: true. */
  readonly canonicalizeHostName?: boolean
}

/**
 * The SASL mechanism for Kerberos. The client and the server each prove their identity. The mechanism does not encrypt the connection,
 * so use it over TLS. It needs the package `koffi` and the system's MIT Kerberos library.
 *
 *     new ZooKeeper('zk1.example.com', { sasl: kerberos({ keytab: '/etc/app.keytab' }) })
 *
 * @throws ZooKeeperError `BadArguments` if an option is invalid
 */
export function kerberos(options: KerberosOptions = {}): AsyncSaslMechanism {
  checkOptions(options)
  return ({ host }) => new KerberosExchange(options, host)
}

class KerberosExchange implements AsyncSaslExchange {
  readonly isAsync = true
  readonly #options: KerberosOptions
  readonly #host: string
  #initiator: GssapiInitiator | undefined
  #isClosed = false

  constructor(options: KerberosOptions, host: string) {
    this.#options = options
    this.#host = host
  }

  async start(): Promise<Uint8Array> {
    const { canonicalHostName } = await import('@quorate/gssapi/host-name')
    const { GssapiInitiator } = await import('@quorate/gssapi/initiator')
    const { serviceName = 'zookeeper', canonicalizeHostName = true } = this.#options
    let service = this.#options.servicePrincipal
    if (service === undefined) {
      const host = canonicalizeHostName
        ? await canonicalHostName(this.#host, hostResolver)
        : this.#host
      service = `${serviceName}/${host.toLowerCase().replace(/\.$/, '')}`
    }
    if (this.#isClosed) throw new Error('the connection has ended')
    this.#initiator = new GssapiInitiator(this.#options, service)
    return this.#initiator.start()
  }

  answer(challenge: Uint8Array): Uint8Array | undefined {
    const initiator = this.#initiator
    if (initiator === undefined) throw new Error('the exchange has not started')
    return initiator.isComplete ? undefined : initiator.evaluate(challenge)
  }

  close(): void {
    this.#isClosed = true
    this.#initiator?.close()
  }
}

const textOptions = ['principal', 'keytab', 'ticketCache', 'serviceName', 'servicePrincipal']

function checkOptions(options: KerberosOptions): void {
  if (typeof options !== 'object' || options === null)
    throw invalid(`they must be an object, but are ${kindOf(options)}`)
  for (const [name, value] of Object.entries(options) as [string, unknown][]) {
    if (value === undefined) continue
    if (name === 'canonicalizeHostName') {
      if (typeof value !== 'boolean')
        throw invalid(`${name} must be true or false, but is ${kindOf(value)}`)
    } else if (!textOptions.includes(name))
      throw invalid(`${name} is unknown. Use ${textOptions.join(', ')} or canonicalizeHostName`)
    else if (typeof value !== 'string')
      throw invalid(`${name} must be a string, but is ${kindOf(value)}`)
    else if (value === '' || value.includes('\0'))
      throw invalid(`${name} must not be empty or contain a null character`)
  }
  if (options.keytab !== undefined && options.ticketCache !== undefined)
    throw invalid('set either keytab or ticketCache, not both')
}

function invalid(why: string): ZooKeeperError {
  return new ZooKeeperError('BadArguments', { message: `Invalid Kerberos options: ${why}.` })
}
