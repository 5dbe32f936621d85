/** A disk for configuration files that records its contents after each operation. */
import type { Done } from '@quorate/log/disk/disk'
import type { ConfigurationDisk } from '../../src/membership-store/configuration-disk.ts'

export class MemoryConfigurationDisk implements ConfigurationDisk {
  failsWrites = false
  readonly #files: Map<string, string>
  #held: (() => void)[] | undefined
  #moments: MemoryConfigurationDisk[] | undefined

  constructor(files: Readonly<Record<string, string>>) {
    this.#files = new Map(Object.entries(files))
  }

  names(): readonly string[] {
    return [...this.#files.keys()].toSorted()
  }

  text(path: string): string | undefined {
    return this.#files.get(path)
  }

  read(path: string): Uint8Array | undefined {
    const text = this.#files.get(path)
    return text === undefined ? undefined : Buffer.from(text)
  }

  replace(path: string, bytes: Uint8Array, done: Done): void {
    this.#change(() => this.#files.set(path, Buffer.from(bytes).toString()), done)
  }

  remove(path: string, done: Done): void {
    this.#change(() => this.#files.delete(path), done)
  }

  /** Defers all changes that `run` requests until it has returned. */
  slowly(run: () => void): void {
    this.#held = []
    run()
    for (const change of this.#held) change()
    this.#held = undefined
  }

  /** What the disk holds before the change, after each of its steps, and in the end. */
  momentsOf(change: () => void): readonly MemoryConfigurationDisk[] {
    const moments = [this.#copy()]
    this.#moments = moments
    change()
    this.#moments = undefined
    return moments
  }

  #change(apply: () => void, done: Done): void {
    const change = (): void => {
      if (this.failsWrites) return done(new Error('EROFS: read-only file system'))
      apply()
      this.#moments?.push(this.#copy())
      done()
    }
    if (this.#held === undefined) change()
    else this.#held.push(change)
  }

  #copy(): MemoryConfigurationDisk {
    return new MemoryConfigurationDisk(Object.fromEntries(this.#files))
  }
}
