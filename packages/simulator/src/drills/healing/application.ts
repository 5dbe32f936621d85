/** A process with one real client, which has the default options apart from its session timeout. It never replaces that client. */
import type { SessionId, ZooKeeper } from '@quorate/client/core'
import { ApplicationProcess } from '../../client/application-process.ts'
import type { Grant } from '../../client/holdings.ts'
import { isExpected } from '../../client/job-process.ts'
import type { JobChanged } from '../../history/healing-observation.ts'
import { Host } from '../../host.ts'
import type { Link } from '../../network/link.ts'
import type { DrillBed } from '../drill-bed.ts'
import type { Demand } from './demand.ts'
import type { Context, Recipe, Use } from './recipe-table.ts'

/** One recipe, as all applications share it. */
export interface SharedRecipe extends Recipe, Pick<Context, 'path' | 'ids' | 'next'> {
  readonly demand: Demand
  readonly other: Application
  /** The longest time that a job takes to stop. */
  readonly stopMsMax: number
}

/** The longest pause between two calls of a loop. */
const pauseMsMax = 100

export class Application extends ApplicationProcess {
  readonly isIdle = false

  constructor(name: string, bed: DrillBed, sessionTimeoutMs: number) {
    const { world, network, turns } = bed
    const servers = bed.root.servers.map(({ host }) => host.name)
    const habits = { acceptsReadOnly: false, depthMax: 1, burstChance: 0, thinkMostMs: 0 }
    const settings = { ...habits, servers, sessionTimeoutMs }
    super(new Host(name, world.scheduler), { world, network, turns, settings }, 'application')
    this.movesAround = false
    network.addHost(this.host)
    this.host.powerOn()
  }

  protected override open(): void {
    this.makeClient({})
  }

  protected override dies(): void {}

  /** The client is created on first use, which may be during an outage. */
  get client(): ZooKeeper {
    if (this.zk === undefined) this.open()
    return this.zk!
  }

  /** The links between this process and the servers, in both directions. */
  get links(): readonly Link[] {
    const { network, settings } = this.parts
    const { name } = this.host
    return settings.servers.flatMap((it) => [network.link(name, it), network.link(it, name)])
  }

  /** Opens the recipe, and uses it until the process is killed. Rejects after an error that no outage explains. */
  async run(shared: SharedRecipe): Promise<never> {
    const { demand } = shared
    const { world } = this.parts
    const subject = { client: this.host.name, recipe: shared.name }
    let round = demand.round
    let hasWaited = false
    const report = (error: unknown): false => {
      if (!isExpected(error)) throw error
      this.host.note('fails to use % with %', shared.name, error.code)
      world.observe({ type: 'recipeUsed', ...subject, error: error.code })
      return false
    }
    const context = this.#contextOf(shared, async (call) => {
      const attempt = async (): Promise<unknown> => {
        await demand.raised
        // A use that has only waited so far begins now.
        if (!hasWaited) round = demand.round
        hasWaited = true
        return await call(shared.other.client)
      }
      while ((await attempt().catch(report)) === false) await this.#rest()
    })
    this.host.note('opens %', shared.name)
    for (let use: Use | undefined; ; await this.#rest()) {
      try {
        use ??= await shared.open(context)
        round = demand.round
        hasWaited = false
        await use()
        if (round !== demand.round) continue
        this.host.note('has used %', shared.name)
        world.observe({ type: 'recipeUsed', ...subject })
        demand.meet(this.host.name)
      } catch (error) {
        report(error)
      }
    }
  }

  #contextOf(shared: SharedRecipe, until: Context['until']): Context {
    const { path, ids, next, demand } = shared
    const id = this.host.name
    return {
      zk: this.client,
      id,
      ids,
      path,
      ownPath: `${path}/${id}`,
      next,
      due: () => this.#rest().then(() => demand.raised),
      giveWay: async () => {
        while (demand.awaitsOnlyOthers(id)) await this.#rest()
      },
      until,
      job: (grant, node) => this.#job(shared, grant, node),
      keeps: (kept) => this.parts.world.observe({ type: 'nodesKept', client: id, path: kept }),
    }
  }

  async #job(shared: SharedRecipe, grant: Grant, path: string | undefined): Promise<void> {
    const { lost } = grant
    if (lost.aborted) return
    const subject = { client: this.host.name, recipe: shared.name }
    const session = BigInt.asUintN(64, this.client.sessionId!) as SessionId
    const report = (state: JobChanged['state']): void => {
      this.host.note('has a job under % that is %', shared.name, state)
      this.parts.world.observe({ type: 'jobChanged', ...subject, session, state })
    }
    using _ = path === undefined ? undefined : this.worksUnder(this.client, path, grant)
    report('running')
    const loss = new Promise<void>((resolve) => lost.addEventListener!('abort', () => resolve()))
    await this.#rest()
    await Promise.race([loss, shared.demand.raised])
    if (lost.aborted) {
      report('stopping')
      await this.pause(this.random.between(0, shared.stopMsMax))
    }
    report('ended')
  }

  #rest(): Promise<void> {
    return this.pause(this.random.between(1, pauseMsMax))
  }
}
