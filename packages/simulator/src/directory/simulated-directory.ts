/** Runs the production manager of a replica's files as a real server does, and shows the checkers each removal. */
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { ServerDriver } from '@quorate/replica/composition/server-driver'
import type { ServerReplica } from '@quorate/replica/composition/server-replica'
import { DataDirectory } from '@quorate/replica/directory/data-directory'
import { DirectoryManager, type Measurement } from '@quorate/replica/directory/directory-manager'
import { runTask } from '@quorate/replica/directory/disk-task'
import {
  estimatedLack,
  type Lack,
  makeRoom,
  stoppedDataOf,
} from '@quorate/replica/directory/make-room'
import { SpaceTally } from '@quorate/replica/directory/space-tally'
import { corruptNewestSnapshot, isRepairing } from '../disk/file-damage.ts'
import { codeOf, type SimulatedDisk } from '../disk/simulated-disk.ts'
import type { RoomSought, Survey } from '../history/directory-observation.ts'
import type { Host } from '../host.ts'
import type { Prng } from '../prng.ts'
import { drawRetention, promptPurges } from '../server/server-tuning.ts'
import type { MachineStorage } from '../store/machine-storage.ts'
import type { World } from '../world.ts'
import {
  type FileView,
  resumeBytes,
  type RetentionSettings,
  smallUnitScale,
  undoAgeMsMax,
  only,
  sizeOf,
  unitBytes,
} from './file-view.ts'
import { SimulatedPort } from './simulated-port.ts'

export interface DirectoryParts {
  readonly world: World
  readonly host: Host
  readonly disk: SimulatedDisk
  readonly storage?: MachineStorage
}

/** No simulated tree diverges, and no background check runs, so the first two are only told to the manager. */
export type Trouble = 'dispute' | 'finding' | 'corruption'

/** The pauses between rounds. Some servers take dozens of snapshots per second, and a round for each would slow a run down. */
const pausesMs = { short: 100, afterSnapshot: 500, idle: 2_000 }
const noFacts = {
  recoveredZxid: 0,
  undoZxid: 0,
  isCopying: false,
  isForOtherCopy: false,
  wantedBytes: 0,
  spaceBytes: 0,
}
const unknown = {
  copyBytes: 0,
  isPurgeDue: false,
  isCritical: true,
  lentZxid: Infinity,
  archivedZxid: Infinity,
  journalZxid: undefined,
}

export class SimulatedDirectory {
  retention: RetentionSettings = promptPurges
  trouble: Trouble | undefined
  /** Lets another program take the space at once. */
  onRoomMade: (() => void) | undefined
  /** Lets it change the free space just before a stopped server measures it. The server then tries many times in a row. */
  onRoomSought: (() => void) | undefined
  /** Set on the root group's directory while the server takes backups. */
  archivedZxidOf: ((group: number) => Zxid) | undefined
  /** 0 is the root group, or the only one. */
  group = 0
  port: SimulatedPort
  /** The latest one that has loaded its data from the disk. */
  replica: ServerReplica | undefined
  /** Those of all replicas on the volume. */
  readonly all: SimulatedDirectory[]
  readonly #parts: DirectoryParts
  readonly #random: Prng
  readonly #tally: SpaceTally
  #manager: DirectoryManager | undefined
  #survey!: Survey
  #facts = { ...noFacts }
  /** Infinity during a round. */
  #reviewedAtMs = -Infinity
  #hasSaved = false
  #measuredLogBytes = Infinity
  /** What the manager was told last. */
  #archivedZxid: Zxid = Infinity
  /** Whether the process notices a neighbour soon, or often only when a write fails. */
  #isAlert = true

  constructor(parts: DirectoryParts, root?: SimulatedDirectory) {
    this.#parts = parts
    this.#random = parts.world.random.fork(`directory of ${parts.host.name}`)
    this.#tally = new SpaceTally(root && root.#tally.sums)
    this.all = root?.all ?? []
    this.all.push(this)
    this.port = this.#newPort()
  }

  /** Call this before each start. The operator may change the retention, but does not end a lasting shortage that way. */
  configure(snapCount: number): { checkpointSaved(): void } {
    const { world, disk } = this.#parts
    const isTemporary = this.onRoomSought !== undefined
    if (world.variesServers === true && (disk.freeBytes === Infinity || isTemporary))
      this.retention = drawRetention(this.#random, snapCount, world)
    return { checkpointSaved: () => this.saved() }
  }

  /** @param host that of the replica's thread */
  start(replica: ServerReplica, host: Host): void {
    this.replica = replica
    const port = (this.port = this.#newPort(host))
    const isPartitioned = this.all.length > 1
    const volumes = { logFreeBytes: undefined, isStored: port.isStored, isPartitioned }
    const { isCrowded = false } = this.#parts.world
    const scale = isCrowded ? this.#random.pick([1, smallUnitScale, smallUnitScale]) : 1
    this.#facts = {
      ...noFacts,
      recoveredZxid: replica.lastZxid,
      undoZxid: port.files.findLast(({ kind }) => kind.startsWith('undo'))?.zxid ?? 0,
      wantedBytes: (scale * resumeBytes) / 2,
    }
    const facts = this.#facts
    this.#isAlert = this.#random.chance(isCrowded ? 0.75 : 0.5)
    this.#reviewedAtMs = -Infinity
    const manager = (this.#manager = new DirectoryManager({
      port,
      replica: withDispute(replica, () => this.trouble === 'dispute'),
      tally: this.#tally,
      compressesSnapshots: false,
      historyAgeMsMax: () => undoAgeMsMax,
      hasOpenFinding: () => this.trouble === 'finding',
      archivedZxid: () => (this.#archivedZxid = this.#askArchive()),
      isDiskFull: (error) => codeOf(error) === 'ENOSPC',
      measureVolumes: (done) =>
        done(undefined, {
          ...volumes,
          unitBytes: this.#manager === undefined ? unitBytes : scale * unitBytes,
          freeBytes: this.#parts.disk.freeBytes,
        }),
      measured: (measurement) => this.#measured(measurement),
    }))
    if (replica.changeJournal !== undefined)
      replica.changeJournal.archive = {
        fromMs: 0,
        find: (_top, wanted, done) => done(wanted.map(() => undefined)),
        replacing(committedZxid, done) {
          if (committedZxid !== undefined) return done()
          facts.isCopying = true
          manager.distrusted(() => {
            facts.isCopying = false
            if (!port.isStopped) done()
          })
        },
      }
    this.poll()
  }

  /** A snapshot or a checkpoint has been written. */
  saved(snapshotPath?: string): void {
    if (snapshotPath !== undefined) this.#manager?.snapshotWritten(snapshotPath)
    if (this.trouble === 'corruption' && this.#reviewedAtMs < Infinity && !this.port.isStored)
      corruptNewestSnapshot(this.#parts, this.#random)
    this.#hasSaved = true
    this.poll()
  }

  poll(): void {
    const manager = this.#manager
    const { world, host, disk } = this.#parts
    if (manager === undefined) return
    const usual = this.#hasSaved ? 'afterSnapshot' : 'idle'
    const pauseMs =
      pausesMs[manager.isDue || (this.#isAlert && disk.freeBytes < Infinity) ? 'short' : usual]
    const isPrompt = world.isCrowded === true && manager.isDue
    if (host.monotonicMs < this.#reviewedAtMs + (isPrompt ? 0 : pauseMs)) return
    this.#reviewedAtMs = Infinity
    this.#hasSaved = false
    manager.review(() => {
      this.#reviewedAtMs = host.monotonicMs
      if (!this.port.isStopped) this.onRoomMade?.()
    })
  }

  /** The replica has ended. @param isFull whether a write has failed for lack of space */
  ended(isFull: boolean): void {
    const manager = this.#manager
    this.#manager = undefined
    if (isFull && manager !== undefined) {
      this.#facts.wantedBytes = 0
      const targetBytes = this.#usedBytes - resumeBytes / 2
      manager.stop(() => {})
      this.port.stop()
      if (this.replica!.upkeep!.copyFailure !== undefined) this.#roomSought(targetBytes, true)
    }
    this.#tally.withdraw()
  }

  /** Frees space for all replicas, none of which may be writing. @returns whether they can resume */
  makeRoom(): boolean {
    const copyLackBytes = this.#tally.takeCopyLack()
    if (copyLackBytes > 0) this.#free(estimatedLack(copyLackBytes), { isForOtherCopy: true })
    for (;;) {
      const usedBytes = this.#usedBytes
      this.onRoomSought?.()
      const canResume = this.#makeRoomOnce()
      const isStuck = this.#usedBytes === usedBytes
      if (this.onRoomSought === undefined || this.#random.chance(isStuck ? 0.4 : 0.02))
        return canResume
      // The operator tries other settings.
      if (isStuck) this.retention = drawRetention(this.#random, Infinity, this.#parts.world)
    }
  }

  #makeRoomOnce(): boolean {
    const bytes = resumeBytes - this.#parts.disk.freeBytes
    if (bytes <= 0) return true
    const targetBytes = this.#usedBytes - bytes
    this.#free({ volume: 'data', bytes }, { wantedBytes: resumeBytes })
    this.#roomSought(targetBytes, false)
    this.onRoomMade?.()
    return this.#parts.disk.freeBytes >= resumeBytes
  }

  /** @param purpose tells the checkers why the files are removed */
  #free(lack: Lack, purpose: Partial<typeof noFacts>): void {
    const replicas = this.all.map((each) => {
      const port = (each.port = each.#newPort())
      const doubt = each.trouble === 'dispute' ? 'disputed' : undefined
      const known = each.replica?.damage === undefined ? doubt : 'damaged'
      const data = stoppedDataOf({ config: port.config, disk: each.#parts.disk }, known)
      each.#facts = { ...noFacts, ...purpose }
      port.stop()
      const directory = new DataDirectory(port)
      const carryOut = directory.carryOut.bind(directory)
      directory.carryOut = (removal, isValid) => {
        const first = port.files.find(({ path }) => path === removal.files[0]!.path)!
        if (first.kind === 'snapshot') each.#removing(first, false, true)
        return carryOut(removal, isValid)
      }
      return { directory, data }
    })
    runTask(makeRoom(replicas, [lack]), (error) => {
      if (error !== undefined) throw error
    })
  }

  #askArchive(): Zxid {
    return this.all[0]!.archivedZxidOf?.(this.group) ?? Infinity
  }

  get #usedBytes(): number {
    return this.#parts.disk.usedBytes() + this.#parts.disk.othersBytes
  }

  get #logBytes(): number {
    return sizeOf(only(this.port.files, 'log'))
  }

  get #state(): Omit<RoomSought, 'type' | 'lackBytes' | 'isCopying'> {
    const { files, isStored } = this.port
    const { retention } = this
    const isDisputed = this.trouble === 'dispute'
    return { server: this.#parts.host.name, files, isStored, retention, isDisputed }
  }

  #roomSought(targetBytes: number, isCopying: boolean): void {
    const lackBytes = this.#usedBytes - targetBytes
    this.#parts.world.observe({ type: 'roomSought', ...this.#state, isCopying, lackBytes })
  }

  #newPort(host = this.#parts.host): SimulatedPort {
    const { world, disk } = this.#parts
    const report: ServerDriver['report'] = ({ code, message }) => {
      host.note('%: %', code, message)
      world.reported(code)
    }
    return new SimulatedPort({
      ...this.#parts,
      host,
      report,
      random: this.#random,
      retention: this.retention,
      removing: (file, isMoved) => this.#removing(file, isMoved),
      isJournalOff: this.replica !== undefined && this.replica.changeJournal === undefined,
      measured: (listedBytes) => {
        const { freeBytes, othersBytes } = disk
        const usedBytes = listedBytes + othersBytes
        const hasOpenFinding = this.trouble === 'finding'
        const isPartitioned = this.all.length > 1
        this.#survey = { ...unknown, freeBytes, usedBytes, isPartitioned, hasOpenFinding }
        if (freeBytes < Infinity)
          this.#facts.spaceBytes = Math.max(this.#facts.spaceBytes, freeBytes + usedBytes)
      },
    })
  }

  #measured({ situation, total: { copyBytes, loggedBytes } }: Measurement): void {
    const { isPurgeDue, shortages } = situation
    const isCritical = shortages.some(({ urgency }) => urgency === 'critical')
    const journal = this.replica!.changeJournal
    const lentZxid = journal?.neededLogZxid ?? Infinity
    const journalZxid = journal && (journal.gap === undefined ? journal.begin.zxid : 0)
    const zxids = { lentZxid, journalZxid, archivedZxid: this.#archivedZxid }
    this.#survey = { ...this.#survey, copyBytes, isPurgeDue, isCritical, ...zxids }
    // Any space is a gain for a server that is writing.
    if (loggedBytes > 0) this.#facts.wantedBytes = 0
    this.#measuredLogBytes = this.#logBytes
  }

  #removing(file: FileView, isMoved: boolean, isPlanned = false): void {
    const { world, host, disk } = this.#parts
    const { port, replica } = this
    const { isStopped, verifiedZxid } = port
    // The server may have begun to write while the manager was reading a snapshot back.
    if (!isStopped && this.#logBytes > this.#measuredLogBytes) this.#facts.wantedBytes = 0
    const isLastRound = isStopped && this.#facts.wantedBytes === 0 && !this.#facts.isForOtherCopy
    if (!isPlanned) host.note(isMoved ? 'keeps % for an undo' : 'removes %', file.path)
    world.observe({
      type: 'fileRemoved',
      ...this.#state,
      file,
      isMoved,
      isPlanned,
      verifiedZxid,
      isStopped,
      isDamaged: replica?.damage !== undefined || (isStopped && isRepairing(disk)),
      isChanging: !isStopped && replica!.upkeep!.revision === undefined,
      ...this.#survey,
      ...this.#facts,
      ...(isLastRound && replica!.upkeep!.copyFailure !== undefined && { isCopying: true }),
    })
  }
}

function withDispute(replica: ServerReplica, isDisputed: () => boolean): ServerReplica {
  return new Proxy(replica, {
    get(_, name: keyof ServerReplica) {
      if (name === 'inspection' && isDisputed()) return { disputeState: 'disputed' }
      const member = replica[name]
      return typeof member === 'function' ? member.bind(replica) : member
    },
  })
}
