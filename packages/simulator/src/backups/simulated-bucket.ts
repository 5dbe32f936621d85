/** The bucket of the backups, as one process sees it after the retries of its S3 client. */
import {
  type BucketEntry,
  collect,
  type ObjectStore,
  type UploadOptions,
} from '@quorate/backup/directory/object-store'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import type { Prng } from '../prng.ts'
import { usPerMs, type World } from '../world.ts'
import type { BackupStore } from './backup-store.ts'

export interface BucketParts {
  readonly world: World
  readonly store: BackupStore
  readonly random: Prng
  /** Resolves when a request has reached the store, and never if the process has ended. */
  readonly travel: (what: string, url: string) => Promise<void>
}

/** A request that has timed out can take effect this much later. */
const lateUsMax = 1_500 * usPerMs

export class SimulatedBucket implements ObjectStore {
  readonly #parts: BucketParts

  constructor(parts: BucketParts) {
    this.#parts = parts
  }

  async *list(
    url: string,
    { isRecursive }: { readonly isRecursive?: boolean } = {},
  ): AsyncGenerator<BucketEntry> {
    const { disk } = this.#parts.store
    await this.#request('lists', url)
    const below = disk.pathsBelow(url).map((path) => path.slice(url.length + 1))
    const names = isRecursive ? below : below.map((name) => name.replace(/\/.*/, '/'))
    // No run lasts long enough for a folder to count as abandoned.
    for (const name of [...new Set(names)].toSorted())
      yield { name, bytes: 0, modifiedAtMs: Infinity }
  }

  async size(url: string): Promise<number | undefined> {
    await this.#request('looks for', url)
    return this.#contents(url)?.length
  }

  async read(url: string): Promise<Uint8Array> {
    await this.#request('gets', url)
    const bytes = this.#contents(url)
    if (bytes !== undefined) return bytes
    throw Object.assign(new Error(`there is no object ${url}`), { code: 'NoSuchKey', status: 404 })
  }

  put(url: string, body: Uint8Array | string): Promise<void> {
    const bytes = typeof body === 'string' ? utf8Encode(body) : body
    return this.#change('puts', url, () => this.#parts.store.disk.install(url, bytes))
  }

  async putIfAbsent(url: string, body: Uint8Array): Promise<void> {
    await this.#change('adds', url, () => {
      if (this.#contents(url) === undefined) this.#parts.store.disk.install(url, body)
    })
    if (this.#contents(url)?.join() !== body.join()) throw new Error(`${url} exists`)
  }

  async upload(
    url: string,
    source: Parameters<ObjectStore['upload']>[1],
    { started }: UploadOptions = {},
  ): Promise<void> {
    const chunks = await collect(copiesOf(source))
    await started?.('upload')
    await this.putIfAbsent(url, Uint8Array.from(chunks.flatMap((chunk) => [...chunk])))
  }

  abort(url: string): Promise<void> {
    return this.#request('aborts the upload of', url)
  }

  async delete(urls: readonly string[]): Promise<void> {
    const remove = (url: string): Promise<void> =>
      this.#change('deletes', url, () => this.#parts.store.disk.removeAll(url))
    for (const result of await Promise.allSettled(urls.map(remove)))
      if (result.status === 'rejected') throw result.reason
  }

  #contents(url: string): Uint8Array | undefined {
    const { disk } = this.#parts.store
    return disk.has(url) ? disk.contents(url) : undefined
  }

  async #request(what: string, url: string): Promise<void> {
    const { world, store, random, travel } = this.#parts
    await travel(what, url)
    if (!random.chance(store.conditions.refuseChance)) return
    world.reported('BACKUPS refused requests')
    throw Object.assign(new Error('the store refuses the request'), { status: 503 })
  }

  async #change(what: string, url: string, change: () => void): Promise<void> {
    const { world, store, random } = this.#parts
    await this.#request(what, url)
    const apply = (writer: object): void => {
      change()
      store.changed(url, writer)
    }
    if (!random.chance(store.conditions.lostReplyChance)) return apply(this)
    world.reported('BACKUPS lost replies')
    if (random.chance(0.5)) apply(this)
    else
      world.scheduler.after(
        random.below(lateUsMax),
        'store',
        'belatedly % %',
        () => apply({}),
        what,
        url,
      )
    throw new Error('the store did not reply')
  }
}

async function* copiesOf(source: Parameters<ObjectStore['upload']>[1]): AsyncGenerator<Uint8Array> {
  for await (const chunk of source) yield chunk.slice()
}
