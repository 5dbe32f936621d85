/**
 * A server's data directory on its own file system. The first choice is ext4 on a loop device, which can be filled and frozen. tmpfs can
 * only be filled, and a plain directory allows neither.
 *
 * `dispose` is synchronous and idempotent, and can be called at any time.
 */
import {
  closeSync,
  existsSync,
  mkdirSync,
  openSync,
  readFileSync,
  rmSync,
  statfsSync,
  truncateSync,
  writeSync,
} from 'node:fs'
import { join } from 'node:path'
import { runChecked, tryCommand } from '../../../harness/run-program.ts'

export type DiskFault = 'full' | 'slow'

export interface DiskKind {
  readonly name: string
  readonly faults: ReadonlySet<DiskFault>
  /** @returns the error message, or undefined on success */
  mount(image: string, directory: string): string | undefined
}

/** Enough for several minutes of logs and snapshots. */
const sizeMb = 160

/** This much is filled by writes, which unlike fallocate can use the last block. */
const writtenMb = 4
/** The sizes of those writes. The last is one block. */
const fillingWrites = [262_144, 4_096]

const loop: DiskKind = {
  name: 'ext4 on a loop device',
  faults: new Set<DiskFault>(['full', 'slow']),
  mount(image, directory) {
    closeSync(openSync(image, 'w'))
    truncateSync(image, sizeMb * 1_048_576)
    return (
      tryCommand(['mkfs.ext4', '-q', '-m', '0', '-F', image]) ??
      tryCommand(['mount', '-o', 'loop', image, directory])
    )
  },
}

const tmpfs: DiskKind = {
  name: 'tmpfs',
  faults: new Set<DiskFault>(['full']),
  mount: (_image, directory) =>
    tryCommand(['mount', '-t', 'tmpfs', '-o', `size=${sizeMb}m`, 'quorate-faults', directory]),
}

const plain: DiskKind = {
  name: 'a plain folder',
  faults: new Set<DiskFault>(),
  mount: () => undefined,
}

/**
 * Tries each kind, and returns the first that works.
 * @param directory a scratch directory for the attempts
 */
export function chooseDiskKind(directory: string): {
  readonly kind: DiskKind
  readonly refused: readonly string[]
} {
  const refused: string[] = []
  for (const kind of [loop, tmpfs]) {
    const disk = new FaultDisk(kind, join(directory, 'probe'))
    const failure = disk.mount() ?? (kind.faults.has('slow') ? disk.probeHold() : undefined)
    disk.dispose()
    if (failure === undefined) return { kind, refused }
    refused.push(`no ${kind.name} (${failure})`)
  }
  return { kind: plain, refused }
}

/** Unmounts and removes the disks that dead runs have left behind. Their servers must have exited. */
export function sweepDisks(): void {
  if (!existsSync('/proc/mounts')) return
  const folders = new Set<string>()
  for (const [, disk, folder, pid] of readFileSync('/proc/mounts', 'utf8').matchAll(leftMount)) {
    if (existsSync(`/proc/${pid}`)) continue
    tryCommand(['fsfreeze', '--unfreeze', disk!])
    tryCommand(['umount', '--lazy', disk!])
    folders.add(folder!)
  }
  for (const folder of folders) rmSync(folder, { recursive: true, force: true })
}

/** Matches the mount points of fault runs in /proc/mounts. */
const leftMount = / ((\/\S*\/quorate-faults-(\d+)-\w+)\/\S+-disk) /g

export class FaultDisk {
  readonly directory: string
  readonly #kind: DiskKind
  readonly #image: string
  #isMounted = false
  #isHeld = false

  /** @param place the path prefix of the image and the mount point */
  constructor(kind: DiskKind, place: string) {
    this.#kind = kind
    this.directory = `${place}-disk`
    this.#image = `${place}.img`
  }

  get faults(): ReadonlySet<DiskFault> {
    return this.#kind.faults
  }

  /** @returns the error message, or undefined on success */
  mount(): string | undefined {
    mkdirSync(this.directory, { recursive: true })
    const failure = this.#kind.mount(this.#image, this.directory)
    this.#isMounted = failure === undefined && this.#kind !== plain
    return failure
  }

  probeHold(): string | undefined {
    return (
      tryCommand(['fsfreeze', '--freeze', this.directory]) ??
      tryCommand(['fsfreeze', '--unfreeze', this.directory])
    )
  }

  /** Uses up all free space. */
  async fill(): Promise<void> {
    const { bavail, bsize } = statfsSync(this.directory)
    // The file system needs some blocks for the file itself, and the server takes more meanwhile.
    const atOnce = bavail * bsize - writtenMb * 1_048_576
    if (atOnce > 0) await runChecked(['fallocate', '--length', String(atOnce), this.#filler])
    const file = openSync(this.#filler, 'a')
    try {
      for (const length of fillingWrites) writeUntilFull(file, length)
    } finally {
      closeSync(file)
    }
  }

  free(): void {
    rmSync(this.#filler, { force: true })
  }

  /** Freezes the file system, which blocks all writers until {@link release}. */
  async hold(): Promise<void> {
    if (this.#isHeld) return
    this.#isHeld = true
    await runChecked(['fsfreeze', '--freeze', this.directory])
  }

  async release(): Promise<void> {
    if (!this.#isHeld) return
    await runChecked(['fsfreeze', '--unfreeze', this.directory])
    this.#isHeld = false
  }

  dispose(): void {
    if (this.#isHeld) tryCommand(['fsfreeze', '--unfreeze', this.directory])
    this.#isHeld = false
    // Lazily: a process that was just killed may still be there.
    if (this.#isMounted) tryCommand(['umount', '--lazy', this.directory])
    this.#isMounted = false
    rmSync(this.#image, { force: true })
  }

  get #filler(): string {
    return join(this.directory, 'filler')
  }
}

function writeUntilFull(file: number, length: number): void {
  const bytes = new Uint8Array(length)
  try {
    for (;;) writeSync(file, bytes)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error
  }
}
