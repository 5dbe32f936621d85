/**
 * The ZooKeeper client for Node.js, with TCP, TLS and SASL.
 * @module quorate/client
 */
import {
  type ClientCodec,
  ZooKeeper as PlainZooKeeper,
  type ZooKeeperOptions as PlainOptions,
} from '../index.ts'
import type { World } from '../world.ts'
import { checkNodeOptions } from './node-options.ts'
import { nodeWorld } from './node-world.ts'
import { saslMechanism, type SaslOption } from './sasl-option.ts'
import { type TlsOptions, tlsTransport } from './tls-transport.ts'

// `ZooKeeper` and `ZooKeeperOptions` below replace those of the core.
export * from '../index.ts'
export type { CallMessage } from './diagnostics-tracer.ts'
export { kerberos, type KerberosOptions } from './kerberos.ts'
export { type OpenTelemetryApi, type OpenTelemetrySpan, traceCalls } from './opentelemetry.ts'
export type { RotatingSaslCredentials, SaslCredentials, SaslOption } from './sasl-option.ts'
export type { TlsOptions, TlsSource } from './tls-transport.ts'

/** The options of a client on Node.js. */
export interface ZooKeeperOptions<C extends ClientCodec> extends Omit<PlainOptions<C>, 'sasl'> {
  /** Connects with TLS. The connect string must name ports that accept TLS. `{}` trusts Node's default certificate authorities. */
  readonly tls?: TlsOptions
  /** Authenticates each connection with SASL before any other request is sent. */
  readonly sasl?: SaslOption
}

/**
 * A client for Quorate or Apache ZooKeeper. It connects on the first call and reconnects automatically.
 *
 *     const zk = new ZooKeeper('localhost:2181')
 *     await zk.create('/config', 'initial_value', { ephemeral: true })
 *     const value = await zk.get('/config', { watch: true })
 */
export class ZooKeeper<C extends ClientCodec = 'utf8'> extends PlainZooKeeper<C> {
  /**
   * @param connectString the servers and an optional chroot, such as `host1:2181,host2:2181/app`. The default port is 2181.
   *   With `dns-srv://name/app`, the servers come from the SRV records of that DNS name.
   * @throws ZooKeeperError `BadArguments` if the connect string or an option is invalid
   */
  constructor(connectString: string, options: ZooKeeperOptions<C> = {}) {
    checkNodeOptions(options)
    const { tls, sasl, ...plain } = options
    super(
      connectString,
      { ...plain, ...(sasl === undefined ? {} : { sasl: saslMechanism(sasl) }) },
      tls === undefined ? nodeWorld : worldOverTls(tls),
    )
  }
}

function worldOverTls(options: TlsOptions): World {
  return { ...nodeWorld, transport: tlsTransport(options) }
}
