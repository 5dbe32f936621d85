/** Feeds a stored tree to a loader as if it were a snapshot, so that the tools for snapshots also read checkpoints. */
import { readInt32 } from '@quorate/protocol/jute/bytes'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import type { KeptOutcome } from '../outcomes/outcome-table.ts'
import type { TreeLoader } from '../snapshot/snapshot-image.ts'
import { decodeAcl, readAcls } from './format/acl-records.ts'
import { persistedStatLength } from './format/node-record.ts'
import { outcomesIn, readOutcomeRecords } from './format/outcome-records.ts'
import { readSessions } from './format/session-records.ts'
import { readTreeRecord, type TreeRecord } from './format/tree-record.ts'
import type { KeyValueReader } from './ports/key-value-store.ts'
import { allNodes, writeSnapshotNode } from './stored-nodes.ts'

export interface NodeProgress {
  readonly doneNodes: number
  readonly totalNodes: number
}

const sliceBytes = 1_048_576

/**
 * Pauses after each mebibyte of nodes, and finishes the loader.
 * @throws TreeError TREE_STORE_VERSION, TREE_STORE_CORRUPT; the errors of the store and of the loader
 */
export function* readStoredTree(
  reader: KeyValueReader,
  loader: TreeLoader,
): Generator<NodeProgress, TreeRecord, undefined> {
  const record = readTreeRecord(reader)
  for (const [id, { timeoutMs }] of readSessions(reader))
    if (timeoutMs !== undefined) loader.addSession(id, timeoutMs)
  for (const acl of readAcls(reader)) loader.addAcl(acl.id, decodeAcl(acl))
  const writer = new JuteWriter()
  let doneNodes = 0
  let bytesInSlice = 0
  for (const scanned of allNodes(reader, record.nodeCount)) {
    writeSnapshotNode(writer.clear(), scanned)
    const { bytes, position } = writer
    const { aclId, dataLength } = scanned.node
    const pathEnd = 4 + readInt32(bytes, 0)
    const dataStart = dataLength < 0 ? -1 : pathEnd + 4
    const dataEnd = dataStart + scanned.data.length
    loader.addNode(bytes, 4, pathEnd, dataStart, dataEnd, aclId, position - persistedStatLength)
    doneNodes++
    bytesInSlice += position
    if (bytesInSlice < sliceBytes) continue
    bytesInSlice = 0
    yield { doneNodes, totalNodes: record.nodeCount }
  }
  loader.loadOutcomes?.(record.outcomes, allOutcomes(reader))
  loader.finish(record.zxid, Math.max(record.zxid, record.exactZxid))
  return record
}

function* allOutcomes(reader: KeyValueReader): Generator<KeptOutcome, void> {
  for (const session of readOutcomeRecords(reader)) yield* outcomesIn(session)
}
