import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { test } from 'node:test'
import { gzipSync } from 'node:zlib'
import type { ByteSource } from '@quorate/log/disk/chunk-reader'
import { listSnapshots } from '@quorate/log/disk/data-directories'
import { MemoryDisk } from '@quorate/log/disk/memory-disk'
import { SnapshotWriter, writeSnapshot } from '@quorate/log/snapshot/snapshot-writer'
import { openAcl } from '@quorate/protocol/client/acl'
import { OpCode } from '@quorate/protocol/client/op-code'
import { encode } from '@quorate/protocol/jute/codec'
import { txn } from '@quorate/protocol/txn/txn-records'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { nativeDecompressor } from '../../src/platform/native-gzip.ts'
import { recoverTree } from './recover-tree.ts'
import { Tree } from '@quorate/tree/tree'
import * as fc from 'fast-check'
import { compressionOptions } from '../../src/storage/snapshot-manager.ts'
import { standaloneConfig } from '../server-fixture.ts'

const directory = '/data/version-2'
const notices = { digestMismatched: () => assert.fail('digest'), softQuotaExceeded() {} }

function configOf(method: string) {
  return standaloneConfig('/data', `snapshot.compression.method=${method}`)
}

function treeOf(values: readonly Uint8Array[]): Tree {
  const tree = new Tree({ extendedTypesEnabled: true })
  tree.createSystemNodes()
  values.forEach((data, i) => {
    const zxid = i + 1
    const type = OpCode.create
    const header = { clientId: 1n as SessionId, cxid: zxid, zxid, time: 1_000, type }
    const body = { type, path: `/n${i}`, data, acl: openAcl, ephemeral: false, parentCVersion: -1 }
    const bytes = encode(txn, { header, body, digest: undefined })
    tree.apply(bytes, 0, bytes.length)
  })
  return tree
}

async function diskWith(tree: Tree, method: string): Promise<MemoryDisk> {
  const disk = new MemoryDisk()
  const options = { ...compressionOptions(configOf(method)) }
  const writer = new SnapshotWriter(disk, directory, tree.openImage(), options)
  assert.ifError(await new Promise((resolve) => writeSnapshot(writer, resolve)))
  return disk
}

for (const [method, compression] of [
  ['', 'none'],
  ['gz', 'gz'],
  ['snappy', 'snappy'],
])
  test(`a value above 64 MiB loads again from a snapshot with compression ${compression}`, async () => {
    const tree = treeOf([randomBytes(300_000), Buffer.alloc(65 << 20, 'text'), Buffer.from('z')])
    const disk = await diskWith(tree, method)
    assert.equal(listSnapshots(disk, directory)[0].compression, compression)
    // The default jute.maxbuffer applies now: it limits requests, not what is stored.
    const recovered = await recoverTree(configOf(''), disk, notices)
    assert.deepEqual(recovered.recovery.reports, [])
    assert.deepEqual(recovered.tree.digest, tree.digest)
    assert.equal(recovered.tree.znodes.count, tree.znodes.count)
  })

test('a gz snapshot larger than 2 GiB is read in small pieces', async () => {
  const tree = treeOf([randomBytes(100_000)])
  const disk = await diskWith(tree, 'gz')
  const openForRead = disk.openForRead.bind(disk)
  const size = 2 ** 31 + 4_096
  let longestRead = 0
  // Zeros after a gzip stream are legal padding, and make the file large at no cost.
  disk.openForRead = (path) => {
    const file = openForRead(path)
    const read = file.read.bind(file)
    const realSize = file.size()
    file.size = () => size
    file.read = (target, start, end, position) => {
      longestRead = Math.max(longestRead, end - start)
      if (position < realSize) return read(target, start, end, position)
      target.fill(0, start, end)
      return Math.min(end - start, size - position)
    }
    return file
  }
  const recovered = await recoverTree(configOf('gz'), disk, notices)
  assert.deepEqual(recovered.tree.digest, tree.digest)
  assert.ok(longestRead <= 1 << 20, `a read of ${longestRead} bytes`)
})

function gunzipped(compressed: Uint8Array, pieceBytes: number): Buffer {
  let position = 0
  const source: ByteSource = {
    read(target, start, end) {
      const piece = compressed.subarray(position, position + Math.min(end - start, pieceBytes))
      target.set(piece, start)
      position += piece.length
      return piece.length
    },
  }
  const stream = nativeDecompressor.openGunzip!(source)
  const pieces: Buffer[] = []
  try {
    for (;;) {
      const piece = Buffer.alloc(7 * pieceBytes)
      const count = stream.read(piece, 0, piece.length)
      if (count === 0) return Buffer.concat(pieces)
      pieces.push(piece.subarray(0, count))
    }
  } finally {
    stream.close()
  }
}

test('a gzip stream gives the same bytes in any pieces, and a truncated one is refused', () => {
  const runs = fc.array(fc.tuple(fc.uint8Array({ minLength: 1 }), fc.nat(60_000)), { maxLength: 6 })
  fc.assert(
    fc.property(runs, fc.integer({ min: 1, max: 3_000 }), fc.nat(), (parts, pieceBytes, cut) => {
      const plain = Buffer.concat(parts.map(([pattern, length]) => Buffer.alloc(length, pattern)))
      const compressed = gzipSync(plain)
      assert.ok(gunzipped(compressed, pieceBytes).equals(plain))
      const truncated = compressed.subarray(0, 1 + (cut % (compressed.length - 1)))
      assert.throws(() => gunzipped(truncated, pieceBytes), /unexpected end of file/)
    }),
    { seed: 1, numRuns: 100 },
  )
})
