/**
 * Recognises the requests that a server refuses while its memory is full. `WatchBudget` judges watches.
 *
 * Compatibility: they fail with SystemError, because kazoo and older Java clients know neither QuotaExceeded nor ThrottledOp. Apache
 * ZooKeeper accepts load until it runs out of memory.
 */
import { ChangeRequestFlag, changesRequest } from '@quorate/protocol/client/change-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { readInt32 } from '@quorate/protocol/jute/bytes'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { isSuper } from '@quorate/tree/acl/identity'
import { isCreate } from '@quorate/tree/prepare/write-request'
import { absent } from '@quorate/tree/store/node-store'
import type { Tree } from '@quorate/tree/tree'
import type { AdmittedConnection } from '../admission/client-description.ts'
import { isWrite } from '../front/operations.ts'
import { type Frame, RequestView } from '../front/request-view.ts'
import { unlessMalformed } from '../malformed-record.ts'

/** The approximate memory of a node, besides its path and value. */
const nodeBytes = 200
/** An ACL of ordinary length can still be set, for example to lock out the client that has filled the tree. */
const aclBytesMax = 512

const view = new RequestView()

export function isExempt({ link, identities }: AdmittedConnection): boolean {
  return link.isAgent === true || isSuper(identities)
}

/** @param tree undefined in a gateway, whose writes are judged by the groups */
export function isNewLoad(frame: Frame, tree: Tree | undefined): boolean {
  const type = readInt32(frame.bytes, frame.start + 4)
  if (type === OpCode.readChanges) return opensStream(frame)
  // A stored tree grows on disk.
  if (!isWrite(type) || tree === undefined || tree.storage !== undefined) return false
  let addedBytes = 0
  view.openFrame(frame.bytes, frame.start, frame.end)
  while (view.next()) addedBytes += growthBytes(view, tree)
  return addedBytes > 0
}

function growthBytes(operation: RequestView, { znodes }: Tree): number {
  const { type, bytes, start, end, position } = operation
  if (type === OpCode.setACL) return position - end - aclBytesMax
  const node = operation.isSequential ? absent : znodes.find(bytes, start, end)
  const valueBytes = Math.max(0, operation.valueBytes)
  if (node === absent) {
    if (type === OpCode.setData) return valueBytes
    return isCreate(type) || type === OpCode.createIfNotExists ? nodeBytes + position - start : 0
  }
  const oldBytes = Math.max(0, znodes.dataLength(node))
  if (type === OpCode.delete) return -oldBytes
  // Creating an existing node fails with NodeExists, unless the same multi deletes it first.
  if (isCreate(type) || type === OpCode.createIfNotExists) return valueBytes
  return type === OpCode.setData ? valueBytes - oldBytes : 0
}

function opensStream({ bytes, start, end }: Frame): boolean {
  const reader = new JuteReader(bytes, start + 8, end)
  const request = unlessMalformed(() => changesRequest.decode(reader))
  return request?.cursor === null && (request.flags & ChangeRequestFlag.closes) === 0
}
