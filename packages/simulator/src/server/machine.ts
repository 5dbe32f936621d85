/**
 * A server machine: a disk, a process, and a supervisor that restarts the process. Subclasses decide whether the process is a standalone
 * server or a member of an ensemble.
 */
import { SimulatedDirectory } from '../directory/simulated-directory.ts'
import { codeOf, SimulatedDisk } from '../disk/simulated-disk.ts'
import type { FaultKind } from '../faults/fault-counts.ts'
import { Host } from '../host.ts'
import type { Network } from '../network/network.ts'
import type { Prng } from '../prng.ts'
import { MachineStorage } from '../store/machine-storage.ts'
import { InjectedReadError } from '../store/simulated-store.ts'
import { usPerMs, type World } from '../world.ts'
import type { SimulatedDriver } from './simulated-driver.ts'

const downUsualMsMax = 600
const longDownChance = 0.2
const longDownMsMax = 2_500
/** Very long outages let the other servers take snapshots meanwhile, and then send their logs to the returning server. */
const veryLongDownChance = 0.05
const veryLongDownMsMax = 5_000

export type Phase = 'down' | 'recovering' | 'serving'

export interface MachineParts {
  readonly world: World
  readonly network: Network
  /** The machine whose process this one is a thread of. They share the host and the disk's faults, but not its contents. */
  readonly parent?: Machine
}

export abstract class Machine {
  readonly host: Host
  readonly disk: SimulatedDisk
  readonly storage: MachineStorage
  readonly directory: SimulatedDirectory
  /** Whether the faults have ended. */
  isCalm = false
  /** The driver of the latest process. */
  driver: SimulatedDriver | undefined
  onRecovered: (() => void) | undefined
  /** Whether the process is being restarted because of a full disk. */
  #isFull = false
  protected readonly world: World
  protected readonly network: Network
  protected readonly random: Prng
  protected phase: Phase = 'down'
  #crashInRecoveryAfter = 0
  #crashInSnapshotAfter = 0
  #isOff = false

  constructor(name: string, parts: MachineParts) {
    this.world = parts.world
    this.network = parts.network
    this.random = parts.world.random.fork(`server ${name}`)
    this.host = parts.parent?.host ?? new Host(name, parts.world.scheduler)
    this.disk = new SimulatedDisk(this.host, parts.world, parts.parent?.disk.conditions)
    this.storage = new MachineStorage(parts.world, this.host, this.disk)
    const { world, host, disk, storage } = this
    this.directory = new SimulatedDirectory({ world, host, disk, storage }, parts.parent?.directory)
    if (parts.parent !== undefined) {
      disk.shareVolumeOf(parts.parent.disk)
      return
    }
    this.network.addHost(this.host)
    if ((parts.world.storage ?? 'memory') !== 'memory')
      this.host.onUncaught = (error) => this.#uncaught(error)
  }

  get isDown(): boolean {
    return this.phase === 'down'
  }

  /** Whether it has recovered, and not ended since. */
  get isServing(): boolean {
    return this.phase === 'serving'
  }

  /** Whether the supervisor leaves it down. */
  get isOff(): boolean {
    return this.#isOff
  }

  /** Ends the process until {@link switchOn}. */
  switchOff(losesPower: boolean): void {
    this.#isOff = true
    this.end(losesPower)
  }

  switchOn(): void {
    this.#isOff = false
    this.start()
  }

  /** Starts the process: it recovers, and then calls {@link recovered}. */
  protected abstract boot(): void

  /** Schedules a power failure at the `count`-th disk operation of the next recovery, if it has that many. */
  crashInRecoveryAfter(count: number): void {
    this.#crashInRecoveryAfter = count
  }

  /** Schedules a power failure at the `count`-th disk operation of the next snapshot. */
  crashInSnapshotAfter(count: number): void {
    this.#crashInSnapshotAfter = count
  }

  /** Schedules a power failure at the `count`-th disk operation from now, then calls `crashed`. */
  crashAtOperation(count: number, crashed: () => void): void {
    if (!this.isDown) this.arm('process.crash-at-operation', count, () => true, crashed)
  }

  /** A power failure at the `count`-th disk operation during which the store is writing. */
  crashInStoreWriteAfter(count: number): void {
    if (!this.isDown)
      this.arm('process.crash-at-operation', count, () => this.storage.store.isWriting)
  }

  /** Cancels all scheduled crashes. */
  disarm(): void {
    this.#crashInRecoveryAfter = 0
    this.#crashInSnapshotAfter = 0
    for (const kind of ['in-recovery', 'in-snapshot', 'in-sync', 'at-operation'] as const)
      this.disk.interruptNothing(`process.crash-${kind}`)
  }

  start(): void {
    if (this.#isOff || !this.isDown) return
    this.host.powerOn()
    this.phase = 'recovering'
    if (this.#crashInRecoveryAfter > 0)
      this.arm('process.crash-in-recovery', this.#crashInRecoveryAfter, () => true)
    this.#crashInRecoveryAfter = 0
    this.host.execute(() => this.boot())
  }

  /** The process ends at once, and is started again a while later. */
  end(losesPower: boolean, losesDisk = false): void {
    if (this.phase === 'down') return
    this.phase = 'down'
    const wasWriting = this.disk.pendingCount > 0
    this.kill(losesPower)
    this.storage.store.crash()
    this.world.observe({
      type: 'serverEnded',
      server: this.host.name,
      losesPower,
      losesDisk,
      wasWriting,
    })
    this.directory.ended(this.#isFull)
    this.startLater()
  }

  /** Ends the process as the supervisor of a full disk does, which makes room and soon starts it again. */
  endForSpace(): void {
    this.#isFull = true
    this.end(false)
    this.#isFull = false
    this.makeRoom()
  }

  protected makeRoom(): void {
    this.directory.makeRoom()
  }

  snapshotStarted(): void {
    if (this.#crashInSnapshotAfter === 0) return
    this.arm('process.crash-in-snapshot', this.#crashInSnapshotAfter, () => true)
    this.#crashInSnapshotAfter = 0
  }

  snapshotEnded(): void {
    this.disk.interruptNothing('process.crash-in-snapshot')
  }

  /** The process cannot go on. */
  failed(error: Error): void {
    if (this.phase === 'down') return
    // Injected read errors surface in recovery as STORE_UNUSABLE, so report them as EIO. A start after they end must succeed.
    const isUnreadable = codeOf(error) === 'STORE_UNUSABLE' && this.storage.store.hasFailedRead
    const code = isUnreadable ? 'EIO' : codeOf(error)
    this.host.note('fails with %: %', code, error.message)
    this.world.observe({
      type: 'serverFailed',
      server: this.host.name,
      phase: this.phase,
      code,
      message: error.message,
    })
    if (code === 'ENOSPC') this.endForSpace()
    else this.end(false)
  }

  /** Drops the connections, timers and disk operations of the process. */
  protected kill(losesPower: boolean): void {
    this.network.processEnded(this.host, losesPower)
    this.host.endProcess(losesPower)
    if (losesPower) this.disk.losePower()
    else this.disk.endProcess()
  }

  protected recovered(): void {
    this.disk.interruptNothing('process.crash-in-recovery')
    this.phase = 'serving'
    this.onRecovered?.()
  }

  /** Schedules a power failure at the `count`-th disk operation from now for which `counts` is true. */
  protected arm(kind: FaultKind, count: number, counts: () => boolean, ended?: () => void): void {
    this.disk.interruptAfter(kind, { count, counts }, () => {
      this.world.faults.hit(kind)
      this.host.note('loses power: %', kind)
      this.end(true)
      ended?.()
    })
  }

  /** A failed read of the store is thrown through the replica, and ends the process. */
  #uncaught(error: unknown): void {
    if (!isFailedRead(error)) throw error
    this.failed(error)
  }

  /** Schedules a restart. It usually comes soon, but sometimes so late that the server has fallen far behind. */
  protected startLater(): void {
    const { random } = this
    const isLong = random.chance(longDownChance)
    const isVeryLong = random.chance(veryLongDownChance)
    const downLongMsMax = isVeryLong ? veryLongDownMsMax : longDownMsMax
    const downMsMax = (isLong || isVeryLong) && !this.#isFull ? downLongMsMax : downUsualMsMax
    this.world.scheduler.after(
      random.between(20, downMsMax) * usPerMs,
      this.host.name,
      'starts',
      () => this.start(),
    )
  }
}

function isFailedRead(error: unknown): error is Error {
  if (error instanceof InjectedReadError) return true
  return error instanceof Error && isFailedRead(error.cause)
}
