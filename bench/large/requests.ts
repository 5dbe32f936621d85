/** Requests as complete frames, so that many clients can send the same bytes. Replies arrive in order, so the xid is constant. */
import * as wire from '@quorate/protocol'
import { frame } from '../../harness/frames.ts'
import { requestBytes } from '../../harness/raw-client.ts'

const { OpCode, Xid } = wire

function request<Body>(type: number, codec: wire.Codec<Body>, body: Body, xid = 1): Buffer {
  return frame(requestBytes(xid, type, wire.encode(codec, body)))
}

export const ping: Buffer = frame(requestBytes(Xid.ping, OpCode.ping))
export const closeSession: Buffer = frame(requestBytes(1, OpCode.closeSession))
export const sync: Buffer = request(OpCode.sync, wire.pathRecord, { path: '/' })

export const addAuth = (login: string): Buffer =>
  request(
    OpCode.auth,
    wire.authPacket,
    { type: 0, scheme: 'digest', auth: Buffer.from(login) },
    Xid.auth,
  )

export const exists = (path: string): Buffer =>
  request(OpCode.exists, wire.pathWatchRequest, { path, watch: false })

export const watchData = (path: string): Buffer =>
  request(OpCode.getData, wire.pathWatchRequest, { path, watch: true })

export const watchChildren = (path: string): Buffer =>
  request(OpCode.getChildren2, wire.pathWatchRequest, { path, watch: true })

export const childrenPage = (path: string, after: string): Buffer =>
  request(OpCode.getChildrenPage, wire.childrenPageRequest, { path, after, limit: 1_000 })

export const watchSubtree = (path: string): Buffer =>
  request(OpCode.addWatch, wire.addWatchRequest, { path, mode: 1 })

export function watchMissing(existWatches: readonly string[]): Buffer {
  const body = { relativeZxid: 0, dataWatches: [], existWatches, childWatches: [] }
  return request(OpCode.setWatches, wire.setWatchesRequest, body, Xid.setWatches)
}

export const setData = (path: string, data: Uint8Array | null): Buffer =>
  request(OpCode.setData, wire.setDataRequest, { path, data, version: -1 })

export const multi = (...operations: readonly wire.MultiOp[]): Buffer =>
  request(OpCode.multi, wire.multiRequest, operations)

export function create(path: string, fields: Partial<wire.CreateRequest> = {}): wire.MultiOp {
  const type = fields.flags === wire.CreateMode.container ? OpCode.createContainer : OpCode.create
  return { type, path, data: null, acl: wire.openAcl, flags: 0, ...fields }
}

export const remove = (path: string): wire.MultiOp => ({ type: OpCode.delete, path, version: -1 })
