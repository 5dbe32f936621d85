/** Encodes operations as wire requests, and decodes replies into answers. */
import { openAcl } from '@quorate/protocol/client/acl'
import {
  addWatchRequest,
  authPacket,
  create2Response,
  createRequest,
  createTtlRequest,
  getAllChildrenNumberResponse,
  getChildren2Response,
  getDataResponse,
  getEphemeralsResponse,
  pathRecord,
  pathVersionRequest,
  pathWatchRequest,
  reconfigRequest,
  setAclRequest,
  setDataRequest,
  setWatches2Request,
  statResponse,
  watchTypeRequest,
} from '@quorate/protocol/client/client-records'
import {
  type ReplyHeader,
  replyHeaderLength,
  requestHeader,
} from '@quorate/protocol/client/connect-records'
import { CreateMode, hasTtl } from '@quorate/protocol/client/create-mode'
import { checkStatRequest, pathLimitRequest } from '@quorate/protocol/client/keeper-records'
import { deleteSubtreeRequest } from '@quorate/protocol/client/large-tree-records'
import { type MultiOp, multiRequest, multiResponse } from '@quorate/protocol/client/multi-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { outcomesRequest } from '@quorate/protocol/client/outcome-records'
import { AddWatchMode } from '@quorate/protocol/client/watch-event'
import { readInt32, readLong, writeInt32 } from '@quorate/protocol/jute/bytes'
import type { Codec } from '@quorate/protocol/jute/codec'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { charsOf } from '../history/tree-view.ts'
import {
  type Answer,
  isLinearizable,
  type Operation,
  type SingleWrite,
  type WriteOperation,
} from './operation.ts'

/** Reused for every frame. */
const frameWriter = new JuteWriter(4_096)

/** The frame of a request, with its length. */
export function encodeOperation(xid: number, operation: Operation): Uint8Array {
  const writer = frameWriter.clear()
  writer.reserve(4)
  const type = operation.type === 'create' ? createCode(operation.mode) : opCodes[operation.type]
  if (isLinearizable(operation)) {
    requestHeader.encode(writer, { xid, type: OpCode.linearizableRead })
    writer.writeInt(type)
  } else requestHeader.encode(writer, { xid, type })
  encodeBody(writer, operation)
  writeInt32(writer.bytes, 0, writer.position - 4)
  return writer.copy()
}

export function framed(body: Uint8Array): Uint8Array {
  const writer = new JuteWriter()
  writer.writeBuffer(body)
  return writer.copy()
}

function createCode(mode: CreateMode): number {
  if (hasTtl(mode)) return OpCode.createTTL
  return mode === CreateMode.container ? OpCode.createContainer : OpCode.create2
}

const opCodes: Readonly<Record<Operation['type'], number>> = {
  create: OpCode.create2,
  delete: OpCode.delete,
  setData: OpCode.setData,
  getAcl: OpCode.getACL,
  setAcl: OpCode.setACL,
  getData: OpCode.getData,
  exists: OpCode.exists,
  getChildren: OpCode.getChildren2,
  checkNotExists: OpCode.checkNotExists,
  createIfNotExists: OpCode.createIfNotExists,
  removeRecursive: OpCode.removeRecursive,
  checkStat: OpCode.checkStat,
  tryRemove: OpCode.tryRemove,
  multi: OpCode.multi,
  multiRead: OpCode.multiRead,
  deleteSubtree: OpCode.deleteSubtree,
  addWatch: OpCode.addWatch,
  removeWatches: OpCode.removeWatches,
  setWatches: OpCode.setWatches2,
  sync: OpCode.sync,
  getAllChildrenNumber: OpCode.getAllChildrenNumber,
  getEphemerals: OpCode.getEphemerals,
  auth: OpCode.auth,
  reconfig: OpCode.reconfig,
  outcomes: OpCode.outcomes,
  readChanges: OpCode.readChanges,
  getHistory: OpCode.getHistory,
  ping: OpCode.ping,
  closeSession: OpCode.closeSession,
}

function encodeBody(writer: JuteWriter, operation: Operation): void {
  switch (operation.type) {
    case 'ping':
    case 'closeSession':
      return
    case 'readChanges':
    case 'getHistory':
      throw new Error(`only the client library sends ${operation.type}`)
    case 'setAcl':
      return setAclRequest.encode(writer, { ...operation, version: -1 })
    case 'getData':
    case 'exists':
    case 'getChildren':
      return pathWatchRequest.encode(writer, operation)
    case 'multi':
      return multiRequest.encode(writer, operation.operations.map(multiOpOf))
    case 'deleteSubtree':
      return deleteSubtreeRequest.encode(writer, operation)
    case 'outcomes':
      return outcomesRequest.encode(writer, operation)
    case 'multiRead':
      return multiRequest.encode(
        writer,
        operation.paths.map((path) => ({ type: OpCode.getData, path, watch: false })),
      )
    case 'addWatch':
      return addWatchRequest.encode(writer, {
        path: operation.path,
        mode: operation.isRecursive ? AddWatchMode.persistentRecursive : AddWatchMode.persistent,
      })
    case 'removeWatches':
      return watchTypeRequest.encode(writer, { path: operation.path, type: operation.kind })
    case 'sync':
    case 'getAcl':
    case 'getAllChildrenNumber':
    case 'getEphemerals':
      return pathRecord.encode(writer, operation)
    case 'auth':
      return authPacket.encode(writer, {
        type: 0,
        scheme: 'digest',
        auth: utf8Encode(operation.credentials),
      })
    case 'reconfig':
      return reconfigRequest.encode(writer, {
        joiningServers: operation.joining ?? null,
        leavingServers: operation.leaving ?? null,
        newMembers: operation.newMembers ?? null,
        curConfigId: operation.version,
      })
    case 'setWatches':
      return setWatches2Request.encode(writer, {
        relativeZxid: operation.relativeZxid,
        dataWatches: operation.watches.data,
        existWatches: operation.watches.exist,
        childWatches: operation.watches.child,
        persistentWatches: operation.watches.persistent,
        persistentRecursiveWatches: operation.watches.recursive,
      })
    default:
      return encodeWrite(writer, operation)
  }
}

function encodeWrite(writer: JuteWriter, operation: SingleWrite): void {
  switch (operation.type) {
    case 'create':
      return operation.ttlMs === undefined
        ? createRequest.encode(writer, createOf(operation))
        : createTtlRequest.encode(writer, { ...createOf(operation), ttl: operation.ttlMs })
    case 'createIfNotExists':
      return createRequest.encode(writer, createOf(operation))
    case 'removeRecursive':
      return pathLimitRequest.encode(writer, operation)
    case 'checkStat':
      return checkStatRequest.encode(writer, operation)
    case 'delete':
    case 'checkNotExists':
    case 'tryRemove':
      return pathVersionRequest.encode(writer, operation)
    case 'setData':
      return setDataRequest.encode(writer, { ...operation, data: utf8Encode(operation.data) })
  }
}

function createOf(operation: Extract<WriteOperation, { readonly mode: CreateMode }>): {
  path: string
  data: Uint8Array
  acl: typeof openAcl
  flags: number
} {
  const { path, data, mode } = operation
  return { path, data: utf8Encode(data), acl: openAcl, flags: mode }
}

function multiOpOf(operation: WriteOperation): MultiOp {
  switch (operation.type) {
    case 'create': {
      const { mode, ttlMs: ttl } = operation
      if (ttl !== undefined) return { type: OpCode.createTTL, ...createOf(operation), ttl }
      const isContainer = mode === CreateMode.container
      return { type: isContainer ? OpCode.createContainer : OpCode.create2, ...createOf(operation) }
    }
    case 'createIfNotExists':
      return { type: OpCode.createIfNotExists, ...createOf(operation) }
    case 'setData':
      return { ...operation, type: OpCode.setData, data: utf8Encode(operation.data) }
    default:
      return { ...operation, type: OpCode[operation.type] } as MultiOp
  }
}

/** Decodes the reply header. It is hand-written for speed, because about half of a client's events are replies. */
export function readReplyHeader(frame: Uint8Array): ReplyHeader {
  if (frame.length < replyHeaderLength)
    throw new Error(`a reply has ${frame.length} bytes, which is shorter than its header`)
  return { xid: readInt32(frame, 0), zxid: readLong(frame, 4), err: readInt32(frame, 12) }
}

/** The body of a reply without error. */
export function decodeAnswer(operation: Operation, body: Uint8Array): Answer {
  switch (operation.type) {
    case 'create':
      return read(create2Response, body)
    case 'setData':
    case 'exists':
      return read(statResponse, body)
    case 'getChildren':
      return read(getChildren2Response, body)
    case 'reconfig':
    case 'getData': {
      const { data, stat } = read(getDataResponse, body)
      return { data: textOf(data), stat }
    }
    case 'multi':
    case 'deleteSubtree':
    case 'multiRead':
      return { results: read(multiResponse, body) }
    case 'sync':
    case 'createIfNotExists':
      return read(pathRecord, body)
    case 'getAllChildrenNumber':
      return { count: read(getAllChildrenNumberResponse, body).totalNumber }
    case 'getEphemerals':
      return { children: read(getEphemeralsResponse, body).ephemerals }
    default:
      return {}
  }
}

/** As in the model of the tree, each byte is one character, because counters store binary numbers. */
export function textOf(data: Uint8Array | null): string {
  return charsOf(data) ?? ''
}

function read<T>(codec: Codec<T>, body: Uint8Array): T {
  return codec.decode(new JuteReader(body))
}
