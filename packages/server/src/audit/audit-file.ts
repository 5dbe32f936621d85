/**
 * The file of the audit log. Writes are synchronous, so an entry has reached the operating system before its client gets a reply.
 *
 * While the file cannot be written, entries wait in memory up to a limit. Those beyond it are counted, and the count is reported in
 * the server log and, at the place of the gap, in the file.
 */
import {
  accessSync,
  constants,
  existsSync,
  fstatSync,
  lstatSync,
  openSync,
  renameSync,
  statSync,
  writeSync,
} from 'node:fs'
import { dirname } from 'node:path'
import type { AuditConfig } from '@quorate/config/security/security-config'
import { absolutePath } from '@quorate/config/storage/paths'
import { makeDurableDirectory } from '../disk/durable-directory.ts'
import type { LogSink } from '../logging/server-log.ts'
import { closeDescriptor, withDescriptor } from '../network/descriptor-reserve.ts'
import { dataFileMode } from '../disk/file-modes.ts'

const waitingBytesMax = 16 * 1_048_576
/** The entries of one transaction are written in pieces of about this size. */
const batchBytes = 65_536
/** Between retries, and between checks whether another program has rotated the file. */
const checkIntervalMs = 1_000
/** O_NONBLOCK: a pipe without a reader must not hang the server. */
const openFlags = constants.O_WRONLY | constants.O_APPEND | constants.O_CREAT | constants.O_NONBLOCK

export class AuditFile {
  readonly #config: AuditConfig
  readonly #log: LogSink
  readonly #gapEntry: (lostCount: number) => string
  readonly #timer: NodeJS.Timeout
  #descriptor: number
  /** −Infinity for a device, a pipe or a symbolic link such as /dev/stderr, which are never rotated. */
  #sizeBytes = 0
  #waiting: Buffer[] = []
  #waitingBytes = 0
  #lostCount = 0
  #isFailing = false
  #isRotationFailing = false
  #isClosed = false

  /** @throws Error if the file cannot be opened */
  constructor(config: AuditConfig, log: LogSink, gapEntry: (lostCount: number) => string) {
    this.#config = { ...config, file: absolutePath(config.file) }
    this.#log = log
    this.#gapEntry = gapEntry
    try {
      makeDurableDirectory(dirname(this.#config.file))
      this.#descriptor = this.#open()
    } catch (cause) {
      throw unusable(config.file, cause)
    }
    this.#timer = setInterval(() => this.check(), checkIntervalMs).unref()
  }

  /** Queues one line for {@link flush}. */
  add(entry: string): void {
    if (this.#waitingBytes >= batchBytes) this.flush()
    if (this.#lostCount === 0 && this.#waitingBytes < waitingBytesMax) this.#queue(entry)
    else if (this.#lostCount++ === 0)
      this.#reportLoss('Its buffer is full, so new entries are counted and discarded')
  }

  /** Writes the queued lines. After a failed write, it does nothing until {@link check} has retried successfully. */
  flush(): void {
    if (!this.#isFailing) this.#write()
  }

  /** Follows a rotation by another program, and retries what has failed. Runs every second. */
  check(): void {
    this.#rotate(() => {
      const named = statSync(this.#config.file, { throwIfNoEntry: false })
      const open = fstatSync(this.#descriptor)
      if (named?.ino !== open.ino || named.dev !== open.dev) this.#reopen()
      else if (this.#sizeBytes >= 0) this.#sizeBytes = open.size
      if (this.#isFull) this.#shiftFiles()
      this.#isRotationFailing = false
    })
    this.#write()
  }

  close(): void {
    clearInterval(this.#timer)
    this.check()
    const count = this.#lostCount + this.#waiting.length
    if (count > 0) this.#reportLoss(`The server is stopping, and ${count} entries are lost`)
    this.#isClosed = true
    closeDescriptor(this.#descriptor)
  }

  get #isFull(): boolean {
    const { fileBytesMax } = this.#config
    // Do not rotate after a failed write, because the file may end in the middle of an entry.
    return fileBytesMax > 0 && this.#sizeBytes >= fileBytesMax && !this.#isFailing
  }

  #queue(entry: string): void {
    const bytes = Buffer.from(entry)
    this.#waiting.push(bytes)
    this.#waitingBytes += bytes.length
  }

  #write(): void {
    if (this.#isClosed) return
    const { file } = this.#config
    const lostCount = this.#lostCount
    try {
      this.#writeWaiting()
      if (lostCount > 0) {
        this.#lostCount = 0
        this.#queue(this.#gapEntry(lostCount))
        this.#writeWaiting()
      }
    } catch (error) {
      const message = `Cannot write the audit log ${file}: ${(error as Error).message}. Entries are kept in memory, up to 16 MiB.`
      if (!this.#isFailing) this.#log.write({ level: 'error', code: 'AUDIT_WRITE_FAILED', message })
      this.#isFailing = true
      return
    }
    if (this.#isFailing) {
      const message = `The audit log ${file} can be written again. ${lostCount} entries were lost.`
      this.#log.write({ level: 'info', code: 'AUDIT_RESUMED', message, fields: { lostCount } })
      this.#isFailing = false
    }
    if (this.#isFull && !this.#isRotationFailing) this.#rotate(() => this.#shiftFiles())
  }

  #writeWaiting(): void {
    while (this.#waitingBytes > 0) {
      const waiting = this.#waiting
      const bytes = waiting.length === 1 ? waiting[0]! : Buffer.concat(waiting)
      let written = writeSync(this.#descriptor, bytes)
      this.#sizeBytes += written
      this.#waitingBytes -= written
      let count = 0
      while (count < waiting.length && written >= waiting[count]!.length)
        written -= waiting[count++]!.length
      this.#waiting = waiting.slice(count)
      if (written > 0) this.#waiting[0] = this.#waiting[0]!.subarray(written)
    }
  }

  /** If rotation fails, entries continue to go to the open file. */
  #rotate(change: () => void): void {
    try {
      change()
    } catch (error) {
      const message = `Cannot rotate the audit log ${this.#config.file}: ${(error as Error).message}. Entries continue to go to the open file.`
      if (!this.#isRotationFailing)
        this.#log.write({ level: 'warn', code: 'AUDIT_ROTATION_FAILED', message })
      this.#isRotationFailing = true
    }
  }

  /** Renames FILE to FILE.1, FILE.1 to FILE.2, and so on up to the first free number. */
  #shiftFiles(): void {
    const { file, keptFileCount } = this.#config
    let last = 1
    while (last < keptFileCount && existsSync(`${file}.${last}`)) last++
    const discards = existsSync(`${file}.${last}`)
    for (let number = last; number > 1; number--)
      renameSync(`${file}.${number - 1}`, `${file}.${number}`)
    renameSync(file, `${file}.1`)
    this.#reopen()
    const end = discards ? ` The oldest of ${keptFileCount} rotated files was deleted.` : ''
    const message = `Rotated the audit log to ${file}.1.${end}`
    this.#log.write({ level: 'info', code: 'AUDIT_ROTATED', message })
  }

  #reopen(): void {
    const previous = this.#descriptor
    this.#descriptor = this.#open()
    closeDescriptor(previous)
  }

  #open(): number {
    const descriptor = withDescriptor(() => openSync(this.#config.file, openFlags, dataFileMode))
    const stats = lstatSync(this.#config.file, { throwIfNoEntry: false })
    this.#sizeBytes = stats?.isFile() === true ? stats.size : -Infinity
    return descriptor
  }

  #reportLoss(consequence: string): void {
    const message = `The audit log ${this.#config.file} cannot be written. ${consequence}.`
    this.#log.write({ level: 'error', code: 'AUDIT_ENTRIES_LOST', message })
  }
}

/**
 * Checks that the file could be opened, without creating it.
 * @throws Error
 */
export function checkAuditFile({ file }: AuditConfig): void {
  const path = absolutePath(file)
  let existing = path
  while (!existsSync(existing) && dirname(existing) !== existing) existing = dirname(existing)
  try {
    const isDirectory = statSync(existing).isDirectory()
    if (isDirectory === (existing === path))
      throw new Error(`${existing} is ${isDirectory ? '' : 'not '}a directory`)
    accessSync(existing, constants.W_OK)
  } catch (cause) {
    throw unusable(file, cause)
  }
}

function unusable(file: string, cause: unknown): Error {
  return new Error(
    `Cannot open the audit log ${file}: ${(cause as Error).message}. Check its permissions and quorate.audit.file.`,
    { cause },
  )
}
