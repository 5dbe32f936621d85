/** A store that is being filled from a snapshot, beside the current one. */
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { StoreBuilder } from '@quorate/tree/stored/build/store-builder'
import type { KeyValueStore, StoreDone } from '@quorate/tree/stored/ports/key-value-store'
import type { Done } from '../../disk/disk.ts'
import type { LoadPacing } from '../sliced-load.ts'
import { delegatingStore, storeFailed, type StoreLocation } from './open-store.ts'

class Builder extends StoreBuilder {
  isFinished = false

  override finish(zxid: Zxid, writtenUntil?: Zxid): void {
    super.finish(zxid, writtenUntil)
    this.isFinished = true
  }
}

export class NewStore {
  readonly store: KeyValueStore
  readonly loader: Builder
  readonly #pacing: LoadPacing
  #loadedBytes = 0
  /** Undefined until the whole snapshot has been read. */
  #completedBytes: number | undefined

  constructor(location: StoreLocation, pacing: LoadPacing) {
    const store = (this.store = location.store.directory.create())
    this.#pacing = pacing
    const paced: KeyValueStore = {
      ...delegatingStore(store),
      write: (batch, options, done) =>
        store.write(batch, options, (error) =>
          error === undefined ? this.#written(batch.bytes, done) : done(error),
        ),
    }
    this.loader = new Builder(paced, location.treeOptions)
  }

  /** Writes what the loader has been given so far. */
  writeSlice(done: Done): void {
    if (this.loader.isFinished) done()
    else this.#drain(done)
  }

  /** Completes the store and makes it durable, after the loader has been finished. This reads every node again, in slices. */
  complete(done: Done): void {
    this.#completedBytes = 0
    this.#drain(done)
  }

  #drain(done: Done): void {
    this.loader.drain((error) => done(error && storeFailed('write', error)))
  }

  #written(bytes: number, done: StoreDone): void {
    const { pauseLoad } = this.#pacing
    if (this.#completedBytes === undefined) this.#loadedBytes += bytes
    if (this.#completedBytes === undefined || pauseLoad === undefined) return done()
    const doneBytes = (this.#completedBytes += bytes)
    const progress = { file: 'the new store', doneBytes, totalBytes: this.#loadedBytes }
    pauseLoad({ progress, resume: () => done(), abandon() {} })
  }
}
