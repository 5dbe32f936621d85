/**
 * Finds the latest users and grants: in the data that a restore replaces, or in the part of its source that it leaves out. No tree is
 * built. Damaged files are skipped, because they are a common reason to restore.
 */
import { basename, dirname, resolve } from 'node:path'
import {
  listLogs,
  listSnapshots,
  type SnapshotFile,
  versionDirectory,
} from '@quorate/log/disk/data-directories'
import { loadAtOnce } from '@quorate/log/recovery/sliced-load'
import { findBackups, chainPattern, type StoredBackup } from '@quorate/log/backup/stored-backups'
import { OpCode } from '@quorate/protocol/client/op-code'
import { decode } from '@quorate/protocol/jute/codec'
import { txn, type TxnBody } from '@quorate/protocol/txn/txn-records'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { ifReadable } from '@quorate/protocol/platform/if-readable'
import { accessPath } from '@quorate/replica/access/access-rules'
import { accessPolicyOf } from '@quorate/replica/access/stored-access'
import type { Directories } from '@quorate/server/storage/log-marker'
import type { LatestAccess } from '@quorate/server/features/backup/restored-access'
import { backupPorts, readSnapshotOrCheckpoint } from '../files/checkpoint-source.ts'
import { dataDirectoryOf } from '../files/data-directory.ts'
import { toolDisk } from '../files/tool-disk.ts'
import { logAfter } from '../history/log-file.ts'
import { MembershipTrace } from '../history/membership-trace.ts'
import { CodedError } from '../reporting.ts'
import type { LocalSource } from './local-source.ts'
import type { RestoreRequest } from './restoration.ts'

/** The newest scheduled backup, if the restore may leave out a part of it. A failed download is only a warning, like damage. */
export async function newestBackup(
  { backup, fetch, warn }: LocalSource,
  { toZxid, toTimeMs }: RestoreRequest,
): Promise<StoredBackup | undefined> {
  // The folder or snapshot of one scheduled backup has the later ones beside it.
  const chain = [resolve(backup, '..'), resolve(backup, '../..')].find((it) =>
    chainPattern.test(basename(it)),
  )
  if ((chain ?? toZxid ?? toTimeMs) === undefined) return undefined
  try {
    if (chain !== undefined) await fetch(chain, 'manifests')
    const [newest] = (
      ifReadable(() => findBackups(toolDisk, chain ?? resolve(backup)).backups) ?? []
    ).toSorted((a, b) => b.manifest.ends[0]! - a.manifest.ends[0]!)
    if (newest) for (const part of ['snapshot', 'logs'] as const) await fetch(newest.path, part)
    return newest
  } catch (error) {
    if (!(error instanceof CodedError)) throw error
    warn(`The users and grants are not compared with those of the newest backup. ${error.message}`)
    return undefined
  }
}

/** Undefined if none of the files has readable rules. */
export function latestAccess(
  replaced: readonly Directories[],
  { backup, logs, toZxid, toTimeMs }: RestoreRequest,
  newest: StoredBackup | undefined,
): LatestAccess | undefined {
  const traces = replaced.map(traceOfServer)
  const stopsEarly = (toZxid ?? toTimeMs) !== undefined
  if (newest !== undefined) {
    const { path, manifest } = newest
    traces.push(new AccessTrace(path).load(path).replay(versionDirectory(path), manifest.starts[0]))
  } else {
    // A snapshot in a data directory has the later ones and their logs beside it.
    const folder = dirname(resolve(backup))
    const isInDataDir = basename(folder) === 'version-2'
    const dataDir = isInDataDir ? dirname(folder) : backup
    if (isInDataDir || stopsEarly)
      ifReadable(() => traces.push(traceOfServer(directoriesAt(dataDir))))
  }
  for (const path of stopsEarly ? logs : [])
    traces.push(new AccessTrace(path).replay(versionDirectory(path)).replay(path))
  for (const { value, valueZxid, place } of traces.toSorted((a, b) => b.valueZxid - a.valueZxid)) {
    // The node is deleted only to get rid of unusable rules, which a restore replaces.
    if (value === null) return undefined
    const { policy, error } = accessPolicyOf(value ?? null, valueZxid)
    if (value !== undefined && error === undefined)
      return { rules: policy.rules, origin: place, zxid: valueZxid }
  }
  return undefined
}

/** The directory may not record where its logs are. */
function directoriesAt(dataDir: string): Directories {
  return ifReadable(() => dataDirectoryOf(dataDir, 'read')) ?? { dataDir, dataLogDir: dataDir }
}

function traceOfServer({ dataDir, dataLogDir }: Directories): AccessTrace {
  return new AccessTrace(dataDir)
    .load(versionDirectory(dataDir))
    .replay(versionDirectory(dataLogDir))
}

class AccessTrace extends MembershipTrace {
  readonly place: string
  /** Undefined if the node has not been seen, and null if it has been deleted. */
  value: Uint8Array | null | undefined
  /** When the node had this value. A later change may be in a part of the chain that is lost. */
  valueZxid: Zxid = 0
  /** How far the chain has been read. */
  zxid: Zxid = 0

  constructor(place: string) {
    super()
    this.place = place
  }

  /** Reads the newest intact snapshot. */
  load(directory: string): this {
    const read = (snapshot: SnapshotFile): unknown =>
      ifReadable(() =>
        loadAtOnce(readSnapshotOrCheckpoint({ ...backupPorts, snapshot, loader: this })),
      )
    this.zxid = ifReadable(() => listSnapshots(toolDisk, directory))?.find(read)?.zxid ?? 0
    this.valueZxid = this.zxid
    return this
  }

  /** After damage or a gap, it continues with the next file. */
  replay(directory: string, after: Zxid = this.zxid): this {
    this.zxid = after
    ifReadable(() => this.#replayAfter(directory, after))
    for (const { zxid } of ifReadable(() => listLogs(toolDisk, directory)) ?? [])
      if (zxid > this.zxid) ifReadable(() => this.#replayAfter(directory, zxid - 1))
    return this
  }

  protected override addSystemNode(name: string, text: string): void {
    if (`/zookeeper/${name}` === accessPath) this.value = Buffer.from(text)
  }

  #replayAfter(directory: string, after: Zxid): void {
    for (const { zxid, bytes } of logAfter(toolDisk, directory, after)) {
      if (Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).includes(accessPath))
        this.#apply(decode(txn, new Uint8Array(bytes)).body, zxid)
      this.zxid = zxid
    }
  }

  /** The admin server never writes the rules in a multi. */
  #apply(body: TxnBody, zxid: Zxid): void {
    if (!('path' in body) || body.path !== accessPath) return
    if (!('data' in body) && body.type !== OpCode.delete) return
    this.value = 'data' in body ? body.data : null
    this.valueZxid = zxid
  }
}
