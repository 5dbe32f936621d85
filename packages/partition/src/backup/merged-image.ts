/**
 * The images of a consistent cut, merged into the image of one unpartitioned tree.
 *
 * 1. It has the root group's sessions, and each node from the group that owns it. That leaves out stubs, placeholders, incomplete copies
 *    and the control tables.
 * 2. The root group's nodes come first, so the parent of every unit precedes it.
 * 3. Memory holds the sessions, the ACLs and about one page of nodes.
 */
import type { Appointment } from '@quorate/consensus/engine/peer-link'
import { aclList } from '@quorate/protocol/client/acl'
import { statPersistedLength } from '@quorate/protocol/client/stat'
import type { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { SnapshotCheck } from '@quorate/tree/snapshot/snapshot-check'
import type { DigestHalves, SnapshotImage } from '@quorate/tree/snapshot/snapshot-image'
import { type GroupId, rootGroup } from '../model/records.ts'
import type { UnitPatterns } from '../model/unit-patterns.ts'
import type { BackupParts } from './backup-calls.ts'
import { type CutRecord, encodeCutRecord } from './cut-record.ts'
import { imageLeaseMs } from './image-queries.ts'
import type { ImageReader } from './image-reader.ts'

export interface CutImages {
  /** The root group's comes first. */
  readonly readers: readonly ImageReader[]
  readonly patterns: UnitPatterns
  readonly groupByUnit: ReadonlyMap<string, GroupId>
  /** No Stat has a later zxid. */
  readonly zxid: Zxid
  readonly record: CutRecord
  /** Whether a unit was being copied to another group. A replay then needs that group's log from before the cut. */
  readonly isDuringMove: boolean
}

const controlPrefix = '/zookeeper/partitions/'
/** The open ACL of the system nodes, which no table lists. */
const openAclId = -1

/** Await {@link fill} before each call of {@link writeNext}. The digest is known once that has returned false. */
export class MergedImage implements SnapshotImage {
  readonly zxid: Zxid
  readonly outcomes: undefined = undefined
  /** The content of the snapshot's cut section. */
  readonly cutSection: Uint8Array
  readonly #parts: BackupParts
  readonly #cut: CutImages
  readonly #buffer: JuteWriter
  readonly #check: SnapshotCheck
  readonly #steps: AsyncGenerator<void, void, void>
  readonly #acls = new JuteWriter()
  readonly #aclIdsByText = new Map<string, number>()
  #renewal: Appointment
  #hasMore = true

  constructor(parts: BackupParts, cut: CutImages) {
    this.zxid = cut.zxid
    this.cutSection = encodeCutRecord(cut.record)
    this.#parts = parts
    this.#cut = cut
    this.#buffer = new JuteWriter(4_096)
    this.#check = new SnapshotCheck(0)
    this.#steps = this.#merge()
    this.#renewal = this.#renewLater()
  }

  get cut(): Pick<CutImages, 'record' | 'isDuringMove'> {
    return this.#cut
  }

  get digest(): DigestHalves {
    return this.#check.digest
  }

  /** @throws PartitionError PARTITION_BACKUP_FAILED */
  async fill(): Promise<void> {
    this.#hasMore = (await this.#steps.next()).done !== true
  }

  writeNext(writer: JuteWriter): boolean {
    writer.writeBytes(this.#buffer.written())
    this.#buffer.clear()
    return this.#hasMore
  }

  close(): void {
    this.#renewal.cancel()
    for (const reader of this.#cut.readers) reader.close()
  }

  #renewLater(): Appointment {
    return this.#parts.environment.clock.after(imageLeaseMs / 4, () => {
      for (const reader of this.#cut.readers) reader.keep()
      this.#renewal = this.#renewLater()
    })
  }

  async *#merge(): AsyncGenerator<void, void, void> {
    const { readers } = this.#cut
    const aclIdMaps = readers.map(() => new Map([[openAclId, openAclId]]))
    for (const [i, image] of readers.entries()) {
      yield* this.#copySessions(image)
      yield* eachOfVector(image, (reader) => this.#addAcl(reader, aclIdMaps[i]!))
    }
    this.#buffer.writeInt(this.#aclIdsByText.size)
    this.#buffer.writeBytes(this.#acls.written())
    for (const [i, image] of readers.entries()) {
      yield* image.records((reader) => this.#copyNode(reader, image.group, aclIdMaps[i]!))
      image.close()
    }
    this.#buffer.writeString('/')
  }

  async *#copySessions(image: ImageReader): AsyncGenerator<void, void, void> {
    const sessions = new JuteWriter()
    let count = 0
    yield* eachOfVector(image, (reader) => {
      const id = reader.readSessionId()
      const timeoutMs = reader.readInt()
      sessions.writeSessionId(id)
      sessions.writeInt(timeoutMs)
      count++
    })
    if (image.group !== rootGroup) return
    this.#buffer.writeInt(count)
    this.#buffer.writeBytes(sessions.written())
  }

  #addAcl(reader: JuteReader, mergedIdsById: Map<number, number>): void {
    const id = reader.readLong()
    const acl = aclList.decode(reader)
    const text = JSON.stringify(acl)
    if (!this.#aclIdsByText.has(text)) {
      this.#aclIdsByText.set(text, this.#aclIdsByText.size + 1)
      this.#acls.writeLong(this.#aclIdsByText.size)
      aclList.encode(this.#acls, acl)
    }
    mergedIdsById.set(id, this.#aclIdsByText.get(text)!)
  }

  /** Returns false at the end of the nodes. */
  #copyNode(reader: JuteReader, group: GroupId, mergedIdsById: Map<number, number>): boolean {
    const { bytes, position: start } = reader
    const path = reader.readString()!
    if (path === '/') return false
    const pathEnd = reader.position
    const dataStart = reader.skipBuffer() < 0 ? -1 : pathEnd + 4
    const dataEnd = reader.position
    const aclId = mergedIdsById.get(reader.readLong())!
    const statAt = reader.position
    for (let read = 0; read < statPersistedLength; read += 4) reader.readInt()
    if (this.#ownerOf(path) !== group) return true
    this.#check.addNode(bytes, start + 4, pathEnd, dataStart, dataEnd, aclId, statAt)
    this.#buffer.writeBytes(bytes, start, dataEnd)
    this.#buffer.writeLong(aclId)
    this.#buffer.writeBytes(bytes, statAt, reader.position)
    return true
  }

  #ownerOf(path: string): GroupId | undefined {
    const unit = this.#cut.patterns.unitOf(path)
    if (unit !== undefined) return this.#cut.groupByUnit.get(unit) ?? rootGroup
    return `${path}/`.startsWith(controlPrefix) ? undefined : rootGroup
  }
}

async function* eachOfVector(
  image: ImageReader,
  read: (reader: JuteReader) => void,
): AsyncGenerator<void, void, void> {
  let left: number | undefined
  yield* image.records((reader) => {
    if (left === undefined) left = reader.readCount()
    else {
      read(reader)
      left--
    }
    return left > 0
  })
}
