/** Requests as complete frames, so that many clients can send the same bytes. Replies arrive in order, so the xid is constant. */
import { openAcl } from '@quorate/protocol/client/acl'
import {
  addWatchRequest,
  type CreateRequest,
  pathRecord,
  pathWatchRequest,
  setDataRequest,
  setWatchesRequest,
} from '@quorate/protocol/client/client-records'
import { CreateMode } from '@quorate/protocol/client/create-mode'
import { childrenPageRequest } from '@quorate/protocol/client/large-tree-records'
import { type MultiOp, multiRequest } from '@quorate/protocol/client/multi-records'
import { type Codec, encode } from '@quorate/protocol/jute/codec'
import { OpCode, Xid } from '@quorate/protocol/client/op-code'
import { frame } from '../../harness/frames.ts'
import { requestBytes } from '../../harness/raw-client.ts'

function request<Body>(type: number, codec: Codec<Body>, body: Body, xid = 1): Buffer {
  return frame(requestBytes(xid, type, encode(codec, body)))
}

export const ping: Buffer = frame(requestBytes(Xid.ping, OpCode.ping))
export const closeSession: Buffer = frame(requestBytes(1, OpCode.closeSession))
export const sync: Buffer = request(OpCode.sync, pathRecord, { path: '/' })

export const exists = (path: string): Buffer =>
  request(OpCode.exists, pathWatchRequest, { path, watch: false })

export const watchData = (path: string): Buffer =>
  request(OpCode.getData, pathWatchRequest, { path, watch: true })

export const watchChildren = (path: string): Buffer =>
  request(OpCode.getChildren2, pathWatchRequest, { path, watch: true })

export const childrenPage = (path: string, after: string): Buffer =>
  request(OpCode.getChildrenPage, childrenPageRequest, { path, after, limit: 1_000 })

export const watchSubtree = (path: string): Buffer =>
  request(OpCode.addWatch, addWatchRequest, { path, mode: 1 })

export function watchMissing(existWatches: readonly string[]): Buffer {
  const body = { relativeZxid: 0, dataWatches: [], existWatches, childWatches: [] }
  return request(OpCode.setWatches, setWatchesRequest, body, Xid.setWatches)
}

export const setData = (path: string, data: Uint8Array | null): Buffer =>
  request(OpCode.setData, setDataRequest, { path, data, version: -1 })

export const multi = (...operations: readonly MultiOp[]): Buffer =>
  request(OpCode.multi, multiRequest, operations)

export function create(path: string, fields: Partial<CreateRequest> = {}): MultiOp {
  const type = fields.flags === CreateMode.container ? OpCode.createContainer : OpCode.create
  return { type, path, data: null, acl: openAcl, flags: 0, ...fields }
}

export const remove = (path: string): MultiOp => ({ type: OpCode.delete, path, version: -1 })
