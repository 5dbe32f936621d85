/**
 * Service discovery in the layout of Curator's x-discovery. A service registers an instance, which lasts as long as its session. A consumer
 * selects instances through a provider.
 */
import type { CallOptions, Schema, ValueCodec } from '@quorate/client/core'
import { childPath } from '@quorate/client/nodes/subtree'
import { cache } from '../cache/cache.ts'
import { type AnyZooKeeper, type BytesClient, bytesClient } from '../foundation/bytes-client.ts'
import { encodeValue } from '../foundation/coded-value.ts'
import { childNamed } from '../foundation/container.ts'
import { Limit } from '../foundation/limit.ts'
import { unless } from '../foundation/outcome.ts'
import { randomUuid } from '../foundation/uuid.ts'
import type { PersistentNode } from '../node/persistent-node.ts'
import { DisabledMark } from './disabled-mark.ts'
import { InstanceNode } from './instance-node.ts'
import { withJavaClass } from './java-payload.ts'
import {
  instanceCodec,
  parseUriSpec,
  type ServiceInstance,
  type UriSpec,
} from './service-instance.ts'
import { type ProviderOptions, ServiceProvider } from './service-provider.ts'

/** Options of {@link serviceDiscovery}. */
export interface DiscoveryOptions<P> {
  /**
   * The schema that validates payloads: any object with a `parse` method. Default: any JSON value
   * is accepted.
   */
  readonly payload?: Schema<P>
  /**
   * The fully qualified name of the Java class that Curator consumers read the payload as, such as
   * `com.example.Details`. It is written to each payload as `@class` and removed again on reading.
   * Without it, a Curator consumer that expects a class of its own throws `ClassCastException`.
   */
  readonly payloadClass?: string
}

/** An instance to register. Only `name` is required; `id` defaults to a random UUID. */
export type NewInstance<P> = Partial<Omit<ServiceInstance<P>, 'uriSpec' | 'serviceType'>> &
  Pick<ServiceInstance<P>, 'name'> & {
    /** A URI template such as `{scheme}://{address}:{port}`, or its parsed form. */
    readonly uriSpec?: string | UriSpec | null
  }

const anyJson: Schema<unknown> = { parse: (value) => value }

/**
 * Registers and finds service instances. Compatible with Curator's x-discovery; set `payloadClass`
 * if Curator consumers read the payloads.
 * @param basePath the parent node of all services
 * @throws TypeError for an invalid `payloadClass`
 */
export function serviceDiscovery<P = unknown>(
  zk: AnyZooKeeper,
  basePath: string,
  { payload = anyJson as Schema<P>, payloadClass }: DiscoveryOptions<P> = {},
): ServiceDiscovery<P> {
  const client = bytesClient(zk)
  const schema = payloadClass === undefined ? payload : withJavaClass(payload, payloadClass)
  const codec = instanceCodec(schema)
  return new ServiceDiscovery(client, basePath, codec)
}

/** A service registry under one base path. Create one with {@link serviceDiscovery}. */
export class ServiceDiscovery<P> {
  readonly basePath: string
  readonly #zk: BytesClient
  readonly #codec: ValueCodec<ServiceInstance<P>>

  constructor(zk: BytesClient, basePath: string, codec: ValueCodec<ServiceInstance<P>>) {
    this.basePath = basePath
    this.#zk = zk
    this.#codec = codec
  }

  /**
   * Registers an instance and resolves when its node exists. It stays registered until the
   * registration is closed or the client ends, also across a renewal of the session.
   * An operator can take it out of rotation with `quorate register --disable`.
   * If the deadline or signal ends the wait, the registration is withdrawn.
   * @throws ZooKeeperError InvalidValue if the schema rejects the payload
   * @throws TypeError if `uriSpec` has unbalanced braces
   */
  async register(instance: NewInstance<P>, options: CallOptions = {}): Promise<Registration<P>> {
    const complete = this.#complete(instance)
    const servicePath = childPath(this.basePath, complete.name)
    const path = childNamed(servicePath, complete.id)
    encodeValue(this.#codec, path, complete)
    using limit = Limit.ofCall(this.#zk.world, options, { op: 'register', path })
    const mark = new DisabledMark(this.#zk, { path: servicePath, id: complete.id })
    let node: InstanceNode<P> | undefined
    try {
      await mark.ready(limit)
      node = new InstanceNode(this.#zk, path, complete, { codec: this.#codec, mark })
      await limit.resultOf(node.ready(limit.call))
      return new Registration(complete, node)
    } catch (error) {
      // Not awaited: while disconnected, the removal keeps trying until the session ends.
      node?.close().catch(() => {})
      throw error
    } finally {
      void Promise.resolve(node?.ended).then(() => mark[Symbol.asyncDispose]())
    }
  }

  /**
   * Lists the service names. A service may still be listed for a while after its last instance is
   * gone.
   */
  async services(options: CallOptions = {}): Promise<readonly string[]> {
    return (await unless(this.#zk.children(this.basePath, options), 'NoNode')) ?? []
  }

  /** Returns a provider that watches the instances of a service and selects among them. */
  provider(name: string, options: ProviderOptions<P> = {}): ServiceProvider<P> {
    const path = childPath(this.basePath, name)
    const instances = cache(this.#zk, path, { scope: 'children', codec: this.#codec })
    return new ServiceProvider(name, this.#zk, instances, options)
  }

  #complete({ uriSpec, ...instance }: NewInstance<P>): ServiceInstance<P> {
    return {
      id: randomUuid(this.#zk.world.random),
      address: null,
      port: null,
      sslPort: null,
      payload: null as P,
      registrationTimeUTC: 0,
      serviceType: 'DYNAMIC',
      uriSpec: typeof uriSpec === 'string' ? parseUriSpec(uriSpec) : (uriSpec ?? null),
      enabled: true,
      ...definedFields(instance),
    }
  }
}

/** Drops undefined fields, such as one from an unset environment variable, so that they count as omitted. */
function definedFields<T extends object>(fields: T): T {
  const defined = Object.entries(fields).filter(([, value]) => value !== undefined)
  return Object.fromEntries(defined) as T
}

/** An instance registered by this process. */
export class Registration<P> implements AsyncDisposable {
  readonly #node: PersistentNode<ServiceInstance<P>>
  #instance: ServiceInstance<P>

  constructor(instance: ServiceInstance<P>, node: PersistentNode<ServiceInstance<P>>) {
    this.#instance = instance
    this.#node = node
  }

  /** The instance as last registered or updated. */
  get instance(): ServiceInstance<P> {
    return this.#instance
  }

  /** Whether the instance's node exists, as far as this process knows. */
  get isRegistered(): boolean {
    return this.#node.exists
  }

  /** Changes fields of the instance. For example, `{ enabled: false }` takes it out of service. */
  async update(
    change: Partial<
      Pick<ServiceInstance<P>, 'payload' | 'enabled' | 'address' | 'port' | 'sslPort'>
    >,
    options: CallOptions = {},
  ): Promise<void> {
    const instance = { ...this.#instance, ...definedFields(change) }
    await this.#node.set(instance, options)
    this.#instance = instance
  }

  /** Unregisters the instance. */
  async close(): Promise<void> {
    await this.#node.close()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#node[Symbol.asyncDispose]()
  }
}
