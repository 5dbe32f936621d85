/**
 * Reads a node's children and their values in as few requests as their size allows. If that takes several, the result is not a consistent
 * snapshot, because other clients may change the children between requests.
 */
import { Capability } from '@quorate/protocol/client/connect-records'
import type { MultiResult } from '@quorate/protocol/client/multi-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { Stat } from '@quorate/protocol/client/stat'
import { utf8Length } from '@quorate/protocol/platform/utf8'
import { CallBudget } from '../calls/call-budget.ts'
import type { Caller } from '../calls/caller.ts'
import type { ClientCodec, CodecOption, PathCodecs } from '../codecs/codecs-by-path.ts'
import * as operations from '../calls/operations.ts'
import type { ReadOptions } from '../options.ts'
import { isBatchTooLarge } from './multi-read.ts'
import { childPath } from './subtree.ts'
import { errorCodeOf, ZooKeeperError } from '../zookeeper-error.ts'

/** A child node, as returned by `childrenWithValues`. */
export interface Child<Value> {
  readonly name: string
  readonly path: string
  readonly value: Value
  readonly stat: Stat
}

/** The most children per request, below the default `multiRead.maxOps` of 1,000. A request that exceeds a limit is split in half. */
const childrenAtOnce = 500
/** Half of a server's default request size limit. */
const requestBytesMax = 512 * 1024
const readBytesFixed = 14
/** Limits the concurrent requests, so that a very long list does not fail with Overloaded. */
const chunksAtOnce = 8
/** The server declines a single listing, its reply is too large, or its NoAuth does not say which node is unreadable. */
const fallbackCodes: ReadonlySet<string> = new Set([
  'Unimplemented',
  'SystemError',
  'ReplyTooLarge',
  'NoAuth',
])

/** Children that are deleted meanwhile are left out. @throws ZooKeeperError NoNode if the node does not exist */
export async function readChildren(
  caller: Caller,
  codecs: PathCodecs,
  path: string,
  options: ReadOptions & CodecOption<ClientCodec>,
): Promise<readonly Child<unknown>[]> {
  return caller.inSteps(async (steps) => {
    const { session, world } = caller.shared
    const budget = new CallBudget(world.clock, caller.limited(options))
    const level = options.read === undefined ? {} : { read: options.read }
    const reading = { caller: steps, codecs, budget, level, codec: options.codec }
    // Without a connection, assume the common case. A listing that has to fall back would be overtaken by later calls.
    if (session.server === undefined || session.lacks(Capability.keeperScans))
      return readInChunks(reading, path)
    return (await readAtOnce(reading, path)) ?? readInChunks(reading, path)
  })
}

/** @returns undefined if the children must be read in chunks */
async function readAtOnce(
  { caller, codecs, budget, level, codec }: Reading,
  parent: string,
): Promise<readonly Child<unknown>[] | undefined> {
  try {
    const { children, stats, values } = await caller.read({ ...budget.limits, ...level }, () =>
      operations.listWithData(caller.chroot.resolve(parent)),
    )
    const sorted = [...children.entries()].toSorted(([, a], [, b]) => (a < b ? -1 : 1))
    return sorted.map(([at, name]) => {
      const path = childPath(parent, name)
      return { name, path, value: codecs.decode(path, values[at] ?? null, codec), stat: stats[at]! }
    })
  } catch (error) {
    if (error instanceof ZooKeeperError && fallbackCodes.has(error.code)) return undefined
    throw error
  }
}

async function readInChunks(reading: Reading, path: string): Promise<readonly Child<unknown>[]> {
  const { caller, budget, level } = reading
  const node = caller.chroot.resolve(path)
  const names = await caller.read({ ...budget.limits, ...level }, () =>
    operations.getChildren(node, false),
  )
  const chunks = chunksOf(names.toSorted(), node.server)
  const read: (readonly Child<unknown>[])[] = []
  for (let at = 0; at < chunks.length; at += chunksAtOnce) {
    const some = chunks.slice(at, at + chunksAtOnce)
    read.push(...(await Promise.all(some.map((chunk) => readChunk(reading, path, chunk)))))
  }
  return read.flat()
}

interface Reading {
  readonly caller: Caller
  readonly codecs: PathCodecs
  readonly budget: CallBudget
  readonly level: Pick<ReadOptions, 'read'>
  readonly codec: CodecOption<ClientCodec>['codec']
}

async function readChunk(
  reading: Reading,
  parent: string,
  names: readonly string[],
): Promise<readonly Child<unknown>[]> {
  const { caller, budget, level } = reading
  const reads = names.map((name) => {
    const { server } = caller.chroot.resolve(childPath(parent, name))
    return { type: OpCode.getData, path: server, watch: false } as const
  })
  try {
    const results = await caller.read({ ...budget.limits, ...level }, () =>
      operations.multiRead(reads),
    )
    return names.flatMap((name, i) => childOf(reading, childPath(parent, name), name, results[i]))
  } catch (error) {
    if (!isBatchTooLarge(error) || names.length === 1) throw error
    const middle = names.length >> 1
    const first = await readChunk(reading, parent, names.slice(0, middle))
    return [...first, ...(await readChunk(reading, parent, names.slice(middle)))]
  }
}

function childOf(
  { codecs, codec }: Reading,
  path: string,
  name: string,
  result: MultiResult | undefined,
): readonly Child<unknown>[] {
  if (result?.type === OpCode.getData)
    return [{ name, path, value: codecs.decode(path, result.data, codec), stat: result.stat }]
  const code = result?.type === -1 ? errorCodeOf(result.err) : 'MarshallingError'
  if (code === 'NoNode') return []
  throw new ZooKeeperError(code, { op: 'multiRead', path })
}

function chunksOf(names: readonly string[], parent: string): readonly (readonly string[])[] {
  const chunks: string[][] = []
  let chunk: string[] = []
  let bytes = 0
  const bytesFixed = readBytesFixed + utf8Length(parent) + 1
  for (const name of names) {
    const nameBytes = bytesFixed + utf8Length(name)
    if (chunk.length >= childrenAtOnce || bytes + nameBytes > requestBytesMax) {
      chunks.push(chunk)
      chunk = []
      bytes = 0
    }
    chunk.push(name)
    bytes += nameBytes
  }
  if (chunk.length > 0) chunks.push(chunk)
  return chunks
}
