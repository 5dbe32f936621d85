/**
 * A stored tree as Apache ZooKeeper's snapshot stream, read in slices from a view or a checkpoint. Nodes come in order of depth, so each
 * follows its parent. The live tree is not involved, and any number of images may be open.
 */
import type { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { outcomeHeadBytes } from '../outcomes/outcome-rings.ts'
import type { OutcomeImage } from '../outcomes/outcome-walk.ts'
import type { DigestHalves, SnapshotImage } from '../snapshot/snapshot-image.ts'
import { readAcls } from './format/acl-records.ts'
import { outcomesIn, readOutcomeRecords } from './format/outcome-records.ts'
import { readSessions } from './format/session-records.ts'
import { readTreeRecord, type TreeRecord } from './format/tree-record.ts'
import type { KeyValueView } from './ports/key-value-store.ts'
import { allNodes, type ScannedNode, writeSnapshotNode } from './stored-nodes.ts'

export class StoredImage implements SnapshotImage {
  readonly zxid: Zxid
  /** Later than {@link zxid} if the tree came from a fuzzy snapshot and may contain effects of transactions up to this one. */
  readonly exactZxid: Zxid
  readonly digest: DigestHalves
  readonly nodeCount: number
  readonly #view: KeyValueView
  readonly #record: TreeRecord
  #nodes: Iterator<ScannedNode, void> | undefined
  #outcomes: OutcomeImage | undefined
  #writtenCount = 0
  #isClosed = false

  /**
   * @param view belongs to the image from now on, even if the constructor throws
   * @throws TreeError TREE_STORE_VERSION, TREE_STORE_CORRUPT
   */
  constructor(view: KeyValueView) {
    this.#view = view
    try {
      this.#record = readTreeRecord(view)
    } catch (error) {
      view.close()
      throw error
    }
    this.zxid = this.#record.zxid
    this.exactZxid = this.#record.exactZxid
    this.digest = this.#record.digest
    this.nodeCount = this.#record.nodeCount
  }

  /** For progress reports. */
  get writtenNodeCount(): number {
    return this.#writtenCount
  }

  get outcomes(): OutcomeImage {
    return (this.#outcomes ??= this.#openOutcomes())
  }

  /** @throws if the store cannot be read, or is corrupt */
  writeNext(writer: JuteWriter, lengthTarget: number): boolean {
    const end = writer.position + lengthTarget
    if (this.#nodes === undefined) {
      this.#writeTables(writer)
      this.#nodes = allNodes(this.#view, this.nodeCount)
    }
    do {
      const next = this.#nodes.next()
      if (next.done === true) {
        writer.writeString('/')
        return false
      }
      writeSnapshotNode(writer, next.value)
      this.#writtenCount++
    } while (writer.position < end)
    return true
  }

  close(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#view.close()
  }

  #writeTables(writer: JuteWriter): void {
    const sessions = [...readSessions(this.#view)].filter(
      ([, { timeoutMs }]) => timeoutMs !== undefined,
    )
    writer.writeInt(sessions.length)
    for (const [id, { timeoutMs }] of sessions) {
      writer.writeSessionId(id)
      writer.writeInt(timeoutMs!)
    }
    const acls = [...readAcls(this.#view)]
    writer.writeInt(acls.length)
    for (const { id, vector } of acls) {
      writer.writeLong(id)
      writer.writeBytes(vector)
    }
  }

  /** The section begins with its length, so the records are read twice. */
  #openOutcomes(): OutcomeImage {
    let count = 0
    let bytes = 0
    for (const record of readOutcomeRecords(this.#view)) {
      count += [...outcomesIn(record)].length
      bytes += record.length
    }
    const records = readOutcomeRecords(this.#view)
    const { floor, clockMs, stampMs } = this.#record.outcomes
    const writeNext = (writer: JuteWriter, lengthTarget: number): boolean => {
      const end = writer.position + lengthTarget
      do {
        const next = records.next()
        if (next.done === true) return false
        writer.writeBytes(next.value)
      } while (writer.position < end)
      return true
    }
    const bodyBytes = bytes - count * outcomeHeadBytes
    return {
      floor,
      clockMs,
      stampMs,
      count,
      bodyBytes,
      writeNext,
      close: () => void records.return(),
    }
  }
}
