/** Requests for raw sessions, so that the data check does not depend on the client library. */
import { type Acl, openAcl } from '@quorate/protocol/client/acl'
import {
  createRequest,
  createTtlRequest,
  pathRecord,
  pathVersionRequest,
  pathWatchRequest,
  setAclRequest,
  setDataRequest,
} from '@quorate/protocol/client/client-records'
import { CreateMode } from '@quorate/protocol/client/create-mode'
import { type MultiOp, multiRequest } from '@quorate/protocol/client/multi-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { Codec } from '@quorate/protocol/jute/codec'
import type { RawSession } from '../../../harness/raw-session.ts'

export interface Request {
  readonly description: string
  send(session: RawSession): void
}

interface CreateOptions {
  readonly flags?: CreateMode
  readonly acl?: readonly Acl[]
  readonly ttl?: number
}

type Data = string | Uint8Array | null

function request<Q extends { readonly path: string }>(
  type: OpCode,
  codec: Codec<Q>,
  fields: Q,
): Request {
  return {
    description: `operation ${type} on ${fields.path}`,
    send: (session) => session.send(type, codec, fields),
  }
}

function bytesOf(data: Data): Uint8Array | null {
  return typeof data === 'string' ? Buffer.from(data) : data
}

export function create(path: string, data: Data = '', options: CreateOptions = {}): Request {
  const { flags = CreateMode.persistent, acl = openAcl, ttl } = options
  const fields = { path, data: bytesOf(data), acl, flags }
  if (ttl !== undefined) return request(OpCode.createTTL, createTtlRequest, { ...fields, ttl })
  const type = flags === CreateMode.container ? OpCode.createContainer : OpCode.create
  return request(type, createRequest, fields)
}

export function createSequential(prefix: string, data: Data = ''): Request {
  return create(prefix, data, { flags: CreateMode.persistentSequential })
}

export function remove(path: string): Request {
  return request(OpCode.delete, pathVersionRequest, { path, version: -1 })
}

export function exists(path: string): Request {
  return request(OpCode.exists, pathWatchRequest, { path, watch: false })
}

export function get(path: string, { watch = false }: { readonly watch?: boolean } = {}): Request {
  return request(OpCode.getData, pathWatchRequest, { path, watch })
}

export function set(path: string, data: Data = ''): Request {
  return request(OpCode.setData, setDataRequest, { path, data: bytesOf(data), version: -1 })
}

export function getAcl(path: string): Request {
  return request(OpCode.getACL, pathRecord, { path })
}

export function setAcl(path: string, acl: readonly Acl[]): Request {
  return request(OpCode.setACL, setAclRequest, { path, acl, version: -1 })
}

export function children(path: string): Request {
  return request(OpCode.getChildren, pathWatchRequest, { path, watch: false })
}

export function multi(...operations: readonly MultiOp[]): Request {
  return {
    description: `a multi on ${operations[0]?.path}`,
    send: (session) => session.send(OpCode.multi, multiRequest, operations),
  }
}
