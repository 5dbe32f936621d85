/**
 * The base class of processes that use the real client library. It manages the process lifecycle and the successive client objects.
 * Subclasses decide what to do with them: see {@link RealClient}, {@link RecipeClient} and {@link DataClient}.
 *
 * 1. Its sockets are tapped ({@link ConnectionTap}), so checkers get the same observations as from a simulated client.
 * 2. Promises, listeners and timers of an earlier incarnation of the process are ignored.
 */
import { type SessionId, ZooKeeper, type ZooKeeperOptions } from '@quorate/client/core'
import type { Host } from '../host.ts'
import type { Network } from '../network/network.ts'
import type { Prng } from '../prng.ts'
import type { PromiseTurns } from '../promise-turns.ts'
import { usPerMs, type World } from '../world.ts'
import type { ClientProcess, ClientSettings } from './client-process.ts'
import { createClientWorld } from './client-world.ts'
import type { ConnectionTap } from './connection-tap.ts'
import { type Grant, reportHolding } from './holdings.ts'

export interface ApplicationParts {
  readonly world: World
  readonly network: Network
  readonly settings: ClientSettings
  readonly turns: PromiseTurns
}

/** Addresses need a port, but the simulated network ignores it. */
const port = 2181
/** The maximum delay before the first client is created. */
const startMsMax = 50
/** The maximum delay between losing a session and creating the next client. */
const reopenMsMax = 300
/** How often input is followed by a move notice, in the one process in three that gets any. */
const moveChance = 0.02
/** The pause between two reads of a holder that keeps working. */
const readPauseMs = 100

export abstract class ApplicationProcess implements ClientProcess {
  readonly host: Host
  isResting = false
  /** While true, the process does not finish the work that it does under a lock. */
  keepsWorking = false
  abstract readonly isIdle: boolean
  protected readonly parts: ApplicationParts
  protected readonly random: Prng
  /** The current client, or undefined between clients. */
  protected zk: ZooKeeper | undefined
  protected isStopping = false
  /** Whether the process is asked to move between servers. */
  protected movesAround: boolean
  /** Whether the process is in a synchronous step, which must end before it loses its grants. */
  protected isInStep = false
  /** If set, the next connection that gets input loses its input for this long, and then breaks. */
  protected lossMs: number | undefined
  readonly #moveRandom: Prng
  /** The taps of connections that may still be open. */
  #taps: ConnectionTap[] = []
  #workCount = 0

  /** @param kind distinguishes this process's random stream from others */
  constructor(host: Host, parts: ApplicationParts, kind: string) {
    this.host = host
    this.parts = parts
    this.random = parts.world.random.fork(`${kind} ${host.name}`)
    this.#moveRandom = this.random.fork('moves')
    this.movesAround = this.#moveRandom.chance(1 / 3)
  }

  /** Whether the process is working under a lock. */
  get isWorking(): boolean {
    return this.#workCount > 0
  }

  /** The negotiated session timeout, or else the requested one. */
  get timeoutMs(): number {
    return this.zk?.timeout ?? this.parts.settings.sessionTimeoutMs
  }

  start(): void {
    this.host.powerOn()
    this.later(this.random.below(startMsMax), 'opens a client', () => this.open())
  }

  stop(): void {
    this.isStopping = true
  }

  kill(losesPower: boolean): void {
    this.dies()
    for (const tap of this.#taps) tap.closed()
    this.parts.network.processEnded(this.host, losesPower)
    this.host.endProcess(losesPower)
    this.zk = undefined
    this.#taps = []
    this.#workCount = 0
  }

  /** Creates a client and starts the workload. */
  protected abstract open(): void

  /** Called when the process ends, to discard the work in flight. */
  protected abstract dies(): void

  /** Creates the current client. Continuations run after this event. */
  protected makeClient(options: ZooKeeperOptions<'utf8'>): ZooKeeper {
    const { host, random } = this
    const { network, settings, turns, world } = this.parts
    turns.begin()
    const clientWorld = createClientWorld({
      host,
      network,
      turns,
      random,
      observe: (observation) => world.observe(observation),
      isAskedToMove: () => this.movesAround && this.#moveRandom.chance(moveChance),
      nextLossMs: () => {
        const { lossMs } = this
        this.lossMs = undefined
        return lossMs
      },
      tapped: (tap) => {
        this.#taps = this.#taps.filter(({ isOver }) => !isOver)
        this.#taps.push(tap)
      },
    })
    const servers = settings.servers.map((server) => `${server}:${port}`).join(',')
    const { sessionTimeoutMs: timeout } = settings
    const zk = new ZooKeeper(servers, { timeout, ...options }, clientWorld)
    let last = { session: 0n as SessionId, timeoutMs: timeout }
    zk.on('state', ({ state }) => {
      if (state === 'connected')
        last = {
          session: BigInt.asUintN(64, zk.sessionId ?? 0n) as SessionId,
          timeoutMs: zk.timeout,
        }
      if (state === 'expired')
        world.observe({ type: 'lost', client: host.name, what: 'its session', ...last })
    })
    this.zk = zk
    return zk
  }

  /** Drops the current client, whose session has ended, and creates another after a delay. */
  protected openAnother(): void {
    this.zk = undefined
    this.later(this.random.below(reopenMsMax), 'opens another client', () => this.open())
  }

  /** @param zk the callback is ignored once this client has been replaced; if undefined, only once the process has ended */
  protected guarded<A extends readonly unknown[]>(
    zk: ZooKeeper | undefined,
    job: (...args: A) => void,
  ): (...args: A) => void {
    const { life } = this.host
    return this.parts.turns.guarded((...args: A) => {
      if (life !== this.host.life) return
      if (zk === undefined || zk === this.zk) job(...args)
    })
  }

  protected holds(
    zk: ZooKeeper,
    pathPrefix: string,
    grant: Grant,
    isWorking?: () => boolean,
  ): void {
    const activity = { isWorking, isInStep: () => this.isInStep }
    reportHolding({ ...this.parts, host: this.host, zk }, pathPrefix, grant, activity)
  }

  /** Like {@link holds}, for a job that runs until the result is disposed of. */
  protected worksUnder(zk: ZooKeeper, pathPrefix: string, grant: Grant): Disposable {
    let isWorking = true
    this.holds(zk, pathPrefix, grant, () => isWorking)
    return { [Symbol.dispose]: () => void (isWorking = false) }
  }

  /** Spends a random time under a lock, and then reads for as long as {@link keepsWorking} is set. */
  protected async work(zk: ZooKeeper, durationMsMax: number): Promise<void> {
    this.#workCount++
    await this.pause(this.random.below(durationMsMax))
    while (this.keepsWorking) {
      if (zk.state === 'connected') zk.exists('/').catch(() => {})
      await this.pause(readPauseMs)
    }
    this.#workCount--
  }

  protected later(delayMs: number, what: string, run: () => void): void {
    this.host.after(delayMs * usPerMs, 'timer', what, run)
  }

  protected pause(delayMs: number): Promise<void> {
    return new Promise((resolve) =>
      this.later(delayMs, 'continues', () => {
        this.parts.turns.begin()
        resolve()
      }),
    )
  }
}
