/** A tmpfs that a test can fill. Mounting needs root. */
import { execFileSync } from 'node:child_process'
import { rmSync, statfsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { EnsembleMember } from './ensemble-member.ts'

const mebibyte = 1_048_576

export class SmallDisk implements Disposable {
  readonly #filler: string
  readonly #directory: string

  constructor(directory: string, sizeMb: number) {
    execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${sizeMb}m`, 'tmpfs', directory])
    this.#directory = directory
    this.#filler = join(directory, 'filler')
  }

  /** Mounts it on the data directory of a member that has not run yet. */
  static of({ dataDirectory, id }: EnsembleMember, sizeMb: number): SmallDisk {
    const disk = new SmallDisk(dataDirectory, sizeMb)
    writeFileSync(join(dataDirectory, 'myid'), `${id}\n`)
    return disk
  }

  get freeMb(): number {
    const { bavail, bsize } = statfsSync(this.#directory)
    return (bavail * bsize) / mebibyte
  }

  /** @throws Error with the code ENOSPC if there is less space */
  occupy(sizeMb: number): void {
    writeFileSync(this.#filler, new Uint8Array(sizeMb * mebibyte))
  }

  free(): void {
    rmSync(this.#filler)
  }

  /** The server must have stopped. */
  [Symbol.dispose](): void {
    execFileSync('umount', [this.#directory])
  }
}
