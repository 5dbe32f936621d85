/** A server and its clients without sockets, on a virtual clock that the test advances. */
import { nodeWorld } from '@quorate/client/node/node-world'
import type { Transport, World } from '@quorate/client/core'
import { DiskFullSupervisor } from '@quorate/server/lifecycle/disk-full-supervisor'
import type { LogSink } from '@quorate/server/logging/server-log'
import { TestClients } from '../client/test-clients.ts'
import { MemoryMachine } from '../disk/memory-machine.ts'
import { type HostedServerParts, silence } from '../server/hosted-server.ts'
import { type Settings, serverConfig } from '../server/server-settings.ts'
import { TestServer } from '../server/test-server.ts'
import { PipedServer } from './piped-server.ts'
import { VirtualClock } from './virtual-clock.ts'

/** Options of {@link startInMemoryServer}. */
export interface StartInMemoryServerOptions {
  /** `zoo.cfg` settings. Those for the client port have no effect. */
  readonly settings?: Settings
  /** Receives the server's log. Default: logs are discarded. */
  readonly log?: LogSink
}

/** The step by which the clock advances while clients close. */
const closingStepMs = 100

/**
 * Starts a server that uses no sockets and runs on a virtual clock. Only clients created by
 * `client()` can reach it. Session expiry, pings and retries happen only when the test advances the
 * clock or closes the server.
 *
 *     await using server = await startInMemoryServer()
 *     const zk = await server.client({ timeout: 10_000 })
 *     server.isolate(zk)
 *     await server.advance(10_000)
 *
 * @throws ConfigError for an unknown or invalid setting
 */
export async function startInMemoryServer(
  options: StartInMemoryServerOptions = {},
): Promise<InMemoryServer> {
  const server = new InMemoryServer(options)
  await server.start()
  return server
}

/**
 * A standalone server on a virtual clock, without sockets. Create one with {@link
 * startInMemoryServer}.
 */
export class InMemoryServer extends TestServer {
  readonly #host: PipeHost

  /** Creates a stopped server. @internal */
  constructor(options: StartInMemoryServerOptions) {
    const host = new PipeHost(options)
    super(host.parts)
    this.#host = host
  }

  /** The virtual time since the server was created, in ms. */
  get nowMs(): number {
    return this.#host.clock.nowMs()
  }

  /**
   * Advances the clock of the server and its clients. Resolves after all timers that became due
   * have run in order, including session expiry, pings and reconnection attempts.
   * @throws RangeError if the duration is negative or not finite
   */
  advance(durationMs: number): Promise<void> {
    return this.#host.clock.advance(durationMs)
  }

  /**
   * Pauses the server like a stopped process. It answers no requests and runs no timers until
   * `resume()`.
   */
  pause(): void {
    this.#host.server?.pause()
  }

  /** Resumes a paused server, which then handles the input that arrived during the pause. */
  resume(): void {
    this.#host.server?.resume()
  }

  /**
   * Resumes the server if it is paused, closes the clients, and stops the server permanently.
   * Advances the clock as far as closing requires.
   */
  override async close(): Promise<void> {
    this.resume()
    const closing = super.close().then(() => true)
    let isClosed = false
    while (!isClosed) {
      const passed = this.advance(closingStepMs).then(() => false)
      isClosed = await Promise.race([closing, passed])
      await passed
    }
  }
}

/** The machine and clock of an in-memory server, and its running instance. */
class PipeHost {
  readonly clock = new VirtualClock()
  readonly world: World
  readonly parts: HostedServerParts
  server: PipedServer | undefined

  constructor({ settings = {}, log = silence }: StartInMemoryServerOptions) {
    const { clock } = this
    this.world = { ...nodeWorld, clock, transport: this.#transport() }
    const machine = new MemoryMachine({ clock })
    const { config } = serverConfig(0, settings)
    this.parts = {
      clients: new TestClients(this.world),
      machine,
      start: () =>
        DiskFullSupervisor.start({
          config,
          machine,
          log,
          wakeAfter: (delayMs, wake) => {
            const alarm = clock.wakeAfter(delayMs, wake)
            return () => alarm.cancel()
          },
          begin: async ({ isDiskless }) =>
            (this.server = await PipedServer.start({ config, machine, clock, log, isDiskless })),
        }),
      port: 0,
    }
  }

  #transport(): Transport {
    return {
      dial: (_address, listener) => {
        const { server } = this
        if (server?.mode !== undefined) return server.dial(listener)
        this.clock.afterTurn(() => listener.closed(new Error('The server is not running.')))
        return { send() {}, close() {} }
      },
    }
  }
}
