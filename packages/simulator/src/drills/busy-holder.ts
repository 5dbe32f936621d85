/** A process with the real client that runs one long job under a lock. The job ignores `lost`, and is as demanding as the manual allows. */
import type { ZooKeeper } from '@quorate/client/core'
import { LeaderLatch, Mutex, ReentrantMutex, Semaphore } from '@quorate/recipes'
import { ApplicationProcess } from '../client/application-process.ts'
import { Host } from '../host.ts'
import type { Link } from '../network/link.ts'
import { usPerMs } from '../world.ts'
import type { DrillBed } from './drill-bed.ts'

export class BusyHolder extends ApplicationProcess {
  readonly isIdle = false
  readonly #bed: DrillBed
  readonly #path: string
  #blockedUntilUs = 0
  #grant: { readonly isHeld: boolean } | undefined

  constructor(name: string, bed: DrillBed, sessionTimeoutMs: number) {
    const { world, network, turns, scheduler } = bed
    const servers = bed.root.servers.map(({ host }) => host.name)
    const habits = { acceptsReadOnly: false, depthMax: 1, burstChance: 0, thinkMostMs: 0 }
    const settings = { ...habits, servers, sessionTimeoutMs }
    super(new Host(name, scheduler), { world, network, turns, settings }, 'busy holder')
    this.#bed = bed
    this.#path = `${this.random.pick(bed.paths)}-${name}`
    this.movesAround = false
    network.addHost(this.host)
  }

  protected override open(): void {
    this.host.powerOn()
    this.makeClient({ onExpired: 'renew' })
  }

  protected override dies(): void {}

  /** Runs the job under a recipe of any kind, and then ends the session. */
  async run(job: () => Promise<void>): Promise<void> {
    this.open()
    await using zk = this.zk!
    const path = `${this.#path}-lock`
    await zk.create(this.#path, '')
    if (this.random.chance(0.25)) {
      await using latch = new LeaderLatch(zk, path)
      await latch.start()
      const leadership = await latch.untilLeader()
      // A latch owns its place, and gives it up with the leadership.
      this.holds(zk, leadership.path, leadership)
      this.#grant = leadership
      return await job()
    }
    const reentrant = new ReentrantMutex(zk, path)
    const lock = this.random.pick([new Mutex(zk, path), new Semaphore(zk, path, 1), reentrant])
    await using held = await lock.acquire()
    using _ = this.worksUnder(zk, held.path, held)
    this.#grant = held
    await job()
    if (lock === reentrant) await reentrant.run(() => this.pause(100))
    await this.pause(100)
  }

  /** Keeps the client busy for about a session timeout, in one of several ways. */
  beBusy(): Promise<void> {
    const zk = this.zk!
    const durationMs = (zk.timeout * this.random.between(80, 130)) / 100
    return this.random.pick([
      () => this.#workOnReplies(zk, durationMs),
      () => this.#fillLink(zk, durationMs),
      () => this.#workInSteps(zk, durationMs),
    ])()
  }

  /** Separates the process from all servers. */
  async sufferOutage(durationMs: number): Promise<void> {
    const { network, world } = this.parts
    this.host.note('is partitioned for % ms', durationMs)
    world.observe({ type: 'outage', onlyFor: this.host.name, durationMs })
    for (const { from, to } of this.#links) network.block(from, to, 'network.isolate')
    await this.#bed.sleep(durationMs)
    for (const { from, to } of this.#links) network.unblock(from, to, 'network.isolate')
  }

  async #workOnReplies(zk: ZooKeeper, durationMs: number): Promise<void> {
    const count = Math.ceil(durationMs / this.random.between(15, 60))
    this.host.note('spends % ms on % replies', durationMs, count)
    const read = async (): Promise<void> => {
      await zk.exists(this.#path)
      await this.#block(durationMs / count)
    }
    await Promise.all(Array.from({ length: count }, read))
  }

  async #fillLink(zk: ZooKeeper, durationMs: number): Promise<void> {
    const isWriting = this.random.chance(0.5)
    const bytesPerMs = isWriting ? this.random.between(50, 80) : this.random.between(10, 40)
    const count = this.random.between(8, 80)
    const value = '.'.repeat((durationMs * bytesPerMs) / count)
    await zk.set(this.#path, value)
    this.host.note(isWriting ? 'writes % × % bytes' : 'reads % × % bytes', count, value.length)
    for (const link of this.#links) link.bytesPerMs = bytesPerMs
    const call = (): Promise<unknown> =>
      isWriting ? zk.set(this.#path, value) : zk.get(this.#path)
    await Promise.all(Array.from({ length: count }, call))
    for (const link of this.#links) link.widen()
  }

  /** Between two steps, the process runs its timers and reads its input once. What they defer has to wait for the next step. */
  async #workInSteps(zk: ZooKeeper, durationMs: number): Promise<void> {
    const stepMsMax = zk.timeout / this.random.pick([2, 2, 3, 5])
    this.host.note('works in steps of up to % ms', stepMsMax)
    // The manual requires this check only for long steps.
    const isHeld = (): boolean => stepMsMax < zk.timeout / 4 || this.#grant!.isHeld
    for (let leftMs = 2 * durationMs; leftMs > 0 && isHeld(); leftMs -= stepMsMax)
      await this.#block(this.random.chance(0.7) ? stepMsMax : stepMsMax * this.random.next())
  }

  /** Blocks the event loop, after the work that already blocks it. */
  async #block(durationMs: number): Promise<void> {
    const { host } = this
    const untilUs = Math.max(this.#blockedUntilUs, host.nowUs) + Math.ceil(durationMs) * usPerMs
    this.#blockedUntilUs = untilUs
    host.pause()
    await this.#bed.sleep((untilUs - host.nowUs) / usPerMs)
    if (untilUs === this.#blockedUntilUs) host.resume()
  }

  get #links(): readonly Link[] {
    const { network, settings } = this.parts
    const { name } = this.host
    return settings.servers.flatMap((it) => [network.link(name, it), network.link(it, name)])
  }
}
