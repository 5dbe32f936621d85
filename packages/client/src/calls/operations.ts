/** Every request of the protocol as an {@link Operation}: what to send, and how to read the reply. Requests carry server paths. */
import type { Acl } from '@quorate/protocol/client/acl'
import {
  historyPage,
  type HistoryPage,
  historyRequest,
} from '@quorate/protocol/client/change-records'
import {
  addWatchRequest,
  type ClientInfo,
  create2Response,
  createRequest,
  createTtlRequest,
  getAclResponse,
  getAllChildrenNumberResponse,
  getChildren2Response,
  getChildrenResponse,
  getDataResponse,
  getEphemeralsRequest,
  getEphemeralsResponse,
  pathRecord,
  pathVersionRequest,
  pathWatchRequest,
  reconfigRequest,
  type ReconfigRequest,
  setAclRequest,
  setDataRequest,
  statResponse,
  watchTypeRequest,
  whoAmIResponse,
} from '@quorate/protocol/client/client-records'
import { Capability } from '@quorate/protocol/client/connect-records'
import { CreateMode, hasTtl } from '@quorate/protocol/client/create-mode'
import {
  ChildFilter,
  listWithDataRequest,
  listWithDataResponse,
  type ListWithDataResponse,
} from '@quorate/protocol/client/keeper-records'
import {
  childrenPageRequest,
  childrenPageResponse,
  type ChildrenPageResponse,
  deleteSubtreeRequest,
  deleteSubtreeResponse,
  type DeleteSubtreeResponse,
} from '@quorate/protocol/client/large-tree-records'
import {
  type MultiOp,
  multiRequest,
  multiResponse,
  type MultiResult,
} from '@quorate/protocol/client/multi-records'
import { getNodeTypeResponse, type GetNodeTypeResponse } from '@quorate/protocol/client/node-type'
import { OpCode, opName } from '@quorate/protocol/client/op-code'
import type { Stat } from '@quorate/protocol/client/stat'
import {
  forgetReply,
  type ForgetReply,
  subtreeHistoryRequest,
  type SubtreeHistoryRequest,
} from '@quorate/protocol/client/subtree-records'
import { AddWatchMode, type WatcherType } from '@quorate/protocol/client/watch-event'
import type { Codec, Decoded } from '@quorate/protocol/jute/codec'
import type { JuteReader } from '@quorate/protocol/jute/jute-reader'
import type { Operation } from './call.ts'
import { type LazyChildren, readLazyChildren } from '../nodes/lazy-children.ts'
import { ZooKeeperError } from '../zookeeper-error.ts'

/** A node's path on the server, and as the caller wrote it. */
export interface NodePath {
  readonly server: string
  readonly client: string
}

export interface CreateArguments {
  readonly data: Uint8Array | null
  readonly acl: readonly Acl[]
  readonly mode: CreateMode
  /** Time to live in ms, for the modes that have one. */
  readonly ttl: number
}

/** The hooks that track the watch that a request sets or removes. */
export type WatchHooks = Pick<Operation<unknown>, 'answered' | 'ended' | 'watch'>

const empty: Codec<void> = { encode() {}, decode() {} }

const none: Codec<null> = { encode() {}, decode: () => null }

export function create(path: NodePath, requested: CreateArguments): Operation<string> {
  const { type, ...request } = createBody(path, requested)
  if (type === OpCode.create) return write(type, path, [createRequest, request], pathOf(pathRecord))
  return write(type, path, createRecord(type, request), pathOf(create2Response))
}

export function createWithStat(
  path: NodePath,
  requested: CreateArguments,
): Operation<{ readonly path: string; readonly stat: Stat }> {
  const { type, ...request } = createBody(path, requested)
  const statType = type === OpCode.create ? OpCode.create2 : type
  return write(statType, path, createRecord(statType, request), create2Response)
}

/** The body of a create, in the form that a multi also uses. */
export function createBody(
  path: NodePath,
  { data, acl, mode, ttl }: CreateArguments,
): MultiOp & { readonly type: 1 | 19 | 21 } {
  const request = { path: path.server, data, acl, flags: mode }
  if (hasTtl(mode)) return { type: OpCode.createTTL, ...request, ttl }
  if (mode === CreateMode.container) return { type: OpCode.createContainer, ...request }
  return { type: OpCode.create, ...request }
}

export function remove(path: NodePath, version: number): Operation<void> {
  const request = { path: path.server, version: checkedVersion(path, version) }
  return write(OpCode.delete, path, [pathVersionRequest, request], empty)
}

/**
 * The expected version of a write. Untyped callers may pass a bare number, as other clients allow. Ignoring it would make the write
 * unconditional.
 */
export function versionOf(options: { readonly version?: number } | number): number {
  return typeof options === 'object' ? (options.version ?? -1) : options
}

/**
 * Versions are 32-bit integers on the wire. NaN, such as from a failed parse, would be sent as 0, the version of a new node.
 * @throws ZooKeeperError BadArguments
 */
export function checkedVersion({ client: path }: NodePath, version: number): number {
  if (version === (version | 0)) return version
  const message = `The version for ${path} must be a 32-bit integer, but is ${version}. Use -1 to match any version.`
  throw new ZooKeeperError('BadArguments', { path, message })
}

export function exists(path: NodePath, watch: boolean, hooks?: WatchHooks): Operation<Stat | null> {
  const request = [pathWatchRequest, { path: path.server, watch }] as const
  const base: Mutable<Operation<Stat | null>> = read(OpCode.exists, path, request, stat, hooks)
  // A copy of the operation would cost a large part of the call.
  base.answerOf = nullIfMissing
  return base
}

type Mutable<T> = { -readonly [Key in keyof T]: T[Key] }

function nullIfMissing(code: string): { readonly value: null } | undefined {
  return code === 'NoNode' ? { value: null } : undefined
}

export function getData(
  path: NodePath,
  watch: boolean,
  hooks?: WatchHooks,
): Operation<Decoded<typeof getDataResponse>> {
  const request = [pathWatchRequest, { path: path.server, watch }] as const
  return read(OpCode.getData, path, request, getDataResponse, hooks)
}

/** Like {@link getData}, but skips the Stat, which is most of the decoding cost for a small value. */
export function getValue<T>(
  path: NodePath,
  watch: boolean,
  decode: (data: Uint8Array | null) => T,
  hooks?: WatchHooks,
): Operation<T> {
  const request = [pathWatchRequest, { path: path.server, watch }] as const
  const value = { decode: (reader: JuteReader) => decode(reader.readBuffer()) }
  return read(OpCode.getData, path, request, value, hooks)
}

export function setData(path: NodePath, data: Uint8Array | null, version: number): Operation<Stat> {
  const request = { path: path.server, data, version: checkedVersion(path, version) }
  return write(OpCode.setData, path, [setDataRequest, request], stat)
}

export function getChildren(
  path: NodePath,
  watch: boolean,
  hooks?: WatchHooks,
): Operation<readonly string[]> {
  const request = [pathWatchRequest, { path: path.server, watch }] as const
  return read(OpCode.getChildren, path, request, children, hooks)
}

export function getChildrenWithStat(
  path: NodePath,
  watch: boolean,
  hooks?: WatchHooks,
): Operation<Decoded<typeof getChildren2Response>> {
  const request = [pathWatchRequest, { path: path.server, watch }] as const
  return read(OpCode.getChildren2, path, request, getChildren2Response, hooks)
}

export function getLazyChildren(path: NodePath): Operation<LazyChildren> {
  const request = [pathWatchRequest, { path: path.server, watch: false }] as const
  const list = { decode: (reader: JuteReader) => readLazyChildren(reader) }
  return read(OpCode.getChildren2, path, request, list)
}

export function getChildrenPage(
  path: NodePath,
  after: string,
  limit: number,
): Operation<ChildrenPageResponse> {
  const request = [childrenPageRequest, { path: path.server, after, limit }] as const
  const base = read(OpCode.getChildrenPage, path, request, childrenPageResponse)
  return { ...base, capability: Capability.childPages }
}

/** Errors name the operation `getChildren`, as they do when the client lists the children before it reads them. */
export function listWithData(path: NodePath): Operation<ListWithDataResponse> {
  const wanted = { watch: false, filter: ChildFilter.all, withStats: true, withData: true }
  const request = [listWithDataRequest, { path: path.server, ...wanted }] as const
  const base = read(OpCode.listWithData, path, request, listWithDataResponse)
  return { ...base, name: 'getChildren', capability: Capability.keeperScans }
}

export function getHistory(
  path: NodePath,
  before: Uint8Array | null,
  limit: number,
): Operation<HistoryPage> {
  const request = [historyRequest, { path: path.server, before, limit }] as const
  return { ...read(OpCode.getHistory, path, request, historyPage), capability: Capability.changes }
}

/** The result is the encoded SubtreePage. */
export function getSubtreeHistory(
  path: NodePath,
  fields: SubtreeHistoryRequest,
): Operation<Uint8Array> {
  const request = [subtreeHistoryRequest, { ...fields, path: path.server }] as const
  const base = read(OpCode.getSubtreeHistory, path, request, {
    decode: ({ bytes, position, end }) => bytes.subarray(position, end),
  })
  return { ...base, capability: Capability.subtreeHistory }
}

export function forgetHistory(path: NodePath): Operation<ForgetReply> {
  const base = read(OpCode.forgetHistory, path, [pathRecord, { path: path.server }], forgetReply)
  return { ...base, capability: Capability.forgetting }
}

/** Errors name the operation `multi`, as they do when the client deletes the subtree itself. The server also runs it as a multi. */
export function deleteSubtree(
  path: NodePath,
  version: number,
  limit: number,
): Operation<DeleteSubtreeResponse> {
  const request = [deleteSubtreeRequest, { path: path.server, version, limit }] as const
  const base = write(OpCode.deleteSubtree, path, request, deleteSubtreeResponse)
  return { ...base, name: 'multi', capability: Capability.subtreeDeletes }
}

export function getAcl(path: NodePath): Operation<Decoded<typeof getAclResponse>> {
  return read(OpCode.getACL, path, [pathRecord, { path: path.server }], getAclResponse)
}

export function setAcl(path: NodePath, acl: readonly Acl[], version: number): Operation<Stat> {
  const request = { path: path.server, acl, version: checkedVersion(path, version) }
  return write(OpCode.setACL, path, [setAclRequest, request], stat)
}

export function sync(path: NodePath): Operation<void> {
  return read(OpCode.sync, path, [pathRecord, { path: path.server }], empty)
}

export function getEphemerals(prefix: NodePath): Operation<readonly string[]> {
  const request = [getEphemeralsRequest, { prefixPath: prefix.server }] as const
  return read(OpCode.getEphemerals, prefix, request, ephemerals)
}

export function getAllChildrenNumber(path: NodePath): Operation<number> {
  const request = [pathRecord, { path: path.server }] as const
  return read(OpCode.getAllChildrenNumber, path, request, totalNumber)
}

export function getNodeType(path: NodePath): Operation<GetNodeTypeResponse> {
  return read(OpCode.getNodeType, path, [pathRecord, { path: path.server }], getNodeTypeResponse)
}

export function whoAmI(): Operation<readonly ClientInfo[]> {
  return read(OpCode.whoAmI, undefined, [none, null], clientInfo)
}

/** The request and the reply are one string each, so both use the codec of a path. Every request is idempotent. */
export function partitionAdmin(text: string): Operation<string> {
  return read(OpCode.partitionAdmin, undefined, [pathRecord, { path: text }], pathOf(pathRecord))
}

export function addWatch(path: NodePath, isRecursive: boolean, hooks: WatchHooks): Operation<void> {
  const mode = isRecursive ? AddWatchMode.persistentRecursive : AddWatchMode.persistent
  const request = [addWatchRequest, { path: path.server, mode }] as const
  return read(OpCode.addWatch, path, request, empty, hooks)
}

export function removeWatches(
  path: NodePath,
  type: WatcherType,
  hooks: WatchHooks,
): Operation<void> {
  const request = [watchTypeRequest, { path: path.server, type }] as const
  return read(OpCode.removeWatches, path, request, empty, hooks)
}

export function checkWatches(path: NodePath, type: WatcherType): Operation<void> {
  return read(OpCode.checkWatches, path, [watchTypeRequest, { path: path.server, type }], empty)
}

export function multi(ops: readonly MultiOp[]): Operation<readonly MultiResult[]> {
  const base = write(OpCode.multi, undefined, [multiRequest, ops], multiResults)
  const hasKeeperWrite = ops.some(({ type }) => type >= OpCode.checkNotExists)
  if (!hasKeeperWrite) return base
  const checksStats = ops.some(({ type }) => type === OpCode.checkStat)
  return { ...base, capability: checksStats ? Capability.statChecks : Capability.keeperApi }
}

export function multiRead(ops: readonly MultiOp[]): Operation<readonly MultiResult[]> {
  return read(OpCode.multiRead, undefined, [multiRequest, ops], multiResults)
}

export function reconfig(
  config: NodePath,
  request: ReconfigRequest,
): Operation<Decoded<typeof getDataResponse>> {
  return write(OpCode.reconfig, config, [reconfigRequest, request], getDataResponse)
}

type Decoder<T> = Pick<Codec<T>, 'decode'>

const stat = map(statResponse, (response) => response.stat)
const children = map(getChildrenResponse, (response) => response.children)
const ephemerals = map(getEphemeralsResponse, (response) => response.ephemerals)
const totalNumber = map(getAllChildrenNumberResponse, (response) => response.totalNumber)
const clientInfo = map(whoAmIResponse, (response) => response.clientInfo)
const multiResults: Decoder<readonly MultiResult[]> = multiResponse

function pathOf(decoder: Decoder<{ readonly path: string }>): Decoder<string> {
  return map(decoder, (response) => response.path)
}

function map<T, U>(decoder: Decoder<T>, change: (value: T) => U): Decoder<U> {
  return { decode: (reader: JuteReader) => change(decoder.decode(reader)) }
}

function createRecord(
  type: number,
  request: Omit<MultiOp & { readonly type: 1 | 19 | 21 }, 'type'>,
): readonly [Codec<unknown>, unknown] {
  const codec = type === OpCode.createTTL ? createTtlRequest : createRequest
  return [codec, request]
}

/** A request that is sent at most once. */
function write<R, T>(
  type: number,
  path: NodePath | undefined,
  request: readonly [Codec<R>, R],
  response: Decoder<T>,
): Operation<T> {
  return { ...operation(type, path, request, response), isWrite: true }
}

/** A request that may be sent again when its answer was lost. */
function read<R, T>(
  type: number,
  path: NodePath | undefined,
  request: readonly [Codec<R>, R],
  response: Decoder<T>,
  hooks?: WatchHooks,
): Operation<T> {
  const base = operation(type, path, request, response)
  return hooks === undefined ? base : { ...base, ...hooks }
}

function operation<R, T>(
  type: number,
  path: NodePath | undefined,
  [codec, record]: readonly [Codec<R>, R],
  response: Decoder<T>,
): Operation<T> {
  return {
    name: opName(type) ?? String(type),
    type,
    path: path?.client,
    serverPath: path?.server,
    isWrite: false,
    write: (writer) => codec.encode(writer, record),
    read: (reader) => response.decode(reader),
  }
}

/** A request without a body, such as `closeSession`. */
export function headerOnly(name: string, type: number): Operation<void> {
  return { name, type, path: undefined, isWrite: true, write() {}, read() {} }
}

/** Copies a caller's value for a later request. The `slice` of a Buffer would share its memory. */
export function copyOf(data: Uint8Array | null): Uint8Array | null {
  return data ? new Uint8Array(data) : null
}
