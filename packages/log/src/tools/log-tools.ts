/** Manual operations on a log file, for use while the server is stopped. They write a copy and never change the original. */
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { Disk, DiskFile, Done } from '../disk/disk.ts'
import { readFile } from '../disk/read-file.ts'
import { closing, handOver, type Step } from '../disk/steps.ts'
import { LogError } from '../log-error.ts'
import { LogFileReader } from '../txn-log/log-file-reader.ts'
import { findDataEnd } from '../txn-log/torn-tail.ts'

export interface LogCopy {
  /** The copy's path. */
  readonly path: string
  readonly recordCount: number
  /** The last transaction in the copy; −1 when there is none. */
  readonly lastZxid: Zxid
  /** `zxid`: a later transaction follows. `end`: the original ends. `damage`: the next record is incomplete or invalid. */
  readonly endedBy: 'zxid' | 'end' | 'damage'
  /** Why the copy ends where it does. */
  readonly reason: string
  /** The offset in the original at which the copy ends. */
  readonly offset: number
  /** The number of bytes in the original after {@link offset}, excluding trailing zeros. */
  readonly leftOutBytes: number
}

/** The source and the destination. An existing file at `to` is overwritten. */
export interface LogCopyPlan {
  readonly path: string
  readonly to: string
}

export type LogCopyDone = (error: Error | undefined, copy?: LogCopy) => void

const copyBytes = 1_048_576

/** Copies the records before the first damaged one. Everything from there on is left out. */
export function recoverLog(disk: Disk, plan: LogCopyPlan, done: LogCopyDone): void {
  copyPrefix(disk, { ...plan, upTo: Infinity }, done)
}

/** Copies the records up to and including `zxid`. */
export function chopLog(
  disk: Disk,
  chop: LogCopyPlan & { readonly zxid: Zxid },
  done: LogCopyDone,
): void {
  copyPrefix(disk, { path: chop.path, to: chop.to, upTo: chop.zxid }, done)
}

interface PrefixCopy extends LogCopyPlan {
  readonly upTo: Zxid
}

function copyPrefix(disk: Disk, task: PrefixCopy, done: LogCopyDone): void {
  let copy: LogCopy
  const measureAndCopy: Step = (copied) => {
    copy = measurePrefix(disk, task)
    const source = disk.openForRead(task.path)
    const fillTarget: Step = (filled) => {
      const target = disk.openForWrite(task.to, { truncate: true })
      copyBytesTo(source, target, copy.offset, closing(target, filled))
    }
    handOver(fillTarget, closing(source, copied))
  }
  handOver(measureAndCopy, (error) => (error === undefined ? done(undefined, copy) : done(error)))
}

function measurePrefix(disk: Disk, task: PrefixCopy): LogCopy {
  const prefix = findPrefix(disk, task)
  const dataEnd = readFile(disk, task.path, (file) => findDataEnd(file, prefix.offset, file.size()))
  return { ...prefix, leftOutBytes: dataEnd - prefix.offset }
}

/** How far the records may be copied, and why no further. */
function findPrefix(disk: Disk, task: PrefixCopy): Omit<LogCopy, 'leftOutBytes'> {
  const reader = new LogFileReader(disk, task.path)
  let recordCount = 0
  let lastZxid = -1
  const end = (endedBy: LogCopy['endedBy'], offset: number, reason: string) => {
    return { path: task.to, recordCount, lastZxid, endedBy, offset, reason }
  }
  try {
    if (reader.header === undefined) {
      throw new LogError('LOG_BAD_HEADER', 'the file has no intact header', {
        file: task.path,
        offset: 0,
      })
    }
    while (reader.next()) {
      if (reader.zxid > task.upTo) return end('zxid', reader.offset, 'a later zxid follows')
      recordCount++
      lastZxid = reader.zxid
    }
    const { kind, offset, reason } = reader.tail!
    return end(kind === 'clean' || kind === 'padding' ? 'end' : 'damage', offset, reason)
  } catch (error) {
    // A record that is intact but invalid ends the valid part of the log, just like a damaged one.
    if (error instanceof LogError && error.offset !== undefined && reader.header !== undefined) {
      return end('damage', error.offset, error.message)
    }
    throw error
  } finally {
    reader.close()
  }
}

/** Copies the first `length` bytes and fsyncs them. Every failure is passed to `done`. */
function copyBytesTo(source: DiskFile, target: DiskFile, length: number, done: Done): void {
  const buffer = new Uint8Array(Math.min(copyBytes, length))
  let at = 0
  let count = 0
  let isWriting = false
  let isLooping = false
  const copyNext: Step = (written) => {
    count = source.read(buffer, 0, Math.min(buffer.length, length - at), at)
    if (count === 0) target.sync(written)
    else target.write(buffer, 0, count, at, written)
  }
  // Writes that complete synchronously continue the loop instead of recursing, so a large file cannot overflow the stack.
  const proceed = (): void => {
    if (isLooping) return
    isLooping = true
    while (!isWriting) {
      isWriting = true
      handOver(copyNext, (error) => {
        if (error !== undefined || count === 0) return done(error)
        at += count
        isWriting = false
        proceed()
      })
    }
    isLooping = false
  }
  proceed()
}
