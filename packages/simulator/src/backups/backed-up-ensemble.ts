/** Scheduled backups on the servers of one simulation, with their faults, the clients that write marks, and the trial restores. */
import type { BackupSettings } from '@quorate/backup/schedule/backup-status'
import type { StoredBackup } from '@quorate/log/backup/stored-backups'
import { imageLeaseMs } from '@quorate/partition/backup/image-queries'
import type { Checker } from '../checkers/checker.ts'
import { SimulatedClient } from '../client/simulated-client.ts'
import { epochWallMs, Host } from '../host.ts'
import { lastingUnits } from '../partitions/workload/areas.ts'
import type { Prng } from '../prng.ts'
import type { Runner } from '../runner.ts'
import type { Fleet } from '../server/fleet.ts'
import type { Machine } from '../server/machine.ts'
import type { Addition } from '../simulation-addition.ts'
import { Marks } from '../workload/marks.ts'
import { usPerMs } from '../world.ts'
import { BackupInspector, type Restoration } from './backup-inspector.ts'
import { BackupProcess } from './backup-process.ts'
import { ask } from './backup-questions.ts'
import type { BackupStore, StoreListener } from './backup-store.ts'
import { BackupTroubles } from './backup-troubles.ts'
import { installRestored } from './restored-files.ts'

/** What the ensembles of one run share. */
export interface BackupSite {
  readonly store: BackupStore
  readonly hasLinks: boolean
  readonly ensembleByChain: Map<string, number>
  readonly checkers: readonly Checker[]
}

export interface EnsemblePlan {
  /** The first ensemble is number 0. */
  readonly number: number
  /** How long the earlier ensembles have run. */
  readonly offsetMs: number
  readonly restoration: Restoration | undefined
  readonly hasFaults: boolean
  readonly isDestroyedEarly: boolean
}

const intervalsMs = [1_000, 1_000, 2_000, 3_000, 6_000]
const catchUpMsMax = 30_000
const questionMsMax = 3_000
const inspectionPauseUsMax = 1_200 * usPerMs
/** A manifest that is written after such a pause is restored at once. */
const longPauseUs = 1_000 * usPerMs
/** The first manifest after the faults may have been sampled before their end, by each of two members. */
const calmManifestsMin = 5
const finalTrialCount = 4

export class BackedUpEnsemble implements Addition, StoreListener {
  readonly clients: readonly SimulatedClient[]
  readonly endsAfterFaults: boolean
  readonly boundMs: number
  /** The last successful restore after the end of the ensemble. */
  restoration: Restoration | undefined
  readonly #runner: Runner
  readonly #fleet: Fleet
  readonly #site: BackupSite
  readonly #plan: EnsemblePlan
  readonly #random: Prng
  readonly #settings: BackupSettings
  readonly #inspector: BackupInspector
  readonly #troubles: BackupTroubles
  readonly #processByMachine = new Map<Machine, BackupProcess>()
  #manifestAtUs = 0
  #calm: { readonly sinceMs: number; manifestCount: number } | undefined
  #hasCaughtUp = false

  constructor(runner: Runner, fleet: Fleet, site: BackupSite, plan: EnsemblePlan) {
    const { world } = runner
    const { store, ensembleByChain } = site
    const random = world.random.fork('backups')
    this.endsAfterFaults = plan.isDestroyedEarly
    this.#runner = runner
    this.#fleet = fleet
    this.#site = site
    this.#plan = plan
    this.#random = random
    // A member that has died during a backup leaves an image open on other servers, which blocks the next one until its lease ends.
    this.boundMs = catchUpMsMax + (this.#isPartitioned ? imageLeaseMs : 0)
    const intervalMs = random.pick(intervalsMs)
    this.#settings = { directory: store.directory, intervalMs, retainCount: random.between(1, 3) }
    this.#inspector = new BackupInspector({ world, store, ensembleByChain })
    const hosts = fleet.machines.map(({ host }) => host)
    const requestBackup = (): void => this.#requestBackup()
    this.#troubles = new BackupTroubles({
      world,
      store,
      hosts,
      isPartitioned: this.#isPartitioned,
      trueOffsetMs: plan.offsetMs,
      requestBackup,
    })
    this.clients = this.#createWriters()
    this.#prepare()
  }

  faultsBegin(): void {
    if (this.#plan.hasFaults) this.#troubles.start()
    this.#inspectSoon()
  }

  faultsEnded(): void {
    this.#troubles.stop()
    const sinceMs = this.#startMs + this.#runner.scheduler.nowUs / usPerMs
    this.#calm = { sinceMs, manifestCount: 0 }
  }

  unmetTarget(): string | undefined {
    return this.#hasCaughtUp ? undefined : 'the archive of the backups has not caught up'
  }

  /** The ensemble is lost, and the operator restores it. */
  async finish(): Promise<void> {
    const { store } = this.#site
    store.listener = undefined
    for (const machine of this.#fleet.machines) machine.switchOff(true)
    if (!store.isBucket) store.losePower()
    for (let count = 0; count < finalTrialCount; count++)
      this.restoration = (await this.#inspector.restoreAny()) ?? this.restoration
  }

  manifestWritten(backup: StoredBackup): void {
    const { scheduler } = this.#runner
    const { store, ensembleByChain } = this.#site
    const { history: chain } = backup.manifest
    const { number } = this.#plan
    if (!ensembleByChain.has(chain) && [...ensembleByChain.values()].includes(number))
      this.#runner.world.reported('BACKUPS further histories')
    ensembleByChain.set(chain, number)
    const calm = this.#calm
    const offersTime = backup.manifest.fromMs <= backup.manifest.untilMs
    const isGood = offersTime && !store.damagedPaths.has(backup.path)
    const isAfterPause = scheduler.nowUs - this.#manifestAtUs > longPauseUs
    this.#manifestAtUs = scheduler.nowUs
    if (calm !== undefined && isGood && ++calm.manifestCount >= calmManifestsMin) {
      if (!this.#hasCaughtUp) this.#soon(() => this.#restoreAfterFaults(backup, calm.sinceMs))
    } else if (isAfterPause) this.#soon(() => this.#inspector.restoreLatest(backup))
  }

  manifestRemoved(removal: Parameters<StoreListener['manifestRemoved']>[0]): void {
    this.#runner.world.reported('BACKUPS removals')
    this.#runner.world.observe({ ...removal, retainCount: this.#settings.retainCount })
  }

  powerFailed(): void {
    this.#runner.scheduler.note('store', 'loses power')
    this.#runner.world.reported('BACKUPS power failures of the store')
    this.#soon(() => this.#inspect())
  }

  get #isPartitioned(): boolean {
    return this.#fleet.rootCheckers !== undefined
  }

  get #startMs(): number {
    return epochWallMs + this.#plan.offsetMs
  }

  #prepare(): void {
    const runner = this.#runner
    const { world } = runner
    const { machines, ensemble } = this.#fleet
    const { store, checkers } = this.#site
    const { restoration, offsetMs } = this.#plan
    runner.hasPromises = true
    runner.checkers.add([...checkers, this.#uploadCounter()])
    store.listener = this
    store.hasWrongClock = false
    world.scheduler.note('operator', 'configures backups with %', JSON.stringify(this.#settings))
    const marks = restoration?.marks ?? new Set<string>()
    world.observe({ type: 'ensembleStarted', startMs: this.#startMs, marks })
    if (restoration !== undefined) installRestored(machines, restoration, ensemble?.consensus)
    for (const machine of machines) {
      machine.host.wallOffsetMs = offsetMs
      machine.directory.archivedZxidOf = (group) =>
        this.#processOf(machine)?.schedule.archivedZxidOf(group) ?? 0
      machine.onRecovered = () =>
        machine.host.after(0, 'input', 'starts its backups', () => this.#start(machine))
    }
  }

  #start(machine: Machine): void {
    const { world, network } = this.#runner
    const { store, hasLinks } = this.#site
    const { driver } = machine
    const replica = driver?.serverReplica
    if (driver === undefined || replica === undefined) return
    const askMember = (serverId: number, fields: object, timeoutMs = questionMsMax) => {
      const other = this.#fleet.machines[serverId - 1]!
      const { schedule } = this.#processOf(other) ?? {}
      const question = { from: machine.host, to: other.host, schedule, fields, timeoutMs }
      return process.isRunning ? ask(network, this.#random, question) : new Promise<never>(() => {})
    }
    const own = { world, machine, driver, replica, settings: this.#settings, store, hasLinks }
    const process: BackupProcess = new BackupProcess({
      ...own,
      ask: this.#fleet.ensemble && askMember,
    })
    this.#processByMachine.set(machine, process)
    this.#runner.spawn(process.schedule.start())
  }

  #processOf(machine: Machine): BackupProcess | undefined {
    const process = this.#processByMachine.get(machine)
    return process?.isRunning === true ? process : undefined
  }

  #requestBackup(): void {
    const machine = this.#random.pick(this.#fleet.machines)
    const schedule = this.#processOf(machine)?.schedule
    // The server logs a failure.
    const request = (): void => void schedule?.takeNow().catch(() => {})
    machine.host.after(0, 'input', 'is asked for a backup', request)
  }

  #createWriters(): readonly SimulatedClient[] {
    const { world, network, scheduler } = this.#runner
    const isPartitioned = this.#isPartitioned
    const areas = isPartitioned ? [...lastingUnits, '/shared'] : ['']
    const workload = new Marks(world.random.fork('marks'), this.#plan.number, areas)
    const pace = { depthMax: 1, burstChance: 0.3, thinkMostMs: isPartitioned ? 80 : 200 }
    const settings = {
      servers: this.#fleet.clientHosts,
      sessionTimeoutMs: 2_000,
      acceptsReadOnly: false,
      ...pace,
    }
    return ['marker1', 'marker2'].map((name) => {
      const host = new Host(name, scheduler)
      network.addHost(host)
      return new SimulatedClient(host, { world, network, settings, workload })
    })
  }

  /** Shows in the summary that runs reach this situation. */
  #uploadCounter(): Checker {
    const observe = (): undefined => {
      if (this.#fleet.machines.some((it) => this.#processOf(it)?.directory.isUploading))
        this.#runner.world.reported('BACKUPS terms that end during an upload')
    }
    return { name: 'uploads', reads: ['termEnded'], observe }
  }

  #inspectSoon(): void {
    const inspect = (): void => {
      if (this.#hasCaughtUp || this.#site.store.listener !== this) return
      this.#runner.spawn(this.#inspect())
      this.#inspectSoon()
    }
    this.#runner.scheduler.after(
      this.#random.below(inspectionPauseUsMax),
      'operator',
      'inspects the backups',
      inspect,
    )
  }

  async #inspect(): Promise<void> {
    for (const machine of this.#fleet.machines) {
      const status = this.#processOf(machine)?.schedule.status
      if (status !== undefined) this.#inspector.readStatus(machine.host.name, status)
    }
    await this.#inspector.restoreAny()
  }

  async #restoreAfterFaults(backup: StoredBackup, calmSinceMs: number): Promise<void> {
    const restoration = await this.#inspector.restoreLatest(backup, calmSinceMs)
    this.#hasCaughtUp ||= restoration !== undefined
    this.restoration ??= restoration
  }

  /** The store's listener runs in the middle of a call, before the change is durable. */
  #soon(work: () => Promise<unknown>): void {
    this.#runner.scheduler.after(0, 'operator', 'tries a restore', () => this.#runner.spawn(work()))
  }
}
