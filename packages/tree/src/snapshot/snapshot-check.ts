/**
 * Verifies a snapshot of any size with bounded memory. It computes the digest from the stream. It also builds the tree without its data, to
 * find duplicate nodes and missing parents, but only for as many nodes as fit its budget. The znodes with partitioning metadata keep their
 * data, because loading the tree parses it.
 */
import type { Acl } from '@quorate/protocol/client/acl'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { isWithin } from '../partition/subtree-order.ts'
import { controlPath } from '../prepare/reserved-paths.ts'
import { DigestSum, isBelowSystemRoot, NodeDigester } from '../store/node-digest.ts'
import { blankRecord, readPersistedStat } from '../stored/format/node-record.ts'
import { Tree } from '../tree.ts'
import type { DigestHalves, TreeLoader } from './snapshot-image.ts'

/** What a node takes in memory besides its path, roughly. */
const nodeBytes = 160

export class SnapshotCheck implements TreeLoader {
  nodeCount = 0
  sessionCount = 0
  readonly #digest = new DigestSum()
  readonly #digester: NodeDigester
  readonly #stat = blankRecord()
  #structure: TreeLoader | undefined
  #freeBytes: number

  constructor(structureBytesMax: number = 256 * 1_048_576) {
    this.#digester = new NodeDigester()
    this.#structure = new Tree({ extendedTypesEnabled: true }).loader()
    this.#freeBytes = structureBytesMax
  }

  /** The digest of the nodes added so far. */
  get digest(): DigestHalves {
    return this.#digest
  }

  addSession(): void {
    this.sessionCount++
  }

  addAcl(aclId: number, acl: readonly Acl[]): void {
    this.#structure?.addAcl(aclId, acl)
  }

  addNode(
    bytes: Uint8Array,
    pathStart: number,
    pathEnd: number,
    dataStart: number,
    dataEnd: number,
    aclId: number,
    statAt: number,
  ): void {
    this.nodeCount++
    const keepsData = dataStart >= 0 && isWithin(controlPath, bytes, pathStart, pathEnd)
    const [keptStart, keptEnd] = keepsData ? [dataStart, dataEnd] : [-1, -1]
    this.#freeBytes -= nodeBytes + pathEnd - pathStart + keptEnd - keptStart
    if (this.#freeBytes < 0) this.#structure = undefined
    this.#structure?.addNode(bytes, pathStart, pathEnd, keptStart, keptEnd, aclId, statAt)
    if (isBelowSystemRoot(bytes, pathStart, pathEnd)) return
    const digester = this.#digester
    const pathCrc = digester.pathCrc(bytes, pathStart, pathEnd)
    const contentCrc =
      dataStart < 0 ? pathCrc : digester.contentCrc(pathCrc, bytes, dataStart, dataEnd)
    readPersistedStat(bytes, statAt, this.#stat)
    this.#digest.add(digester.digest(contentCrc, this.#stat))
  }

  finish(zxid: Zxid): void {
    this.#structure?.finish(zxid)
  }
}
