/** Nodes that are written once, so that the tree is larger than the smallest cache and takes a while to copy. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { getDataResponse, pathWatchRequest } from '@quorate/protocol/client/client-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { decode } from '@quorate/protocol/jute/codec'
import { RawSession } from '../../harness/raw-session.ts'

export const storedMode: readonly string[] = [
  'quorate.storage=rocksdb',
  'quorate.storage.cacheMb=1',
]

const pipelineDepth = 200

export class Ballast {
  readonly #paths: readonly string[]
  readonly #dataBytes: number

  constructor(root: string, count: number, dataBytes = 300) {
    this.#dataBytes = dataBytes
    this.#paths = [root, ...Array.from({ length: count }, (_, i) => `${root}/${i}`)]
  }

  async write(port: number): Promise<void> {
    const session = await RawSession.open(port)
    for (const paths of this.#batches()) {
      for (const path of paths) session.sendCreate(path, dataOf(path, this.#dataBytes))

      for (const path of paths) assert.equal((await session.reply()).err, 0, path)
    }
    await session.close()
  }

  async verify(port: number): Promise<void> {
    const session = await RawSession.open(port)
    for (const paths of this.#batches()) {
      for (const path of paths)
        session.send(OpCode.getData, pathWatchRequest, { path, watch: false })
      for (const path of paths) {
        const { err, body } = await session.reply()
        assert.equal(err, 0, path)
        assert.ok(dataOf(path, this.#dataBytes).equals(decode(getDataResponse, body).data!), path)
      }
    }
    await session.close()
  }

  *#batches(): Generator<readonly string[]> {
    for (let at = 0; at < this.#paths.length; at += pipelineDepth)
      yield this.#paths.slice(at, at + pipelineDepth)
  }
}

/** It cannot be compressed. */
function dataOf(path: string, outputLength: number): Buffer {
  return createHash('shake128', { outputLength }).update(path).digest()
}
