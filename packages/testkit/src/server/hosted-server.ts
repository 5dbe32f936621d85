/**
 * A server in the process of a test, which can be stopped and restarted. It is standalone or a member of an ensemble.
 *
 * 1. It keeps its address and its disk from the first start until it is closed.
 * 2. At most one server runs on them.
 */
import type { ServerMode } from '@quorate/server/four-letter-words/inspected-server'
import type { RunningServer } from '@quorate/server/lifecycle/running-server'
import { ServerError } from '@quorate/server/lifecycle/server-error'
import type { LogLine, LogSink } from '@quorate/server/logging/server-log'
import type { CodecChoice, ServerAddress, ZooKeeper } from '@quorate/client/core'
import type { TestClientOptions, TestClients } from '../client/test-clients.ts'
import type { MemoryMachine } from '../disk/memory-machine.ts'
import type { AdminPort } from './admin-port.ts'
import { loopback } from './server-settings.ts'

/** @internal */
export interface HostedServerParts {
  readonly clients: TestClients
  readonly machine: MemoryMachine
  readonly admin?: AdminPort
  /**
   * @param port 0 for any free port
   * @throws ServerError
   */
  readonly start: (port: number) => Promise<RunningServer>
  /** 0 for any free port. */
  readonly port: number
}

/** How a server is stopped. */
export interface StopOptions {
  /**
   * Drains the server first, as SIGTERM does: it hands over its leadership, and Quorate's clients
   * move to other members without a `disconnected` event. Default false.
   */
  readonly drain?: boolean
}

/** The pause between attempts to bind a port that is in use. */
const bindRetryMs = 20
const bindAttemptsMax = 100

/** A server in the test process that keeps its address and data across restarts. */
export class HostedServer {
  readonly #parts: HostedServerParts
  #server: RunningServer | undefined
  #hasServed = false
  #address: ServerAddress
  /** Starts and stops run one at a time. */
  #lastOperation: Promise<unknown> = Promise.resolve()

  /** @internal */
  protected constructor(parts: HostedServerParts) {
    this.#parts = parts
    this.#address = { host: loopback, port: parts.port }
  }

  /** The address for clients, such as `127.0.0.1:40001`. */
  get connectString(): string {
    const { host, port } = this.address
    return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`
  }

  protected get address(): ServerAddress {
    // A reconfiguration may have moved it.
    if (this.#server !== undefined) this.#address = addressOf(this.#server)
    return this.#address
  }

  /** The client port. */
  get port(): number {
    return this.address.port
  }

  /**
   * The address of the admin server and the console, such as `http://127.0.0.1:40002`.
   * @throws Error unless it was started with `admin: true`
   */
  get adminUrl(): string {
    const url = this.#parts.admin?.url
    if (url !== undefined) return url
    throw new Error('The admin server is off. Start the server with { admin: true }.')
  }

  /** Whether the server has been started and has not stopped or failed since. */
  get isRunning(): boolean {
    return this.#server !== undefined
  }

  /** The server's role, or undefined while it does not serve clients. */
  get mode(): ServerMode | undefined {
    return this.#server?.mode
  }

  /**
   * Returns a client connected to this server. It is closed with the server or its ensemble. Takes
   * the options of `new ZooKeeper`.
   */
  client<C extends CodecChoice = 'utf8'>(
    options: TestClientOptions<C> = {},
  ): Promise<ZooKeeper<C>> {
    return this.#parts.clients.connect(this.connectString, options)
  }

  /**
   * Stops the server gracefully, finishing the requests in flight. Its clients are disconnected and
   * try to reconnect. The clients of an ensemble's other members stay connected.
   */
  stop(options?: StopOptions): Promise<void> {
    return this.#serialized(() => this.#stop(options))
  }

  /**
   * Stops the server as a power failure would. Connections break, data not yet fsynced is lost, and
   * requests in flight get no reply.
   */
  kill(): Promise<void> {
    return this.#serialized(async () => {
      const server = this.#server
      this.#server = undefined
      this.#parts.machine.crash()
      await Promise.all([server?.halt(), this.#parts.admin?.close()])
    })
  }

  /**
   * Starts a stopped server with the same address and data. Does nothing if it is running.
   * @throws ServerError if it cannot start
   * @throws Error if it was closed
   */
  start(): Promise<void> {
    return this.#serialized(() => this.#start())
  }

  /**
   * Stops the server gracefully if it is running, then starts it with the same address and data.
   */
  restart(options?: StopOptions): Promise<void> {
    return this.#serialized(async () => {
      await this.#stop(options)
      await this.#start()
    })
  }

  /** Makes every fsync, and therefore every write, take `syncMs` ms. Pass 0 to remove the delay. */
  slowDisk(syncMs: number): void {
    this.#parts.machine.faults.slowMs = syncMs
  }

  /**
   * Makes disk writes and fsyncs fail, so the server stops at its next write. With ENOSPC (a full
   * disk) it keeps running: a standalone server serves reads and rejects writes, and an ensemble
   * member continues as an observer. With `storage: 'rocksdb'`, it waits for space without serving.
   * @param code the system error to simulate
   */
  failDisk(code: 'EIO' | 'ENOSPC' | 'EROFS' = 'EIO'): void {
    this.#parts.machine.faults.failure = code
  }

  /** Removes the faults injected by {@link slowDisk} and {@link failDisk}. */
  repairDisk(): void {
    this.#parts.machine.repair()
  }

  async #stop(options?: StopOptions): Promise<void> {
    const server = this.#server
    if (options?.drain === true) await server?.parts?.views.maintenance.drainForStop()
    this.#server = undefined
    await Promise.all([server?.stop(), this.#parts.admin?.close()])
  }

  async #start(): Promise<void> {
    this.#parts.clients.checkOpen()
    if (this.#server !== undefined) return
    // A first start can use another port instead. A restart must wait for the port that the clients know.
    const attempts = this.#hasServed ? bindAttemptsMax : 1
    for (let attempt = 1; ; attempt++) {
      try {
        this.#serve(await this.#parts.start(this.port))
        return
      } catch (error) {
        if (attempt === attempts || !isPortTaken(error)) throw error
        await new Promise((resolve) => setTimeout(resolve, bindRetryMs))
      }
    }
  }

  #serve(server: RunningServer): void {
    this.#server = server
    this.#hasServed = true
    this.#address = addressOf(server)
    void this.#stopOnFailure(server)
  }

  /** The stop is queued like any other, so that a `start()` right after the failure does not find the server still running. */
  async #stopOnFailure(server: RunningServer): Promise<void> {
    await server.failure
    await this.#serialized(async () => {
      if (this.#server === server) await this.#stop()
    })
  }

  #serialized(step: () => Promise<void>): Promise<void> {
    const done = this.#lastOperation.then(step)
    this.#lastOperation = done.catch(() => {})
    return done
  }
}

function addressOf({ address, port }: RunningServer): ServerAddress {
  const isAnywhere = ['0.0.0.0', '::'].includes(address)
  return { host: isAnywhere ? loopback : address, port }
}

export function isPortTaken(error: unknown): boolean {
  if (!(error instanceof ServerError)) return false
  return (error.cause as NodeJS.ErrnoException | undefined)?.code === 'EADDRINUSE'
}

export const silence: LogSink = { write(_line: LogLine) {} }
