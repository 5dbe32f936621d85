/** `quorate snapshot`, on snapshots that Apache ZooKeeper wrote and its SnapshotFormatter printed in the time zone UTC. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, it } from 'node:test'
import { gzipSync } from 'node:zlib'
import { toolDisk } from '@quorate/data-tools/files/tool-disk'
import { SnapshotWriter, writeSnapshot } from '@quorate/log/snapshot/snapshot-writer'
import { openAcl } from '@quorate/protocol/client/acl'
import { OpCode } from '@quorate/protocol/client/op-code'
import { encode } from '@quorate/protocol/jute/codec'
import { adler32 } from '@quorate/protocol/platform/adler32'
import { txn, type TxnBody } from '@quorate/protocol/txn/txn-records'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { Tree } from '@quorate/tree/tree'
import { run } from '../../src/snapshot/snapshot-command.ts'
import { scratchFolder } from '../scratch-folder.ts'
import { fixture, fixturePath, jsonLines, runTool } from '../tool-run.ts'

const root = scratchFolder()

const exactPath = fixturePath('snapshot.a.from-3.9.6')
const exact = fixture('snapshot.a.from-3.9.6')
const fuzzyPath = fixturePath('snapshot.22.from-3.8.0')

function put(name: string, bytes: Uint8Array): string {
  const path = join(root, name)
  writeFileSync(path, bytes)
  return path
}

const snapshot = (...args: readonly string[]) => runTool(run, args)

/** Recomputes the checksums after the digest and after the final zxid. */
function resealed(bytes: Buffer): Buffer {
  const last = bytes.length - 13
  for (const seal of [last - 8 - 13, last]) {
    bytes.writeUInt32BE(adler32(1, bytes, 0, seal), seal + 4)
  }
  return bytes
}

/** Siblings have no order, and times depend on the time zone that the tests run in. */
function blocksOf(text: string): readonly string[] {
  const [first = '', ...blocks] = text.replaceAll(/time = .*/g, 'time').split('----\n')
  return [first, ...blocks.toSorted()]
}

describe('quorate snapshot', () => {
  it('prints what Apache prints', async () => {
    const plain = await snapshot(fuzzyPath)
    assert.deepEqual([plain.code, plain.notices], [0, []])
    assert.deepEqual(
      blocksOf(plain.output),
      blocksOf(fixture('snapshot.22.from-3.8.0.txt').toString()),
    )
    const withData = await snapshot(exactPath, '--data')
    assert.deepEqual(
      blocksOf(withData.output),
      blocksOf(fixture('snapshot.a.from-3.9.6.data.txt').toString()),
    )
  })

  it('prints JSON lines', async () => {
    const lines = jsonLines((await snapshot('--json', '--data', exactPath)).output)
    const ofType = (type: string) => lines.filter((line) => line['type'] === type)
    assert.equal(ofType('node').length, 11)
    const node = lines.find((line) => line['path'] === '/ttl')
    assert.deepEqual(
      [node?.['czxid'], node?.['ephemeralOwner'], node?.['data']],
      ['0x8', '0xff0000000000ea60', ''],
    )
    const restricted = lines.find((line) => line['path'] === '/ac')
    assert.deepEqual(restricted?.['acl'], [{ perms: 1, id: { scheme: 'ip', id: '127.0.0.1/8' } }])
    assert.deepEqual(ofType('session'), [
      { type: 'session', session: '0x100001bcf630001', timeoutMs: 10_000, ephemeralCount: 1 },
    ])
    assert.deepEqual(lines.at(-1), {
      type: 'snapshot',
      file: exactPath,
      zxid: '0xa',
      nodeCount: 11,
      sessionCount: 1,
    })
  })

  it('verifies seals, tree and digest, compressed or not', async () => {
    const empty = ['snapshot.0.gz', 'snapshot.0.snappy'].map(fixturePath)
    const { code, output, notices } = await snapshot('--verify', exactPath, fuzzyPath, ...empty)
    assert.deepEqual([code, notices], [0, []])
    assert.deepEqual(output.trimEnd().split('\n'), [
      `${exactPath}: zxid 0xa, 11 nodes, 1 sessions, seals match, digest 0x4da02386f matches`,
      `${fuzzyPath}: zxid 0x22, 32 nodes, 1 sessions, seals match, digest of zxid 0x23, which can be checked only after replaying the log to that zxid`,
      `${empty[0]}: zxid 0x0, 4 nodes, 0 sessions, seals match, no digest`,
      `${empty[1]}: zxid 0x0, 4 nodes, 0 sessions, seals match, no digest`,
    ])
  })

  it('reads a copy of any name', async () => {
    const copy = put('backup', gzipSync(exact))
    const { output } = await snapshot('--verify', '--json', copy)
    const [line] = jsonLines(output)
    assert.deepEqual([line?.['zxid'], line?.['digest']], ['0xa', 'matches'])
  })

  it('finds a digest that is not the one of the tree', async () => {
    // The snapshot ends at zxid a. If its name says the same, its digest is compared with its tree.
    const bytes = Buffer.from(exact)
    bytes[bytes.lastIndexOf(Buffer.from('04da02386f', 'hex')) + 4] ^= 1
    const wrong = put('snapshot.a', resealed(bytes))
    const { code, output, notices } = await snapshot('--verify', wrong)
    assert.equal(code, 1)
    assert.match(output, /digest 0x4da02386e differs from the tree's 0x4da02386f/)
    assert.match(notices[0] ?? '', /snapshot\.a: the tree's digest differs/)
  })

  it('prints what it can of a damaged file, and says where the damage is', async () => {
    const flipped = Buffer.from(exact)
    flipped[flipped.indexOf('/s1')] ^= 1
    const bad = put('snapshot.b', flipped)
    const cut = put('snapshot.c', exact.subarray(0, 600))
    for (const path of [bad, cut]) {
      const { code, output, notices } = await snapshot(path)
      assert.equal(code, 1)
      assert.match(output, /^ZNode Details \(count=\d+\):\n----\n\/\n {2}cZxid/)
      assert.doesNotMatch(output, /Session Details/)
      assert.match(notices[0] ?? '', /^quorate snapshot: .*snapshot\.[bc] at byte \d+: /)
      assert.equal((await snapshot('--verify', path)).code, 1)
    }
    const missing = await snapshot(join(root, 'missing'))
    assert.equal(missing.code, 1)
    assert.match(missing.notices[0] ?? '', /missing: it does not exist/)
  })

  it('prints nothing of what is no snapshot', async () => {
    const missing = await snapshot(join(root, 'missing'))
    assert.deepEqual([missing.code, missing.output], [1, ''])
    assert.match(missing.notices[0], /missing: it does not exist/)
  })

  it('sums up a subtree', async () => {
    const { output } = await snapshot(exactPath, '--summary')
    assert.equal(
      output,
      ' /\n   children: 10\n   data: 4\n-- /zookeeper\n--   children: 2\n--   data: 0\n',
    )
    const json = await snapshot(exactPath, '--json', '--summary', '/zookeeper')
    assert.deepEqual(jsonLines(json.output), [
      { file: exactPath, path: '/zookeeper', level: 0, descendantCount: 2, dataBytes: 0 },
    ])
    const nowhere = await snapshot(exactPath, '--summary', '/nowhere')
    assert.equal(nowhere.code, 1)
    assert.match(nowhere.notices[0] ?? '', /has no node "\/nowhere"/)
  })

  it('sums up a snapshot that was written while its tree changed', async () => {
    const tree = new Tree({ extendedTypesEnabled: true })
    tree.createSystemNodes()
    for (const path of ['/a', '/a/x', '/b', '/b/y']) apply(tree, { type: OpCode.create, path })
    const image = tree.openImage()
    // It is written before the nodes that come first, and apart from those below it.
    apply(tree, { type: OpCode.setData, path: '/b' })
    const writer = new SnapshotWriter(toolDisk, root, image)
    await new Promise<void>((resolve, reject) =>
      writeSnapshot(writer, (error) => (error === undefined ? resolve() : reject(error))),
    )
    const { output, notices } = await snapshot(join(root, 'snapshot.4'), '--json', '--summary')
    assert.deepEqual(notices, [])
    assert.deepEqual(
      jsonLines(output).map(({ path, descendantCount }) => [path, descendantCount]),
      [
        ['/', 7],
        ['/a', 1],
        ['/b', 1],
        ['/zookeeper', 2],
      ],
    )
  })

  it('verifies a snapshot of a partitioned server, and finds damage in its control table', async () => {
    const tree = new Tree({ extendedTypesEnabled: true })
    tree.createSystemNodes()
    const header = { clientId: 0n as SessionId, cxid: 1, zxid: 1, time: 0, type: OpCode.partition }
    const body: TxnBody = {
      type: OpCode.partition,
      changes: [{ key: 'unit//t/a', json: '{"group":1}' }],
      zxidOffset: 0,
      cleanUp: 0n as SessionId,
      unit: '',
      page: null,
      purgeCount: 0,
      keepsTop: false,
      result: 'null',
    }
    const bytes = encode(txn, { header, body, digest: undefined })
    tree.apply(bytes, 0, bytes.length)
    const verify = async () => {
      const writer = new SnapshotWriter(toolDisk, root, tree.openImage())
      await new Promise<void>((resolve, reject) =>
        writeSnapshot(writer, (error) => (error === undefined ? resolve() : reject(error))),
      )
      return await snapshot('--verify', join(root, `snapshot.${tree.lastZxid}`))
    }
    const healthy = await verify()
    assert.deepEqual([healthy.code, healthy.notices], [0, []])
    apply(tree, { type: OpCode.setData, path: '/zookeeper/partitions' })
    const damaged = await verify()
    assert.equal(damaged.code, 1)
    assert.match(damaged.notices[0] ?? '', /does not hold JSON/)
  })

  it('refuses wrong arguments with 2', async () => {
    assert.equal((await snapshot('--verify')).code, 2)
  })
})

function apply(tree: Tree, { type, path }: { readonly type: 1 | 5; readonly path: string }): void {
  const zxid = tree.lastZxid + 1
  const header = { clientId: 1n as SessionId, cxid: 1, zxid, time: 1_000, type }
  const data = Buffer.from('x')
  const body: TxnBody =
    type === OpCode.create
      ? { type, path, data, acl: openAcl, ephemeral: false, parentCVersion: -1 }
      : { type, path, data, version: 1 }
  const bytes = encode(txn, { header, body, digest: undefined })
  tree.apply(bytes, 0, bytes.length)
}
