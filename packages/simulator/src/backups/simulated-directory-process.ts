/** The child process in which a server works on its backups. It ends with the server, or when the server closes it. */
import { BackupDirectory } from '@quorate/backup/directory/backup-directory'
import type { BackupMedium } from '@quorate/backup/directory/backup-medium'
import { BucketMedium } from '@quorate/backup/directory/bucket-medium'
import { type DirectoryCalls, DirectoryError } from '@quorate/backup/directory/directory-calls'
import { FileMedium } from '@quorate/backup/directory/file-medium'
import type { BackupEnvironment } from '@quorate/backup/environment'
import type { Disk } from '@quorate/log/disk/disk'
import type { Host } from '../host.ts'
import type { Prng } from '../prng.ts'
import type { World } from '../world.ts'
import type { BackupStore } from './backup-store.ts'
import { SimulatedBucket } from './simulated-bucket.ts'
import { SimulatedFiles } from './simulated-files.ts'

export interface DirectoryProcessParts {
  readonly world: World
  readonly host: Host
  readonly serverId: number
  readonly store: BackupStore
  readonly hasLinks: boolean
  readonly random: Prng
  readonly serverDisk: Disk
  readonly environment: BackupEnvironment
}

export class SimulatedDirectoryProcess implements DirectoryCalls {
  readonly isBucket: boolean
  /** Whether a snapshot is on its way to the store. */
  isUploading = false
  readonly #parts: DirectoryProcessParts
  readonly #life: number
  readonly #rejections = new Set<(error: Error) => void>()
  #child: BackupDirectory | undefined

  constructor(parts: DirectoryProcessParts) {
    this.isBucket = parts.store.isBucket
    this.#parts = parts
    this.#life = parts.host.life
  }

  readonly call: DirectoryCalls['call'] = (name, ...args) => {
    const { host } = this.#parts
    const child = (this.#child ??= this.#start())
    const { promise, resolve, reject } = Promise.withResolvers<never>()
    const reply = (settle: () => void, outcome: string): void => {
      this.#rejections.delete(reject)
      if (name === 'store') this.isUploading = false
      if (host.life === this.#life)
        host.after(0, 'input', 'hears that the backup call % %', settle, name, outcome)
    }
    this.#rejections.add(reject)
    this.isUploading ||= name === 'store'
    const work = async (): Promise<unknown> => await Reflect.apply(child[name], child, args)
    work().then(
      (value) => reply(() => resolve(value as never), 'is done'),
      ({ message }: Error) => reply(() => reject(new DirectoryError(message)), `fails: ${message}`),
    )
    return promise
  }

  close(): void {
    this.#child = undefined
    this.isUploading = false
    for (const reject of this.#rejections) reject(new DirectoryError('the work was cancelled'))
    this.#rejections.clear()
  }

  #start(): BackupDirectory {
    const { world, store, serverId, serverDisk, random, environment } = this.#parts
    const travel = (what: string, path: string): Promise<void> => this.#travel(child, what, path)
    const clock = {
      get wallMs() {
        return environment.wallMs
      },
      yieldToInput: () => travel('continues with', 'its work'),
    }
    const medium = this.isBucket
      ? new BucketMedium(new SimulatedBucket({ world, store, random, travel }), serverDisk)
      : this.#fileMedium(travel, clock)
    const { directory } = store
    const child: BackupDirectory = new BackupDirectory({
      directory,
      serverId,
      medium,
      environment: clock,
    })
    return child
  }

  /** The calls of a file system block, so each one takes effect at one instant, after a delay. */
  #fileMedium(
    travel: (what: string, path: string) => Promise<void>,
    clock: Pick<BackupEnvironment, 'yieldToInput'>,
  ): BackupMedium {
    const { world, store, serverId, serverDisk, hasLinks, random } = this.#parts
    const files = new SimulatedFiles(store, hasLinks)
    const medium = new FileMedium({ serverId, files, serverDisk, clock })
    const delayed = async <T>(what: string, path: string, work: () => T): Promise<Awaited<T>> => {
      await travel(what, path)
      const isRefused = random.chance(store.conditions.refuseChance)
      if (isRefused) world.reported('BACKUPS refused requests')
      files.beginCall(isRefused)
      return await work()
    }
    return {
      list: (folder) => delayed('lists', folder, () => medium.list(folder)),
      backupsIn: (folder) => delayed('reads', folder, () => medium.backupsIn(folder)),
      hasSnapshot: (it) => delayed('looks into', it.path, () => medium.hasSnapshot(it)),
      changedAtMs: (folder) => medium.changedAtMs(folder),
      diskWith: (file) => delayed('reads', file, () => medium.diskWith()),
      create: (folder) => delayed('creates', folder, () => medium.create(folder)),
      copy: (from, to, verify) => delayed('copies', to, () => medium.copy(from, to, verify)),
      add: (file, parts, folder) => delayed('adds', file, () => medium.add(file, parts, folder)),
      writeManifest: (it, text) => delayed('renews', it.path, () => medium.writeManifest(it, text)),
      remove: (folder) => delayed('removes', folder, () => medium.remove(folder)),
    }
  }

  /** A pause of the server does not stop its child. */
  #travel(child: BackupDirectory, what: string, path: string): Promise<void> {
    const { world, host, store, random } = this.#parts
    const { conditions } = store
    let delayUs = random.below(conditions.latencyMostUs)
    if (what === 'adds' && path.includes('/log.') && conditions.stallUs > 0) {
      world.reported('BACKUPS stalls')
      delayUs += conditions.stallUs
      conditions.stallUs = 0
    }
    return new Promise((resolve) => {
      const arrive = (): void => {
        if (host.life === this.#life && this.#child === child) resolve()
      }
      world.scheduler.after(delayUs, `${host.name}/backups`, '% %', arrive, what, path)
    })
  }
}
