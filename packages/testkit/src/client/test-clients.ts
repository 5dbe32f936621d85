/** The clients of one server or ensemble under test: they are connected when they are handed out, and closed with it. */
import {
  type CodecChoice,
  type StateChange,
  type World,
  ZooKeeper,
  type ZooKeeperOptions,
} from '@quorate/client/core'
import { TestWorld } from './test-world.ts'

/** A `ZooKeeper` client with any codec. */
export type AnyZooKeeper = Pick<ZooKeeper, 'sessionId' | 'close'>

/** How `isolate` disconnects a client. */
export interface IsolateOptions {
  /**
   * Keeps the connection open but holds back all traffic until `heal()`, so the client must detect
   * the failure by timeout. Default false: the connection is closed.
   */
  readonly isSilent?: boolean
}

/** How long clients may take to close before the server goes from under them. */
const closeMs = 1_000

export class TestClients {
  readonly #world: World
  readonly #worldByClient = new Map<AnyZooKeeper, TestWorld>()
  #silentPorts: ReadonlySet<number> = new Set()
  #areClosed = false

  constructor(world: World) {
    this.#world = world
  }

  /** @throws ZooKeeperError as its calls would, when there is no server to connect to; Error when all were closed */
  async connect<C extends CodecChoice>(
    connectString: string,
    options: ZooKeeperOptions<C>,
  ): Promise<ZooKeeper<C>> {
    this.checkOpen()
    const world = new TestWorld(this.#world)
    const client = new ZooKeeper<C>(connectString, options, world)
    this.#worldByClient.set(client, world)
    this.#silence(world)
    client.on('state', ({ state }: StateChange) => {
      if (state === 'closed') this.#forget(client)
    })
    try {
      // Any call connects, waits for the session, and fails when there will be none.
      await client.exists('/')
      return client
    } catch (error) {
      await client.close()
      throw error
    }
  }

  /**
   * @param client undefined: all
   * @throws Error for a client that is not of this kit
   */
  cut(client?: AnyZooKeeper): void {
    if (client !== undefined) this.#worldOf(client).network.cut()
    else for (const { network } of this.#worldByClient.values()) network.cut()
  }

  /** @throws Error for a client that is not of this kit */
  isolate(client: AnyZooKeeper, { isSilent = false }: IsolateOptions): void {
    const { network } = this.#worldOf(client)
    if (isSilent) network.mute()
    else network.cutOff()
  }

  /** Nothing comes through between clients and servers at these ports. */
  silence(ports: ReadonlySet<number>): void {
    this.#silentPorts = ports
    for (const world of this.#worldByClient.values()) this.#silence(world)
  }

  heal(): void {
    this.#silentPorts = new Set()
    for (const { network } of this.#worldByClient.values()) network.heal()
  }

  /** @throws Error for a client that is not of this kit */
  pause(client: AnyZooKeeper): void {
    this.#worldOf(client).pause()
  }

  /** @throws Error for a client that is not of this kit */
  resume(client: AnyZooKeeper): void {
    this.#worldOf(client).resume()
  }

  /**
   * A test that has ended may have left something behind that goes on, and what that starts nobody would close.
   * @throws Error
   */
  checkOpen(): void {
    if (this.#areClosed)
      throw new Error(
        'The server or ensemble was closed, so it cannot start or create clients. Use stop() instead of close() if you need to start it again.',
      )
  }

  /** Resolves when all are closed: in order, or after a second without the answers that they wait for. */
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

  #forget(client: AnyZooKeeper): void {
    this.#worldByClient.delete(client)
  }
}
