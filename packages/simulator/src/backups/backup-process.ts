/** The production schedule of backups in one process of a simulated server, with the ports that connect it to the simulation. */
import { type BackupEnvironment, sleep } from '@quorate/backup/environment'
import type { BackupMembers } from '@quorate/backup/schedule/backup-peers'
import { BackupSchedule, type ScheduleParts } from '@quorate/backup/schedule/backup-schedule'
import type { SnapshotOutcome } from '@quorate/backup/schedule/backup-source'
import type { BackupSettings } from '@quorate/backup/schedule/backup-status'
import type { Disk } from '@quorate/log/disk/disk'
import { MemoryDisk } from '@quorate/log/disk/memory-disk'
import { rethrow } from '@quorate/log/disk/steps'
import { SnapshotWriter, writeSnapshot } from '@quorate/log/snapshot/snapshot-writer'
import { openConsistentImage } from '@quorate/partition/backup/consistent-cut'
import type { ServerReplica } from '@quorate/replica/composition/server-replica'
import { dataDirectory } from '../disk/simulated-disk.ts'
import { PartitionServer } from '../partitions/servers/partition-server.ts'
import type { Prng } from '../prng.ts'
import { EnsembleServer } from '../server/ensemble-server.ts'
import type { Machine } from '../server/machine.ts'
import type { SimulatedDriver } from '../server/simulated-driver.ts'
import { usPerMs, type World } from '../world.ts'
import type { BackupStore } from './backup-store.ts'
import { SimulatedDirectoryProcess } from './simulated-directory-process.ts'

export interface BackupProcessParts {
  readonly world: World
  readonly machine: Machine
  readonly driver: SimulatedDriver
  readonly replica: ServerReplica
  readonly settings: BackupSettings
  readonly store: BackupStore
  readonly hasLinks: boolean
  /** Undefined on a standalone server. */
  readonly ask: BackupMembers['ask'] | undefined
}

/** A stored tree has no snapshot file, so the server exports one. */
const exportDirectory = '/export'

export class BackupProcess {
  readonly schedule: BackupSchedule
  readonly directory: SimulatedDirectoryProcess
  readonly #parts: BackupProcessParts
  readonly #life: number
  readonly #random: Prng
  readonly #exports = new MemoryDisk()

  constructor(parts: BackupProcessParts) {
    const { world, machine, settings, store, hasLinks } = parts
    const { host } = machine
    const serverId = machine instanceof EnsembleServer && parts.ask ? machine.serverId : 0
    this.#parts = parts
    this.#life = host.life
    this.#random = world.random.fork(`backups of ${host.name} ${host.life}`)
    const random = this.#random
    const environment = this.#createEnvironment()
    const disk = this.#createDisk()
    const own = { world, host, serverId, store, hasLinks, random, environment }
    this.directory = new SimulatedDirectoryProcess({ ...own, serverDisk: disk })
    this.schedule = new BackupSchedule({
      ...this.#serverParts(),
      settings,
      serverId,
      environment,
      dataDir: dataDirectory,
      directory: this.directory,
      memory: { structureBytes: 65_536 },
      snapshots: {
        disk,
        findObstacle: () => Promise.resolve(undefined),
        take: () => this.#takeSnapshot(),
      },
    })
  }

  get isRunning(): boolean {
    return this.#parts.machine.host.life === this.#life
  }

  #serverParts(): Pick<ScheduleParts, 'members' | 'driver' | 'health' | 'log' | 'partitions'> {
    const { world, machine, replica, ask } = this.#parts
    const member = machine instanceof EnsembleServer ? machine : undefined
    const node = machine instanceof PartitionServer ? machine.node : undefined
    const isRunning = (): boolean => this.isRunning
    return {
      members: ask && { ids: () => [...member!.membership!.memberById.keys()], ask },
      driver: { replica, enter: (event) => this.#enter(event) },
      partitions: node && { node, openImage: () => openConsistentImage(node) },
      health: {
        get canBackUp() {
          if (!isRunning() || member?.isDiskless === true || node?.replicaState === 'loading')
            return false
          return (
            replica.isServing &&
            replica.state !== 'read-only' &&
            !replica.inspection.isTreeContradicted
          )
        },
      },
      log: {
        write({ code, message }) {
          machine.host.note('%: %', code, message)
          world.reported(code)
        },
      },
    }
  }

  #enter(event: () => void): void {
    if (this.isRunning) this.#parts.machine.host.gate('input', 'works on its backups', event)
  }

  #createEnvironment(): BackupEnvironment {
    const { host } = this.#parts.machine
    const after: BackupEnvironment['after'] = (delayMs, run) =>
      this.isRunning
        ? host.after(
            delayMs * usPerMs,
            delayMs > 0 ? 'timer' : 'input',
            'continues its backups',
            run,
          )
        : { cancel() {} }
    return {
      get wallMs() {
        return host.wallMs
      },
      get monotonicMs() {
        return host.monotonicMs
      },
      after,
      yieldToInput: () => sleep({ after }, 0),
      randomHex: (byteCount) =>
        Array.from({ length: 2 * byteCount }, () => this.#random.below(16).toString(16)).join(''),
      locationOf: (directory) => Promise.resolve(`${host.name}:${directory}`),
      describeError: (error) => (error instanceof Error ? error.message : String(error)),
    }
  }

  /** A promise of a process that has ended may still run its continuation, which must not reach the disk. */
  #createDisk(): Disk {
    const { machine } = this.#parts
    const disk = (path = ''): Disk => {
      if (!this.isRunning) throw new Error('the process has ended')
      return path.startsWith(`${exportDirectory}/`) ? this.#exports : machine.disk
    }
    return {
      openForRead: (path) => disk(path).openForRead(path),
      openForWrite: (path, options) => disk().openForWrite(path, options),
      list: (directory) => disk().list(directory),
      makeDirectory: (path) => disk().makeDirectory(path),
      rename: (from, to) => disk().rename(from, to),
      remove: (path) => disk().remove(path),
      syncNames: (directory, done) => disk().syncNames(directory, done),
    }
  }

  #takeSnapshot(): Promise<SnapshotOutcome> {
    const { machine, driver, replica } = this.#parts
    const { promise, resolve } = Promise.withResolvers<SnapshotOutcome>()
    const written = (zxid: number | undefined): void => {
      if (zxid === undefined) return resolve({ type: 'unavailable' })
      const { path, error } = driver.lastSnapshot!
      resolve(error ? { type: 'failed', reason: error.message } : { type: 'written', zxid, path })
    }
    const exported: Parameters<ServerReplica['requestImage']>[0] = (image) => {
      if (image === undefined) return resolve({ type: 'unavailable' })
      const writer = new SnapshotWriter(this.#exports, exportDirectory, image)
      machine.storage.store.inspect(() => writeSnapshot(writer, rethrow))
      resolve({ type: 'written', zxid: image.zxid, path: writer.path })
    }
    this.#enter(() =>
      machine.storage.usesStore ? replica.requestImage(exported) : replica.requestSnapshot(written),
    )
    return promise
  }
}
