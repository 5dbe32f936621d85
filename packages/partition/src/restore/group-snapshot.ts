/** Reads the snapshot of one group, which has a control table, stubs and incomplete copies besides the nodes that the group serves. */
import { type BackupSource, readBackup } from '@quorate/log/backup/read-backup'
import { type Acl, aclList, openAcl } from '@quorate/protocol/client/acl'
import { statPersistedLength } from '@quorate/protocol/client/stat'
import { readLong } from '@quorate/protocol/jute/bytes'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import { readSessionId } from '@quorate/protocol/txn/zxid'
import { SnapshotCheck } from '@quorate/tree/snapshot/snapshot-check'
import type { TreeLoader } from '@quorate/tree/snapshot/snapshot-image'
import type { Tree } from '@quorate/tree/tree'
import type { LogPoint } from '../backup/cut-record.ts'

const controlPath = '/zookeeper/partitions'
const openAclId = -1
/** The offset of ephemeralOwner in a persisted Stat. */
const ownerAt = 44

/** The control table of a snapshot, read without building its tree. */
export class SnapshotControl {
  /** Undefined if the snapshot has no control table. */
  zxidOffset: number | undefined
  readonly valuesByKey: Map<string, unknown> = new Map()

  /** Returns a loader that fills this table, and passes everything else on to `target`. */
  divert(target: TreeLoader): TreeLoader {
    return {
      addSession: (id, timeoutMs) => target.addSession(id, timeoutMs),
      addAcl: (id, acl) => target.addAcl(id, acl),
      addNode: (...node) => {
        const [bytes, pathStart, pathEnd, dataStart, dataEnd, , statAt] = node
        // A node that a client has created has a czxid.
        const path = readLong(bytes, statAt) === 0 ? utf8Decode(bytes, pathStart, pathEnd) : ''
        if (!`${path}/`.startsWith(`${controlPath}/`)) return target.addNode(...node)
        const value: unknown = JSON.parse(utf8Decode(bytes, dataStart, dataEnd))
        if (path === controlPath) this.zxidOffset = Number(value)
        else this.valuesByKey.set(decodeURIComponent(path.slice(controlPath.length + 1)), value)
      },
      finish: (zxid, writtenUntil) => target.finish(zxid, writtenUntil),
    }
  }
}

export interface GroupSnapshot {
  readonly point: LogPoint
  readonly control: SnapshotControl
  readonly newestChangeMs: number
}

/**
 * Imports some units from a data group's snapshot into the merged tree, which has only their top nodes.
 * @param unitOf gives the unit of a path that is to be imported
 * @throws BackupError BACKUP_DAMAGED
 */
export function* importUnits(
  source: BackupSource,
  tree: Tree,
  unitOf: (path: string) => string | undefined,
): Generator<unknown, GroupSnapshot, undefined> {
  const merger = tree.merger()
  const check = new SnapshotCheck(0)
  const aclsById = new Map<number, readonly Acl[]>([[openAclId, openAcl]])
  const page = new JuteWriter(4_096)
  const importer: TreeLoader = {
    addSession() {},
    addAcl: (id, acl) => void aclsById.set(id, acl),
    addNode: (...node) => {
      check.addNode(...node)
      const [bytes, pathStart, pathEnd, dataStart, dataEnd, aclId, statAt] = node
      const unit = unitOf(utf8Decode(bytes, pathStart, pathEnd))
      if (unit === undefined) return
      const acl = aclsById.get(aclId)
      if (acl === undefined) throw new Error(`a node of ${unit} has the unknown ACL ${aclId}`)
      page.clear().writeBoolean(true)
      page.writeSpan(bytes, pathStart, pathEnd)
      if (dataStart < 0) page.writeInt(-1)
      else page.writeSpan(bytes, dataStart, dataEnd)
      aclList.encode(page, acl)
      page.writeBytes(bytes, statAt, statAt + statPersistedLength)
      page.writeBoolean(tree.timeoutMsBySession.has(readSessionId(bytes, statAt + ownerAt)))
      merger.import(unit, page.written())
    },
    finish() {},
  }
  const control = new SnapshotControl()
  const { zxid, newestChangeMs } = yield* readBackup(source, control.divert(importer), check)
  const point = { zxid, zxidOffset: control.zxidOffset ?? 0, digest: check.digest }
  return { point, control, newestChangeMs }
}
