/** Keeper's requests, and a small tree to try them on. */
import assert from 'node:assert/strict'
import { type Acl, openAcl, Perms } from '@quorate/protocol/client/acl'
import {
  getChildrenResponse,
  getDataResponse,
  pathWatchRequest,
} from '@quorate/protocol/client/client-records'
import { errorName } from '@quorate/protocol/client/error-code'
import {
  filteredListRequest,
  listWithDataRequest,
  pathLimitRequest,
} from '@quorate/protocol/client/keeper-records'
import {
  type MultiOp,
  multiRequest,
  multiResponse,
  writeMultiHeader,
} from '@quorate/protocol/client/multi-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { type Codec, decode } from '@quorate/protocol/jute/codec'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import type { ReplicaOptions } from '../../src/replica-options.ts'
import { coldServer } from '../cold/held-store.ts'
import {
  create,
  type Reply,
  setAcl,
  setData,
  type TestClient,
  TestReplica,
} from '../replica-fixture.ts'

export const anyone = (perms: number): Acl[] => [{ perms, id: { scheme: 'world', id: 'anyone' } }]

export const checkNotExists = (path: string, version = -1): MultiOp => ({
  type: 501,
  path,
  version,
})
export const removeRecursive = (path: string, limit = 100): MultiOp => ({ type: 503, path, limit })
export const tryRemove = (path: string, version = -1): MultiOp => ({ type: 505, path, version })
export const createIfNotExists = (path: string, more = {}): MultiOp => ({
  type: 502,
  path,
  data: utf8Encode('new'),
  acl: openAcl,
  flags: 0,
  ...more,
})

export function checkStat(path: string, fields = {}, version = -1): MultiOp {
  const longs = { czxid: -1, mzxid: -1, ctime: -1, mtime: -1, pzxid: -1, ephemeralOwner: -1n }
  const ints = { version: -1, cversion: -1, aversion: -1, dataLength: -1, numChildren: -1 }
  return { type: 504, path, version, stat: { ...longs, ...ints, ...fields } }
}

/** The record of an operation, as it is sent outside a multi. */
export const alone: Codec<MultiOp> = {
  encode(out, operation) {
    const multi = new JuteWriter()
    multiRequest.encode(multi, [operation])
    out.writeBytes(multi.written(), 9, multi.position - 9)
  },
  decode: () => assert.fail('requests are only encoded'),
}

export const nameOf = (err: number): string => errorName(err) ?? String(err)

export function askAlone(client: TestClient, operation: MultiOp): Reply {
  return client.ask(operation.type, alone, operation)
}

export function askMulti(client: TestClient, operations: readonly MultiOp[]) {
  const { err, body } = client.ask(OpCode.multi, multiRequest, operations)
  assert.equal(nameOf(err), 'Ok')
  return decode(multiResponse, body)
}

export interface Read {
  readonly type: number
  readonly path: string
  readonly watch?: boolean
  readonly filter?: number
  readonly withStats?: boolean
  readonly withData?: boolean
  readonly limit?: number
}

export const readRecord: Codec<Read> = {
  encode(out, read) {
    const full = { watch: false, filter: 0, withStats: false, withData: false, limit: 100, ...read }
    if (read.type === OpCode.filteredList) filteredListRequest.encode(out, full)
    else if (read.type === OpCode.listWithData) listWithDataRequest.encode(out, full)
    else if (read.type === OpCode.listRecursive) pathLimitRequest.encode(out, full)
    else pathWatchRequest.encode(out, full)
  },
  decode: () => assert.fail('requests are only encoded'),
}

export const multiReadRecord: Codec<readonly Read[]> = {
  encode(out, reads) {
    for (const read of reads) {
      writeMultiHeader(out, read.type, false, -1)
      readRecord.encode(out, read)
    }
    writeMultiHeader(out, -1, true, -1)
  },
  decode: () => assert.fail('requests are only encoded'),
}

export const askRead = (client: TestClient, read: Read): Reply =>
  client.ask(read.type, readRecord, read)

/** Reads the flags, as ClickHouse does at the start of a session. @returns them in hexadecimal */
export function readFlags(client: TestClient): string {
  const { body } = askRead(client, { type: OpCode.getData, path: '/keeper/feature_flags' })
  return Buffer.from(decode(getDataResponse, body).data!).toString('hex')
}

/** Every path outside `/zookeeper`, sorted. */
export function allPaths({ tree: { znodes } }: Pick<TestReplica, 'tree'>): string[] {
  const nodes = Array.from(znodes.descendants(znodes.find(new Uint8Array(0), 0, 0)))
  const paths = nodes.map((node) => znodes.pathText(node))
  return paths.filter((path) => !path.startsWith('/zookeeper')).toSorted()
}

export const namesOf = ({ body }: Reply): readonly string[] =>
  getChildrenResponse.decode(new JuteReader(body)).children

/**
 * `/a` has the child `b`, with `c` below it. `/v` is at version 1. `/locked` and its child allow nothing.
 * Below `/mixed`, `secret` may not be read, and `kept` lacks DELETE.
 */
function fill(client: TestClient): void {
  const mixed = ['/mixed', '/mixed/kept', '/mixed/secret', '/mixed/secret/in']
  for (const path of ['/a', '/a/b', '/a/b/c', '/v', '/locked', '/locked/in', ...mixed])
    assert.equal(create(client, path, { data: utf8Encode(path) }).err, 0)
  setData(client, '/v', 'one')
  setAcl(client, '/mixed/kept', anyone(Perms.all & ~Perms.delete))
  setAcl(client, '/mixed/secret', anyone(Perms.all & ~Perms.read))
  for (const path of ['/locked/in', '/locked']) setAcl(client, path, anyone(0))
}

/** A server with that tree and the ephemeral node `/a/e`, and the client that owns it. */
export function sample(store: 'memory' | 'stored', options: Partial<ReplicaOptions> = {}) {
  const settings = { keeperApi: true, ...options }
  const cold = store === 'stored' ? coldServer(fill, settings) : undefined
  const world = cold?.world ?? new TestReplica(settings)
  if (cold === undefined) fill(world.connectedClient())
  else cold.release()
  const client = world.connectedClient()
  assert.equal(create(client, '/a/e', { flags: 1, data: utf8Encode('/a/e') }).err, 0)
  return { world, client }
}
