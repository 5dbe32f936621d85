/** The clients of one server or ensemble under test: they are returned connected, and closed with the server or ensemble. */
import type { SaslOption, TlsOptions } from '@quorate/client'
import { saslMechanism } from '@quorate/client/node/sasl-option'
import { tlsTransport } from '@quorate/client/node/tls-transport'
import {
  type CodecChoice,
  type SaslMechanism,
  type StateChange,
  type World,
  type ZooKeeper,
  type ZooKeeperOptions,
} from '@quorate/client/core'
import { checkRealTurns } from '../real-turn.ts'
import { type TestCertificate, TestSecurity } from '../server/test-security.ts'
import type { ServerAccess } from './end-session.ts'
import { testClient } from './test-client.ts'
import { TestWorld } from './test-world.ts'

/** A `ZooKeeper` client with any codec. */
export type AnyZooKeeper = Pick<ZooKeeper, 'sessionId' | 'close'>

/** The options of `new ZooKeeper`. On a server with TLS, `tls` defaults to a certificate for `CN=client`. */
export interface TestClientOptions<C extends CodecChoice> extends Omit<
  ZooKeeperOptions<C>,
  'sasl'
> {
  readonly tls?: TlsOptions
  readonly sasl?: SaslOption
}

/** How `isolate` disconnects a client. */
export interface IsolateOptions {
  /**
   * Keeps the connection open but holds back all traffic until `heal()`, so the client must detect
   * the failure by timeout. Default false: the connection is closed.
   */
  readonly isSilent?: boolean
}

/** How long clients may take to close before the server is stopped anyway. */
const closeMs = 1_000

export class TestClients {
  readonly #world: World
  readonly #security: TestSecurity
  readonly #worldByClient = new Map<AnyZooKeeper, TestWorld>()
  #silentPorts: ReadonlySet<number> = new Set()
  #areClosed = false

  constructor(world: World, security: TestSecurity = new TestSecurity()) {
    this.#world = world
    this.#security = security
  }

  /** The default certificate and the first SASL user, where those are configured. */
  get access(): ServerAccess {
    const tls = this.#security.clientTls
    const transport = tls === undefined ? this.#world.transport : tlsTransport(tls)
    const user = this.#security.firstUser
    return { transport, sasl: user && (saslMechanism(user) as SaslMechanism) }
  }

  certificate(name: string): Promise<TestCertificate> {
    return this.#security.certificate(name)
  }

  /** Call this after the servers have stopped. */
  removeSecurityFiles(): void {
    this.#security.close()
  }

  /** @throws ZooKeeperError if no server can be reached; Error after `closeAll` */
  async connect<C extends CodecChoice>(
    connectString: string,
    { tls, sasl, ...plain }: TestClientOptions<C>,
  ): Promise<ZooKeeper<C>> {
    this.checkOpen()
    const { clock, random } = this.#world
    const transport = tls === undefined ? this.access.transport : tlsTransport(tls)
    const world = new TestWorld({ clock, random, transport })
    const options = sasl === undefined ? plain : { ...plain, sasl: saslMechanism(sasl) }
    const client = testClient<C>(connectString, options, world)
    this.#worldByClient.set(client, world)
    this.#silence(world)
    client.on('state', ({ state }: StateChange) => {
      if (state === 'closed') this.#worldByClient.delete(client)
    })
    try {
      // Any call connects and waits for the session, or fails if none can be established.
      await client.exists('/')
      return client
    } catch (error) {
      await client.close()
      throw error
    }
  }

  /**
   * @param client undefined for all clients
   * @throws Error if the client was not created by `client()`
   */
  cut(client?: AnyZooKeeper): void {
    if (client !== undefined) this.#worldOf(client).network.cut()
    else for (const { network } of this.#worldByClient.values()) network.cut()
  }

  /** @throws Error if the client was not created by `client()` */
  isolate(client: AnyZooKeeper, { isSilent = false }: IsolateOptions): void {
    const { network } = this.#worldOf(client)
    if (isSilent) network.mute()
    else network.cutOff()
  }

  /** Holds back all traffic between the clients and the servers on these ports. */
  silence(ports: ReadonlySet<number>): void {
    this.#silentPorts = ports
    for (const world of this.#worldByClient.values()) this.#silence(world)
  }

  heal(): void {
    this.#silentPorts = new Set()
    for (const { network } of this.#worldByClient.values()) network.heal()
  }

  /** @throws Error if the client was not created by `client()` */
  pause(client: AnyZooKeeper): void {
    this.#worldOf(client).pause()
  }

  /** @throws Error if the client was not created by `client()` */
  resume(client: AnyZooKeeper): void {
    this.#worldOf(client).resume()
  }

  /**
   * Background work of a finished test must not start clients or servers, because nothing would close them.
   * @throws Error
   */
  checkOpen(): void {
    checkRealTurns()
    if (this.#areClosed)
      throw new Error(
        'The server or ensemble was closed, so it cannot start or create clients. Use stop() instead of close() if you need to start it again.',
      )
  }

  /** Closes all clients. After a second, it stops waiting for their pending replies. */
  async closeAll(): Promise<void> {
    this.#areClosed = true
    this.heal()
    for (const world of this.#worldByClient.values()) world.resume()
    const overdue = new AbortController()
    const timer = setTimeout(() => overdue.abort(), closeMs)
    const clients = [...this.#worldByClient.keys()]
    await Promise.all(clients.map((client) => client.close({ signal: overdue.signal })))
    clearTimeout(timer)
  }

  #silence({ network }: TestWorld): void {
    network.silence(({ port }) => this.#silentPorts.has(port))
  }

  #worldOf(client: AnyZooKeeper): TestWorld {
    const world = this.#worldByClient.get(client)
    if (world !== undefined) return world
    throw new Error(
      'Cannot inject a fault into this client. Pass an open client that was created by client() of the same server or ensemble.',
    )
  }
}
