/** The disk for the offline file tools. They serve no clients, so their fsyncs may block. */
import { existsSync, lchownSync, statSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import type { DiskFile, WriteOptions } from '@quorate/log/disk/disk'
import type { LoadProgress } from '@quorate/log/recovery/sliced-load'
import { NodeDisk } from '@quorate/server/disk/node-disk'
import type { Progress } from '../reporting.ts'

/** Set during {@link withDiskProgress}. */
let countBytes: ((count: number) => void) | undefined

export class ToolDisk extends NodeDisk {
  constructor() {
    super({ chooseSyncMode: () => 'blocking' })
  }

  override openForRead(path: string): DiskFile {
    return counting(super.openForRead(path))
  }

  override openForWrite(path: string, options: WriteOptions): DiskFile {
    const isNew = !existsSync(path)
    const file = super.openForWrite(path, options)
    if (isNew) inheritOwner(path)
    return counting(file)
  }

  override makeDirectory(path: string): void {
    if (existsSync(path)) return super.makeDirectory(path)
    this.makeDirectory(dirname(resolve(path)))
    super.makeDirectory(path)
    inheritOwner(path)
  }
}

/** New files are closed to other users, so the server's user could not read what root has written into its directories. */
function inheritOwner(path: string): void {
  if (process.geteuid?.() !== 0) return
  try {
    const { uid, gid } = statSync(dirname(resolve(path)))
    if (uid !== 0) lchownSync(path, uid, gid)
  } catch {
    // The file system has no owners, or maps root to another user.
  }
}

function counting(file: DiskFile): DiskFile {
  return {
    size: () => file.size(),
    read(target, start, end, position) {
      const count = file.read(target, start, end, position)
      countBytes?.(count)
      return count
    },
    write(source, start, end, position, done) {
      countBytes?.(end - start)
      file.write(source, start, end, position, done)
    },
    sync: (done) => file.sync(done),
    truncate: (size) => file.truncate(size),
    close: () => file.close(),
  }
}

export const toolDisk: NodeDisk = new ToolDisk()

/** Shows how much {@link toolDisk} has read and written. The work must print nothing, and may block the event loop. */
export async function withDiskProgress<T>(
  progress: Progress,
  work: () => T | Promise<T>,
): Promise<T> {
  let bytes = 0
  countBytes = (count) => progress.update({ done: (bytes += count), unit: 'bytes' })
  try {
    return await work()
  } finally {
    countBytes = undefined
    progress.end()
  }
}

export function showLoad(progress: Progress, { doneBytes, totalBytes }: LoadProgress): void {
  progress.update({ done: doneBytes, total: totalBytes, unit: 'bytes' })
}
