/**
 * A private, temporary copy of the objects that a command needs, so that one implementation reads both directories and buckets.
 * `s3://BUCKET/KEY` becomes `ROOT/BUCKET/KEY`. A running ensemble may extend and remove backups meanwhile.
 *
 * 1. A manifest is read once, before its logs are listed, so the listing has every log that the manifest claims.
 * 2. Retention removes a manifest first, so a folder is complete if its manifest still exists after the download.
 * 3. A failed download is an error, and never looks like a shorter log or a missing backup.
 * 4. Only names of the backups' layout are copied, so no key leads out of the mirror.
 */
import { randomUUID } from 'node:crypto'
import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, join, resolve } from 'node:path'
import type { BackupPart } from '@quorate/backup/restore/restore-ports'
import { reasonOf } from '@quorate/data-tools/reporting'
import { backupFolderPattern, chainPattern, manifestName } from '@quorate/log/backup/stored-backups'
import { isBucketUrl } from '@quorate/config/storage/bucket-url'
import { Bucket } from '@quorate/server/features/backup/bucket/bucket'
import { BucketError } from '@quorate/server/features/backup/bucket/bucket-error'
import type { Messages } from '../terminal/messages.ts'
import { startProgress } from '../terminal/progress.ts'
import { cleanUpOnSignal, deliverSignals } from '../terminal/signals.ts'
import { atLocation, isObject } from './bucket-location.ts'
import { DataToolError } from './data-tool-error.ts'

const requestsInFlightMax = 16
const filePatterns = {
  logs: /^(?:(?:groups\/\d+\/)?version-2\/\w[\w.-]*|log\.[\da-f]+)$/,
  snapshot: /^snapshot\.[\da-f]+$/,
}

/** Messages and errors name the objects instead of their copies. Local paths pass through, and need no temporary directory. */
export async function withMirror<T>(
  { say, warn }: Messages,
  work: (mirror: BucketMirror, messages: Messages) => Promise<T>,
  parent: string = tmpdir(),
): Promise<T> {
  const mirror = new BucketMirror(parent)
  try {
    return await work(mirror, {
      say: (text) => say(mirror.withUrls(text)),
      warn: (text) => warn(mirror.withUrls(text)),
    })
  } catch (error) {
    if (error instanceof Error) error.message = mirror.withUrls(error.message)
    throw error
  } finally {
    await mirror.remove()
  }
}

export class BucketMirror {
  readonly #bucket = new Bucket()
  readonly #parent: string
  readonly #listed = new Set<string>()
  readonly #copied = new Set<string>()
  #root: string | undefined
  #cleanUp: (() => void) | undefined

  constructor(parent: string) {
    this.#parent = resolve(parent)
  }

  /** Downloads an object, or that part of a folder. @returns the local path @throws DataToolError */
  async open(name: string, part: BackupPart = 'manifests'): Promise<string> {
    if (!isBucketUrl(name)) return name
    const isFile = await isObject(name, this.#bucket)
    return await this.#copying(name, async (url) => {
      const path = join((this.#root ??= this.#create()), url.slice('s3://'.length))
      if (isFile) await this.#download([path])
      else await this.fetch(path, part)
      return path
    })
  }

  /** @throws DataToolError */
  readonly fetch = async (folder: string, part: BackupPart): Promise<void> => {
    if (this.withUrls(folder) === folder) return
    await this.#copying(this.withUrls(folder), async (url) => {
      fs.mkdirSync(folder, { recursive: true })
      if (part !== 'manifests') return await this.#fetchFiles(folder, url, part)
      // A backup that was incomplete when the first pass saw it may have replaced all others before that pass reached them.
      if (!(await this.#fetchManifests(folder))) await this.#fetchManifests(folder)
    })
  }

  /** Whether a file beside a manifest exists, even if it has not been downloaded. */
  has(path: string): boolean {
    return this.#listed.has(path) || fs.existsSync(path)
  }

  withUrls(text: string): string {
    return this.#root === undefined ? text : text.replaceAll(`${this.#root}/`, 's3://')
  }

  async remove(): Promise<void> {
    await deliverSignals()
    this.#cleanUp?.()
  }

  #create(): string {
    // With this name, a later restore removes what a killed one has left in a data directory.
    const root = join(this.#parent, `restore-scratch-${randomUUID()}`)
    this.#cleanUp = cleanUpOnSignal(() => {
      if (fs.existsSync(root)) fs.rmSync(root, { recursive: true })
    })
    fs.mkdirSync(root, { mode: 0o700 })
    return root
  }

  /** @returns whether every backup had a manifest */
  async #fetchManifests(top: string): Promise<boolean> {
    let isComplete = true
    const folders = [top]
    const visit = async (folder: string): Promise<void> => {
      const manifest = join(folder, manifestName)
      if (this.#copied.has(manifest)) return
      for await (const { name } of this.#bucket.list(this.withUrls(folder))) {
        const isLayout = [chainPattern, backupFolderPattern].some((it) =>
          it.test(name.slice(0, -1)),
        )
        if (isLayout && name.endsWith('/')) folders.push(join(folder, name.slice(0, -1)))
        else if (filePatterns.snapshot.test(name)) this.#listed.add(join(folder, name))
        else if (name === manifestName) await this.#copy(manifest).catch(ignoreMissing)
      }
      isComplete &&= this.#copied.has(manifest) || !backupFolderPattern.test(basename(folder))
    }
    while (folders.length > 0) await inParallel(folders.splice(0), visit)
    return isComplete
  }

  async #fetchFiles(folder: string, url: string, part: 'logs' | 'snapshot'): Promise<void> {
    const paths: string[] = []
    for await (const { name } of this.#bucket.list(url, { isRecursive: part === 'logs' }))
      if (filePatterns[part].test(name)) paths.push(join(folder, name))
    await this.#download(paths).catch(ignoreMissing)
    const hadManifest = this.#copied.has(join(folder, manifestName))
    if (
      paths.some((it) => !this.#copied.has(it)) ||
      (hadManifest && (await this.#bucket.size(`${url}/${manifestName}`)) === undefined)
    )
      throw new DataToolError(
        'BUCKET_BACKUP_REMOVED',
        `${url} was removed during its download. Repeat the command. If that happens again, raise quorate.backup.retainCount.`,
      )
  }

  async #download(paths: readonly string[]): Promise<void> {
    const progress = startProgress('Downloading')
    let done = 0
    const count = (bytes: number): void => progress.update({ done: (done += bytes), unit: 'bytes' })
    await inParallel(paths, (path) => this.#copy(path, count)).finally(() => progress.end())
  }

  async #copy(path: string, count?: (bytes: number) => void): Promise<void> {
    if (this.#copied.has(path)) return
    fs.mkdirSync(dirname(path), { recursive: true })
    const file = fs.openSync(path, 'w')
    try {
      for await (const chunk of this.#bucket.get(this.withUrls(path))) {
        fs.writeFileSync(file, chunk)
        count?.(chunk.length)
      }
      this.#copied.add(path)
    } finally {
      fs.closeSync(file)
      if (!this.#copied.has(path)) fs.rmSync(path)
    }
  }

  async #copying<T>(name: string, work: (url: string) => Promise<T>): Promise<T> {
    try {
      return await atLocation(name, work)
    } catch (cause) {
      if (!(cause instanceof Error && 'syscall' in cause)) throw cause
      const message = `Cannot download ${name} into ${this.#parent}: ${reasonOf(cause)}. TMPDIR chooses the temporary directory.`
      throw new DataToolError('OUTPUT_UNWRITABLE', message, cause)
    }
  }
}

function ignoreMissing(error: unknown): void {
  if (!(error instanceof BucketError && error.code === 'NoSuchKey')) throw error
}

/** After a failure, it waits for the requests in flight, which would otherwise write into a removed mirror. */
async function inParallel(
  paths: readonly string[],
  work: (path: string) => Promise<void>,
): Promise<void> {
  const queue = paths.values()
  const errors: unknown[] = []
  const drain = async (): Promise<void> => {
    for (const path of queue)
      if (errors.length === 0) await work(path).catch((error: unknown) => errors.push(error))
  }
  await Promise.all(Array.from({ length: requestsInFlightMax }, drain))
  if (errors.length > 0) throw errors[0]
}
