/**
 * The ZooKeeper client for Node.js, with TCP, TLS and SASL.
 * @module quorate/client
 */
import { createHash, randomBytes } from 'node:crypto'
import { digestMd5 } from '../auth/digest-md5.ts'
import {
  type ClientCodec,
  ZooKeeper as PlainZooKeeper,
  type ZooKeeperOptions as PlainOptions,
} from '../index.ts'
import type { AsyncSaslMechanism, SaslExchange, SaslMechanism } from '../auth/sasl.ts'
import { kindOf } from '../codecs/value-kind.ts'
import type { World } from '../world.ts'
import { ZooKeeperError } from '../zookeeper-error.ts'
import { kerberos, type KerberosOptions } from './kerberos.ts'
import { checkNodeOptions } from './node-options.ts'
import { nodeWorld } from './node-world.ts'
import { type TlsOptions, tlsTransport } from './tls-transport.ts'

export {
  type AbortSignalLike,
  type Acl,
  type AddWatchOptions,
  type Alarm,
  type AsyncSaslExchange,
  type AsyncSaslMechanism,
  type AuthSource,
  type CallOptions,
  callOptionsOf,
  type Change,
  type ChangeListener,
  type ChangeStream,
  type ChangeStreamOptions,
  type ChangeType,
  type Child,
  childPath,
  type ChildrenPage,
  type ChildrenPageOptions,
  type ClientCodec,
  type ClientErrorName,
  type ClientInfo,
  type ClientOptions,
  type Clock,
  type CodecChoice,
  type CodecOption,
  type CodecsByPath,
  type ConnectString,
  type CreatedNode,
  type CreateOptions,
  creatorAcl,
  type DeleteOptions,
  type DeleteProgress,
  digestId,
  digestMd5,
  type DigestMd5Options,
  type EnsembleConfig,
  type EnsembleServer,
  type Gap,
  type HistoryEntry,
  type HistoryOptions,
  type LazyChildren,
  type Link,
  type LinkListener,
  type Membership,
  type NodeHistory,
  type NodeType,
  type OnExpired,
  openAcl,
  parseConnectString,
  type PeerAddress,
  Perms,
  type Random,
  readAcl,
  type ReadLevel,
  type ReadOptions,
  type ReadRequest,
  type ReadResult,
  type ReadResults,
  type ReconfigOptions,
  type RemoveWatchesOptions,
  type SaslExchange,
  type SaslMechanism,
  type Schema,
  type ServerAddress,
  type SessionId,
  type SessionIdentity,
  type SessionLease,
  SessionLoss,
  type SessionLossReason,
  type SessionRenewal,
  type SessionState,
  type SetOptions,
  type Stat,
  type StateChange,
  type StreamedChange,
  type TracedCall,
  type TracedConnection,
  type TracedState,
  type Tracer,
  Transaction,
  type Transport,
  type UnkeptNode,
  type UnrestoredNode,
  type UpdateCreateOptions,
  type Updated,
  type UpdateOptions,
  type ValueAt,
  type ValueChange,
  type ValueCodec,
  valueCodecOf,
  type ValueOf,
  type ValueWithStat,
  type VersionOptions,
  type ViewOptions,
  type Watched,
  type WatchedChange,
  type WatchOptions,
  WatchStream,
  type WatchStreamOptions,
  type World,
  ZooKeeperError,
  type ZooKeeperErrorCode,
  type ZooKeeperErrorOptions,
  type ZooKeeperEvents,
  type Zxid,
} from '../index.ts'
export { type CallMessage, diagnosticsTracer } from './diagnostics-tracer.ts'
export { kerberos, type KerberosOptions } from './kerberos.ts'
export { nodeWorld } from './node-world.ts'
export { type OpenTelemetryApi, type OpenTelemetrySpan, traceCalls } from './opentelemetry.ts'
export { type TlsOptions, type TlsSource, tlsTransport } from './tls-transport.ts'

/** A user name and password from the servers' JAAS configuration, for the DIGEST-MD5 mechanism. */
export interface SaslCredentials {
  readonly username: string
  readonly password: string
}

/** Like {@link SaslCredentials}, with a function that returns the current password. The client calls it once per connection. */
export interface RotatingSaslCredentials {
  readonly username: string
  readonly password: () => string | PromiseLike<string>
}

/** Credentials for DIGEST-MD5, the settings of a Kerberos login, or a mechanism. */
export type SaslOption =
  | SaslCredentials
  | RotatingSaslCredentials
  | { readonly kerberos: KerberosOptions }
  | SaslMechanism
  | AsyncSaslMechanism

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

/**
 * Converts the `sasl` option to the mechanism that the platform-independent client takes.
 * @throws ZooKeeperError `BadArguments` if the option is invalid
 */
export function saslMechanism(sasl: SaslOption): SaslMechanism | AsyncSaslMechanism {
  if (typeof sasl === 'function') return sasl
  if (typeof sasl === 'object' && sasl !== null && 'kerberos' in sasl)
    return kerberos(sasl.kerberos)
  const username = checkedText('username', sasl?.username)
  const { password } = sasl
  if (typeof password !== 'function') return passwordMechanism(username, password)
  return () => {
    let exchange: SaslExchange
    return {
      isAsync: true,
      usesPassword: true,
      async start() {
        exchange = passwordMechanism(username, await password())()
        return new Uint8Array(0)
      },
      answer: (challenge: Uint8Array) => exchange.answer(challenge),
    }
  }
}

function checkedText(name: keyof SaslCredentials, value: unknown): string {
  if (typeof value === 'string') return value
  throw new ZooKeeperError('BadArguments', {
    message: `The option sasl.${name} must be a string, but is ${kindOf(value)}. Check for an unset environment variable.`,
  })
}

function passwordMechanism(username: string, password: unknown): SaslMechanism {
  return digestMd5({
    username,
    password: checkedText('password', password),
    md5: (bytes) => new Uint8Array(createHash('md5').update(bytes).digest()),
    nonce: () => randomBytes(24).toString('hex'),
  })
}
