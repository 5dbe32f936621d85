/** The requests of a write load, on Quorate's client and on a raw session. */
import assert from 'node:assert/strict'
import { type ZooKeeper, ZooKeeperError } from '@quorate/client'
import { openAcl } from '@quorate/protocol/client/acl'
import {
  getChildren2Response,
  getDataResponse,
  pathWatchRequest,
} from '@quorate/protocol/client/client-records'
import { CreateMode } from '@quorate/protocol/client/create-mode'
import { errorName } from '@quorate/protocol/client/error-code'
import { multiRequest, multiResponse } from '@quorate/protocol/client/multi-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { Stat } from '@quorate/protocol/client/stat'
import { decode } from '@quorate/protocol/jute/codec'
import { create } from './node-calls.ts'
import { RawSession } from './raw-session.ts'

export const entryPrefix = 'n-'

export interface Entry {
  readonly parent: string
  readonly number: number
  readonly path: string
  readonly value: string
  readonly isPlain: boolean
}

export interface StoredNode {
  readonly value: string
  readonly stat: Stat
}

export interface LoadClient {
  /** The number of entries that may be in flight. */
  readonly pipelineDepth: number
  create(path: string): Promise<unknown>
  /** @returns a function that waits for the acknowledgement. Call these functions in the order of the entries. */
  send(entry: Entry): () => Promise<unknown>
  sync(path: string): Promise<void>
  children(path: string): Promise<readonly string[]>
  /** @throws AssertionError if a node is missing */
  read(paths: readonly string[]): Promise<readonly StoredNode[]>
}

export function loadClient(client: ZooKeeper | RawSession): LoadClient {
  return client instanceof RawSession ? onRawSession(client) : onQuorateClient(client)
}

function onQuorateClient(zk: ZooKeeper): LoadClient {
  const read = (path: string): Promise<StoredNode> =>
    zk.getWithStat(path).catch((error: ZooKeeperError) => {
      assert.ok(error.code !== 'NoNode', `${path} is missing`)
      throw error
    })
  return {
    pipelineDepth: 1,
    create: (path) => zk.create(path, '', { createParents: true }),
    send({ parent, number, path, value, isPlain }) {
      const reply = isPlain
        ? zk.create(path, value)
        : zk
            .transaction()
            .set(parent, String(number), { version: number })
            .create(`${parent}/${entryPrefix}`, value, { sequential: true })
            .commit()
      return () => reply
    },
    sync: (path) => zk.sync(path),
    children: (path) => zk.children(path),
    read: (paths) => Promise.all(paths.map(read)),
  }
}

function onRawSession(session: RawSession): LoadClient {
  return {
    pipelineDepth: 10,
    create: (path) => create(session, path),
    send(entry) {
      if (entry.isPlain) session.sendCreate(entry.path, entry.value)
      else sendMulti(session, entry)
      return async () => {
        const { err, body } = await session.reply()
        throwIfFailed(err, entry.path)
        if (entry.isPlain) return
        const results = decode(multiResponse, body)
        for (const result of results) if (result.type === -1) throwIfFailed(result.err, entry.path)
        assert.deepEqual(
          results.map(({ type }) => type),
          [OpCode.setData, OpCode.create],
        )
      }
    },
    sync: async (path) => throwIfFailed((await session.sync(path)).err, path),
    async children(path) {
      const request = { path, watch: false }
      const { err, body } = await session.call(OpCode.getChildren2, pathWatchRequest, request)
      assert.ok(err === 0, `${path} cannot be listed: ${errorName(err)}`)
      return decode(getChildren2Response, body).children
    },
    async read(paths) {
      for (const path of paths)
        session.send(OpCode.getData, pathWatchRequest, { path, watch: false })
      const nodes: StoredNode[] = []
      for (const path of paths) {
        const { err, body } = await session.reply()
        assert.ok(err === 0, `${path} is missing: ${errorName(err)}`)
        const { data, stat } = decode(getDataResponse, body)
        nodes.push({ value: Buffer.from(data ?? []).toString(), stat })
      }
      return nodes
    },
  }
}

function sendMulti(session: RawSession, { parent, number, value }: Entry): void {
  session.send(OpCode.multi, multiRequest, [
    { type: OpCode.setData, path: parent, data: Buffer.from(String(number)), version: number },
    {
      type: OpCode.create,
      path: `${parent}/${entryPrefix}`,
      data: Buffer.from(value),
      acl: openAcl,
      flags: CreateMode.persistentSequential,
    },
  ])
}

function throwIfFailed(err: number, path: string): void {
  const code = errorName(err) ?? 'SystemError'
  if (code !== 'Ok') throw new ZooKeeperError(code, { path })
}
