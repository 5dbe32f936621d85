/** Reads a backup into a loader, verifies it, and finds its zxid. */
import { readLong } from '@quorate/protocol/jute/bytes'
import { formatZxid, type Zxid } from '@quorate/protocol/txn/zxid'
import type { DigestHalves, TreeLoader } from '@quorate/tree/snapshot/snapshot-image'
import type { Disk } from '../disk/disk.ts'
import { asError } from '../log-error.ts'
import type { SlicedLoad } from '../recovery/sliced-load.ts'
import type { Decompressor } from '../snapshot/compression.ts'
import { snapshotCopyAt, zxidInName } from '../snapshot/snapshot-copy.ts'
import { readSnapshotInSlices, type SnapshotSections } from '../snapshot/snapshot-reader.ts'
import { BackupError } from './backup-error.ts'

export interface BackupSource {
  readonly disk: Disk
  readonly path: string
  readonly decompressor?: Decompressor | undefined
  /** The zxid at which the snapshot began, used if the file's contents do not establish it. Default: the zxid in the file name. */
  readonly zxid?: Zxid | undefined
  /** Default: `readSnapshotInSlices`. */
  readonly read?: typeof readSnapshotInSlices | undefined
}

export interface BackupSummary {
  readonly path: string
  readonly zxid: Zxid
  /** A fuzzy snapshot may hold partial effects of transactions up to this zxid, so it is consistent only once they are replayed. */
  readonly consistentZxid: Zxid
  /** The latest mtime of any node. */
  readonly newestChangeMs: number
  /** Whether the file has a digest, and its tree matches it. */
  readonly isDigestVerified: boolean
}

/** The offset of mtime in a persisted Stat. */
const mtimeAt = 24

/**
 * @param digested exposes the running digest of the nodes that `target` receives
 * @throws BackupError BACKUP_DAMAGED
 */
export function* readBackup(
  source: BackupSource,
  target: TreeLoader,
  digested: { readonly digest: DigestHalves },
): SlicedLoad<BackupSummary> {
  const { disk, path, read = readSnapshotInSlices } = source
  let newestChangeMs = 0
  const loader: TreeLoader = {
    addSession: (id, timeoutMs) => target.addSession(id, timeoutMs),
    addAcl: (id, acl) => target.addAcl(id, acl),
    addNode: (...node) => {
      newestChangeMs = Math.max(newestChangeMs, readLong(node[0], node[6] + mtimeAt))
      target.addNode(...node)
    },
    // The zxid is known only from the sections at the end of the file.
    finish() {},
  }
  try {
    const sections = yield* read({ ...source, snapshot: snapshotCopyAt(disk, path), loader })
    const { high, low } = digested.digest
    const expected = sections.digest?.halves
    const isDigestVerified = high === expected?.high && low === expected.low
    const zxid = zxidOf(sections, isDigestVerified, source.zxid ?? zxidInName(path))
    target.finish(zxid, sections.digest?.zxid)
    const consistentZxid = sections.digest?.zxid ?? sections.lastZxid ?? zxid
    return { path, zxid, consistentZxid, newestChangeMs, isDigestVerified }
  } catch (cause) {
    throw damagedBackup(path, cause)
  }
}

export function damagedBackup(path: string, cause: unknown): BackupError {
  const problem = asError(cause)
    .message.replace(`${path}: `, '')
    .replace(`${path} `, '')
    .replace(/\.$/, '')
  return new BackupError('BACKUP_DAMAGED', `${path} is not a usable snapshot: ${problem}.`, {
    cause,
  })
}

/**
 * @param zxid the last transaction that has been applied to the backup
 * @throws BackupError BACKUP_INCONSISTENT
 */
export function checkBackupConsistent({ path, consistentZxid }: BackupSummary, zxid: Zxid): void {
  if (zxid >= consistentZxid) return
  throw new BackupError(
    'BACKUP_INCONSISTENT',
    `${path} was written while the tree was changing. It is consistent only with the transaction logs up to zxid 0x${formatZxid(consistentZxid)}.`,
  )
}

function zxidOf(
  { digest, lastZxid }: SnapshotSections,
  isDigestVerified: boolean,
  named: Zxid | undefined,
): Zxid {
  if (digest === undefined) {
    if (named === undefined && lastZxid === undefined)
      throw new Error('it does not contain its zxid. Give it its original name, snapshot.ZXID')
    return Math.min(named ?? Infinity, lastZxid ?? Infinity)
  }
  if (isDigestVerified) return digest.zxid
  if (named !== undefined && named < digest.zxid) return named
  const hint =
    named === undefined
      ? '. If Apache ZooKeeper wrote it under load, restore it under its original name, with the logs'
      : ''
  throw new Error(`its nodes do not match its digest${hint}`)
}
