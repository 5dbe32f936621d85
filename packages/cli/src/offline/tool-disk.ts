/** The disk for the offline file tools. They serve no clients, so their fsyncs may block. */
import { type DiskFile, LogError, type WriteOptions } from '@quorate/log'
import { NodeDisk } from '@quorate/server'
import type { Messages } from '../terminal/messages.ts'
import { type ProgressOptions, startProgress } from '../terminal/progress.ts'
import { isOutputClosed } from '../terminal/text-output.ts'

/** Set during {@link withDiskProgress}. */
let countBytes: ((count: number) => void) | undefined

class ToolDisk extends NodeDisk {
  override openForRead(path: string): DiskFile {
    return counting(super.openForRead(path))
  }

  override openForWrite(path: string, options: WriteOptions): DiskFile {
    return counting(super.openForWrite(path, options))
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

export const toolDisk: NodeDisk = new ToolDisk({ chooseSyncMode: () => 'blocking' })

/** Shows on a terminal how much {@link toolDisk} has read and written. The work must print nothing, and may block the event loop. */
export async function withDiskProgress<T>(
  label: string,
  work: () => T | Promise<T>,
  options?: ProgressOptions,
): Promise<T> {
  const progress = startProgress(label, options)
  let bytes = 0
  countBytes = (count) => progress.update({ done: (bytes += count), unit: 'bytes' })
  try {
    return await work()
  } finally {
    countBytes = undefined
    progress.end()
  }
}

/** An error message that includes the file's path. */
export function problemText(path: string, error: unknown): string {
  const message = error instanceof Error ? error.message : String(error)
  return error instanceof LogError && error.file !== undefined ? message : `${path}: ${message}`
}

/**
 * Runs a command on each file, and reports the problems on standard error.
 * @param inspect returns a description of the file's problem, if any
 * @returns the exit code
 */
export async function inspectFiles(
  files: readonly string[],
  { warn }: Messages,
  inspect: (file: string) => Promise<string | undefined> | string | undefined,
): Promise<number> {
  let exitCode = 0
  for (const file of files) {
    let problem: string | undefined
    try {
      problem = await inspect(file)
    } catch (error) {
      if (isOutputClosed(error)) throw error
      problem = problemText(file, error)
    }
    if (problem === undefined) continue
    exitCode = 1
    warn(problem)
  }
  return exitCode
}
