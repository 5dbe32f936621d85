/** The files of one process, as the production manager reaches them. The store's checkpoints appear as folders that take no space. */
import type { SnapshotFile } from '@quorate/log/disk/data-directories'
import type { Disk, DiskCall, Done, Reply } from '@quorate/log/disk/disk'
import type { Inventory, ListedFile } from '@quorate/log/directory/inventory'
import { callBlocking } from '@quorate/log/disk/background'
import type { ServerDriver } from '@quorate/replica/composition/server-driver'
import type { DirectoryPort } from '@quorate/replica/directory/data-directory'
import { dataDirectory, type SimulatedDisk } from '../disk/simulated-disk.ts'
import type { Host } from '../host.ts'
import type { Prng } from '../prng.ts'
import type { MachineStorage } from '../store/machine-storage.ts'
import { usPerMs } from '../world.ts'
import { type FileView, parsePath, type RetentionSettings } from './file-view.ts'

export interface PortParts extends Pick<ServerDriver, 'report'> {
  readonly host: Host
  readonly disk: SimulatedDisk
  readonly storage?: MachineStorage
  readonly random: Prng
  readonly retention: RetentionSettings
  readonly isJournalOff: boolean
  /** @param listedBytes the size of the files at the inventory, which comes before the reading of the free space */
  measured(listedBytes: number): void
  removing(file: FileView, isMoved: boolean): void
}

const storeFolder = '/data/store/tree.1'

export class SimulatedPort implements DirectoryPort {
  readonly hasOneVolume = true
  readonly disk: Disk
  readonly config: DirectoryPort['config']
  readonly report: DirectoryPort['report']
  verifiedZxid = 0
  readonly #parts: PortParts
  readonly #viewByPath = new Map<string, FileView>()
  /** Completes the call in flight. */
  #pending: (() => void) | undefined
  #isStopped = false

  constructor(parts: PortParts) {
    const { disk } = parts
    this.#parts = parts
    const history = parts.isJournalOff ? { bytesMax: 0 } : undefined
    const places = { dataDir: dataDirectory, dataLogDir: disk.logDirectory }
    this.config = { ...parts.retention, history, ...places }
    this.report = parts.report
    const calls: Partial<Disk> = {
      background: { ...disk.background, call: (call, done) => this.#call(call, done) },
      syncNames: (folder, done) =>
        this.#after(4_000, () => {
          disk.syncNamesNow(folder)
          done()
        }),
    }
    // The manager must make no blocking call.
    this.disk = calls as Disk
  }

  get isStored(): boolean {
    return this.#parts.storage?.isStored === true
  }

  get isStopped(): boolean {
    return this.#isStopped
  }

  get monotonicMs(): number {
    return this.#parts.host.monotonicMs
  }

  get wallMs(): number {
    return this.#parts.host.nowUs / usPerMs
  }

  get files(): FileView[] {
    const checkpoints = this.#checkpointNames.map((name) => `${storeFolder}/${name}`)
    return [...this.#parts.disk.paths, ...checkpoints]
      .map((path) => this.#viewOf(path))
      .toSorted((a, b) => a.zxid - b.zxid)
  }

  /** The process has ended and gets no more events, so calls complete at once from now on. */
  stop(): void {
    this.#isStopped = true
    this.#pending?.()
  }

  measure(files: readonly ListedFile[], done: Reply<Inventory>): void {
    const measured = files.map((file) => {
      const view = this.#viewOf(file.path)
      return Object.assign(file, { bytes: view.bytes(), writtenAtMs: view.seenAtUs / usPerMs })
    })
    const listedBytes = this.#parts.disk.usedBytes()
    this.#after(10_000, () => {
      this.#parts.measured(listedBytes)
      done(undefined, measured)
    })
  }

  verify({ path, zxid }: SnapshotFile, done: Reply<boolean>): void {
    this.verifiedZxid = zxid
    const isIntact = this.#viewOf(path).damage() === undefined
    this.#after(50_000, () => done(undefined, isIntact))
  }

  removeFolder({ path, zxid }: ListedFile, done: Done): void {
    const { store } = this.#parts.storage!
    if (!store.listCheckpoints().includes(zxid)) return done()
    this.#parts.removing(this.#viewOf(path), false)
    store.removeCheckpoint(zxid)
    done()
  }

  /** Only changes take time, which saves most of the events. */
  #call(call: DiskCall, done: Reply<unknown>): void {
    const { disk } = this.#parts
    const [name, path] = call
    if (path === '/data/store') return done(undefined, ['tree.1'])
    if (path === storeFolder) return done(undefined, this.#checkpointNames)
    if (name !== 'remove' && name !== 'rename') return disk.callAtOnce(call, done)
    if (!disk.has(path)) return done()
    const file = this.#viewOf(path)
    this.#parts.removing(file, name === 'rename')
    if (call[0] === 'rename') this.#viewOf(call[2], file.seenAtUs)
    const tracked = disk.track(done)
    this.#after(200, () => callBlocking(disk, call, tracked))
  }

  #after(delayUsMax: number, complete: () => void): void {
    if (this.#isStopped) return complete()
    const { host, random } = this.#parts
    this.#pending = () => {
      this.#pending = undefined
      complete()
    }
    host.after(random.between(20, delayUsMax), 'input', 'its manager proceeds', this.#pending)
  }

  get #checkpointNames(): string[] {
    const zxids = this.#parts.storage?.store.listCheckpoints() ?? []
    return zxids.map((zxid) => `checkpoint.${zxid.toString(16)}`)
  }

  #viewOf(path: string, seenAtUs = this.#parts.host.nowUs): FileView {
    const { disk } = this.#parts
    let view = this.#viewByPath.get(path)
    if (view === undefined) {
      const bytes = () => disk.sizeOf(path)
      const damage = () => disk.damageOf(path)
      this.#viewByPath.set(path, (view = { ...parsePath(path), seenAtUs, bytes, damage }))
    }
    return view
  }
}
