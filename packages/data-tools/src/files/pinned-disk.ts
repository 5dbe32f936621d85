/**
 * A fixed view of the snapshots and logs of a server that may be running. Other files are read as they are.
 *
 * 1. The mark is read before the log is listed, so it never claims more than the view holds.
 * 2. The newest log ends before the write that was in flight. Damage stays visible.
 * 3. Recent files stay open, so a purge cannot take them away.
 */
import { readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { listLogs, listSnapshots } from '@quorate/log/disk/data-directories'
import type { DiskFile } from '@quorate/log/disk/disk'
import { LogFileReader } from '@quorate/log/txn-log/log-file-reader'
import type { LogTail } from '@quorate/log/txn-log/torn-tail'
import { durableMarkName } from '@quorate/log/damage/durable-mark'
import { ifReadable } from '@quorate/protocol/platform/if-readable'
import type { KeyValueView } from '@quorate/tree/stored/ports/key-value-store'
import { openMarkedCheckpoint } from './checkpoint-source.ts'
import { ToolDisk, toolDisk } from './tool-disk.ts'

/** For each folder's logs, and for its snapshots. Older files are opened when they are read. */
const openCountMax = 32

export class PinnedDisk extends ToolDisk {
  /** By the path of its marker. */
  readonly checkpointByPath: Map<string, KeyValueView> = new Map()
  readonly #namesByFolder = new Map<string, readonly string[]>()
  readonly #fileByPath = new Map<string, DiskFile>()
  readonly #tails: LogTail[] = []

  /** Whether a server has added or removed a file, or appended to a log, since they were pinned. */
  get hasChanged(): boolean {
    return (
      [...this.#namesByFolder].some(([it, names]) => toolDisk.list(it).join() !== names.join()) ||
      this.#tails.some(hasGrown)
    )
  }

  /** Pin a replica's folder in dataDir before the one in dataLogDir. An unreadable file is left for its reader to report. */
  pin(folder: string): void {
    ifReadable(() => this.#pinMark(`${folder}/${durableMarkName}`))
    this.#namesByFolder.set(folder, toolDisk.list(folder))
    const snapshots = listSnapshots(this, folder).slice(0, openCountMax)
    const logs = listLogs(this, folder).slice(-openCountMax)
    for (const { path } of [...logs, ...snapshots])
      ifReadable(() => this.#fileByPath.set(path, toolDisk.openForRead(path)))
    for (const marker of snapshots) {
      const view = ifReadable(() => openMarkedCheckpoint(this, marker))
      if (view !== undefined) this.checkpointByPath.set(marker.path, view)
    }
    for (const { path } of logs.slice(-1)) ifReadable(() => this.#pinEnd(path))
  }

  override list(directory: string): readonly string[] {
    return this.#namesByFolder.get(resolve(directory)) ?? super.list(directory)
  }

  override openForRead(path: string): DiskFile {
    const file = this.#fileByPath.get(resolve(path))
    return file === undefined ? super.openForRead(path) : { ...file, close() {} }
  }

  close(): void {
    for (const each of [...this.#fileByPath.values(), ...this.checkpointByPath.values()])
      each.close()
  }

  #pinMark(path: string): void {
    const file = toolDisk.openForRead(path)
    const bytes = readFileSync(path)
    const read: DiskFile['read'] = (target, start, end, at) =>
      bytes.subarray(at, at + end - start).copy(target, start)
    this.#fileByPath.set(path, { ...file, read })
  }

  #pinEnd(path: string): void {
    const file = this.#fileByPath.get(path)!
    const reader = new LogFileReader(this, path)
    while (reader.next());
    const tail = reader.tail!
    if ((tail.kind === 'damaged' || tail.isUnexplained === true) && !hasGrown(tail)) return
    this.#tails.push(tail)
    this.#fileByPath.set(path, { ...file, size: () => tail.offset })
  }
}

/** Whether a running server has completed a record where an earlier read found the end of the file's intact records. */
export function hasGrown({ file, offset }: LogTail): boolean {
  const reader = new LogFileReader(toolDisk, file, { zxid: 0, offset })
  try {
    return reader.next()
  } finally {
    reader.close()
  }
}
