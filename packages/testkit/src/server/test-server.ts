/**
 * A standalone server in the test process: the same server as `quorate server` runs, with its data in memory.
 *
 * 1. Closing it closes its clients first, and leaves no socket or timer in the process.
 */
import type { LogSink } from '@quorate/server/logging/server-log'
import { endSession, type Expirable, loginOf } from '../client/end-session.ts'
import { type AnyZooKeeper, type IsolateOptions, TestClients } from '../client/test-clients.ts'
import { socketWorld } from '../client/test-world.ts'
import { MemoryMachine } from '../disk/memory-machine.ts'
import { ReservedPorts } from '../network/reserved-ports.ts'
import { AdminPort } from './admin-port.ts'
import { HostedServer, type HostedServerParts, silence } from './hosted-server.ts'
import {
  type AdminOption,
  adminSettings,
  type Settings,
  serverConfig,
  type StorageOption,
  storageSettings,
} from './server-settings.ts'
import { type SecurityOptions, type TestCertificate, TestSecurity } from './test-security.ts'

/** Options of {@link startServer}. */
export interface StartServerOptions extends SecurityOptions, AdminOption, StorageOption {
  /** `zoo.cfg` settings, such as `{ 'jute.maxbuffer': 4096 }`. */
  readonly settings?: Settings
  /** The client port on 127.0.0.1. Default 0: any free port. */
  readonly port?: number
  /** Receives the server's log. Default: logs are discarded. */
  readonly log?: LogSink
}

/**
 * Starts a standalone server in this process, with its data in memory. Resolves when it serves
 * clients.
 *
 *     await using server = await startServer()
 *     const zk = await server.client()
 *     await zk.create('/greeting', 'hello')
 *
 * @throws ConfigError for an unknown or invalid setting
 * @throws ServerError if the port is unavailable
 */
export async function startServer(options: StartServerOptions = {}): Promise<TestServer> {
  const { port = 0, log = silence } = options
  const security = await TestSecurity.create(options, false)
  const settings = {
    ...adminSettings(options),
    ...security.settings,
    ...options.settings,
    ...storageSettings(options),
  }
  const machine = new MemoryMachine()
  const admin = new AdminPort()
  const reserved = await ReservedPorts.reserve(port === 0 ? 1 : 0)
  const server = new TestServer({
    clients: new TestClients(socketWorld, security),
    machine,
    admin,
    start: (at) => admin.startServer({ ...serverConfig(at, settings, options.tls), log, machine }),
    port: reserved.ports[0] ?? port,
    reserved,
  })
  try {
    await server.start()
  } catch (error) {
    security.close()
    await reserved.release()
    throw error
  }
  return server
}

/** A standalone server that runs in the test process. Create one with {@link startServer}. */
export class TestServer extends HostedServer implements AsyncDisposable {
  readonly #clients: TestClients
  readonly #reserved: ReservedPorts | undefined

  /** Creates a stopped server. @internal */
  constructor(parts: HostedServerParts & { readonly reserved?: ReservedPorts }) {
    super(parts)
    this.#clients = parts.clients
    this.#reserved = parts.reserved
  }

  /**
   * Issues a client certificate, for the `tls` option of `client()` or of any other client.
   * @param name a common name, or a distinguished name such as `CN=app,O=Example`
   * @throws Error unless it was started with `tls: true`
   */
  certificate(name = 'client'): Promise<TestCertificate> {
    return this.#clients.certificate(name)
  }

  /**
   * Expires a session. Its ephemeral nodes are deleted when this resolves, and its client learns of
   * the expiry when it reconnects.
   * @param session any client with a session, including one that the test kit did not create
   */
  async expire(session: Expirable): Promise<void> {
    await endSession(this.#clients.access, [this.address], loginOf(session))
  }

  /**
   * Drops the connection of one client created by `client()`, or of all such clients. They can
   * reconnect at once.
   */
  dropConnections(client?: AnyZooKeeper): void {
    this.#clients.cut(client)
  }

  /**
   * Disconnects a client created by `client()` until `heal()`. With `isSilent`, the connection
   * stays open but carries no traffic.
   */
  isolate(client: AnyZooKeeper, options: IsolateOptions = {}): void {
    this.#clients.isolate(client, options)
  }

  /**
   * Pauses a client, as a long garbage collection would. It sends no pings, receives nothing and
   * runs no timers, and its calls wait until `resumeClient`.
   */
  pauseClient(client: AnyZooKeeper): void {
    this.#clients.pause(client)
  }

  /**
   * Resumes a paused client, which then handles the input and timers that became due during the
   * pause.
   */
  resumeClient(client: AnyZooKeeper): void {
    this.#clients.resume(client)
  }

  /** Lets isolated clients reach the server again. */
  heal(): void {
    this.#clients.heal()
  }

  /** Closes the clients, then stops the server permanently. */
  async close(): Promise<void> {
    this.repairDisk()
    await this.#clients.closeAll()
    await this.stop()
    this.#clients.removeSecurityFiles()
    await this.#reserved?.release()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close()
  }
}
