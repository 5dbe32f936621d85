import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MemoryDisk } from '@quorate/log/disk/memory-disk'
import { rethrow } from '@quorate/log/disk/steps'
import { SnapshotWriter, writeSnapshot } from '@quorate/log/snapshot/snapshot-writer'
import { TxnLog } from '@quorate/log/txn-log/txn-log-writer'
import { openAcl } from '@quorate/protocol/client/acl'
import { OpCode } from '@quorate/protocol/client/op-code'
import { encode } from '@quorate/protocol/jute/codec'
import { txn } from '@quorate/protocol/txn/txn-records'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { recoverTree } from './recover-tree.ts'
import { resolveConfig } from '@quorate/config/server-config'
import { Tree } from '@quorate/tree/tree'

const directory = '/data/version-2'
const { config } = resolveConfig({ file: { path: 'test', text: 'dataDir=/data\nclientPort=0\n' } })

/** Creates a node, and returns the transaction with the tree's digest after it. */
function create(tree: Tree): Uint8Array {
  const zxid = tree.lastZxid + 1
  const type = OpCode.create
  const header = { clientId: 1n as SessionId, cxid: zxid, zxid, time: 1_000, type }
  const node = { path: `/n${zxid}`, data: null, acl: openAcl, ephemeral: false }
  const body = { type, ...node, parentCVersion: zxid }
  const bytes = encode(txn, { header, body, digest: undefined })
  tree.apply(bytes, 0, bytes.length)
  const { high, low } = tree.digest
  const treeDigest = (BigInt(high) << 32n) | BigInt(low >>> 0)
  return encode(txn, { header, body, digest: { version: 2, treeDigest } })
}

/** The files of an Apache server that wrote a fuzzy snapshot.1 while it applied transactions up to 4. */
function fuzzyData(spoil: (txns: Uint8Array[]) => void = () => {}): MemoryDisk {
  const disk = new MemoryDisk()
  const tree = new Tree({ extendedTypesEnabled: true })
  tree.createSystemNodes()
  const txns = [1, 2, 3, 4].map(() => create(tree))
  writeSnapshot(new SnapshotWriter(disk, directory, tree.openImage()), rethrow)
  disk.rename(`${directory}/snapshot.4`, `${directory}/snapshot.1`)
  txns.push(create(tree))
  spoil(txns)
  const log = new TxnLog(disk, directory, { preallocateBytes: 0 })
  txns.forEach((bytes, i) => log.append(i + 1, bytes))
  log.close(rethrow)
  return disk
}

async function mismatchesIn(disk: MemoryDisk): Promise<readonly number[]> {
  const zxids: number[] = []
  await recoverTree(config, disk, {
    digestMismatched: ({ zxid }) => void zxids.push(zxid),
    softQuotaExceeded() {},
  })
  return zxids
}

test('digests are not compared until the replay reaches the end of a fuzzy snapshot', async () => {
  assert.deepEqual(await mismatchesIn(fuzzyData()), [])
})

test('digests are compared from the last transaction of a fuzzy snapshot on', async () => {
  const spoilt = fuzzyData((txns) => {
    for (const bytes of txns) bytes[bytes.length - 1] ^= 1
  })
  assert.deepEqual(await mismatchesIn(spoilt), [4, 5])
})
