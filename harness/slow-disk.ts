/** Slows down or stalls the file calls of a server that uses the C library. Needs Linux and a C compiler. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { runChecked } from './run-program.ts'
import { scratchDirectory } from './scratch.ts'

export const fileCallKinds = [
  'open',
  'read',
  'write',
  'sync',
  'close',
  'list',
  'stat',
  'rename',
  'remove',
] as const

/** A delay that can change while the servers run. They map its file into memory. */
export class VariableDelay {
  readonly path: string = join(scratchDirectory('slow-disk'), 'delay')

  constructor() {
    writeFileSync(this.path, Int32Array.of(0))
  }

  set(delayMs: number): void {
    writeFileSync(this.path, Int32Array.of(1_000 * delayMs), { flag: 'r+' })
  }
}

export interface SlowDisk {
  /** Added to each fsync, and to each write that is durable by itself. */
  readonly fsyncMs?: number | VariableDelay
  /** Gives each file a disk of its own with this bandwidth, which its fsyncs wait for. */
  readonly bytesPerSecond?: number
  /**
   * Calls on paths that match the shell pattern `paths` wait while `directory` has a file that is named after their kind, and print
   * `PID stalls in KIND: PATH`. A call on such a path outside Node's thread pool always prints `PID blocks on KIND: PATH`.
   */
  readonly stalls?: { readonly directory: string; readonly paths: string }
}

let library: Promise<string> | undefined

async function compile(): Promise<string> {
  const path = join(scratchDirectory('slow-disk'), 'slow-disk.so')
  await runChecked([
    'cc',
    '-O2',
    '-shared',
    '-fPIC',
    '-o',
    path,
    join(import.meta.dirname, 'slow-disk.c'),
  ])
  return path
}

/** A command to put in front of the server's. */
export async function slowDiskWrapper({
  fsyncMs = 0,
  bytesPerSecond = 0,
  stalls,
}: SlowDisk): Promise<readonly string[]> {
  return [
    'env',
    `LD_PRELOAD=${await (library ??= compile())}`,
    typeof fsyncMs === 'number'
      ? `DISK_FSYNC_US=${Math.round(1_000 * fsyncMs)}`
      : `DISK_FSYNC_FILE=${fsyncMs.path}`,
    `DISK_BYTES_PER_SECOND=${bytesPerSecond}`,
    ...(stalls
      ? [`DISK_STALL_DIRECTORY=${stalls.directory}`, `DISK_STALLED_PATHS=${stalls.paths}`]
      : []),
  ]
}
