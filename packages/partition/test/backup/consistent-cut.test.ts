import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Clock } from '@quorate/consensus/engine/peer-link'
import type { BackupParts } from '../../src/backup/backup-calls.ts'
import { openConsistentImage } from '../../src/backup/consistent-cut.ts'
import type { BackupQueries, CallName } from '../../src/model/commands.ts'
import type { UnitRecord } from '../../src/model/records.ts'
import { UnitExporter } from '../../src/transfer/unit-exporter.ts'
import { aclList, readAcl } from '@quorate/protocol/client/acl'
import { CreateMode } from '@quorate/protocol/client/create-mode'
import { statPersistedLength } from '@quorate/protocol/client/stat'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import type { SnapshotImage } from '@quorate/tree/snapshot/snapshot-image'
import { Tree } from '@quorate/tree/tree'
import { ImageQueries, imageLeaseMs } from '../../src/backup/image-queries.ts'
import { GroupTree, subtreeAt } from '../transfer/group-tree.ts'

/** Groups that answer the calls of a backup. Timers run only when the test says so, except the short ones between attempts. */
class Ensemble {
  readonly trees = [new GroupTree(), new GroupTree(true), new GroupTree()]
  readonly units = new Map<string, UnitRecord>()
  readonly paused = new Set<number>()
  readonly timers = new Map<() => void, number>()
  /** The number of pauses of group 1 that end early. */
  brokenCount = 0
  readonly clock: Clock = {
    nowMs: 0,
    after: (delayMs, run) => {
      if (delayMs < imageLeaseMs && delayMs % 500 === 0 && delayMs !== imageLeaseMs / 4)
        queueMicrotask(run)
      else this.timers.set(run, delayMs)
      return { cancel: () => void this.timers.delete(run) }
    },
  }
  readonly images = this.trees.map(({ tree }) => {
    const openImage = (ready: (image: SnapshotImage) => void): { cancel(): void } => {
      ready(tree.openImage())
      return { cancel() {} }
    }
    return new ImageQueries({ tree, openImage, deferSnapshots() {} }, this.clock)
  })
  readonly parts: BackupParts = {
    environment: { serverId: 1, clock: this.clock, random: () => 0.5 },
    placement: {
      layout: { version: 1, patterns: ['/t/*'], nextGroupId: 3 },
      groups: [],
      units: this.units,
    },
    groups: {
      barrier: (_group, done) => queueMicrotask(() => done(true)),
      call: (group, name, args, done) =>
        queueMicrotask(() => done(this.#answer(group, name, args as never) as never)),
    },
  }

  /** Copies the unit from the root group. */
  copy(unit: string, to: number): void {
    const exporter = new UnitExporter(this.trees[0].tree, unit)
    while (!exporter.isDrained)
      this.trees[to].change({ page: { unit, bytes: exporter.nextPage() } })
    exporter.close()
    this.trees[to].apply()
  }

  #answer(group: number, name: CallName, args: never): unknown {
    const value = { pausedAt: this.trees[group].tree.position }
    if (name === 'pauseWrites') this.paused.add(group)
    else if (name === 'resumeWrites') {
      this.paused.delete(group)
      if (group === 1 && this.brokenCount-- > 0)
        return { ok: false, refusal: 'stale', message: 'the pause has ended' }
    } else {
      if (name === 'openImage') assert.equal(this.paused.size, 3)
      return this.images[group].table[name as keyof BackupQueries].run(args, assert.ifError)
    }
    return { ok: true, value }
  }
}

/** One unit has moved, one is committed but not purged, one is being copied, and one has stayed. */
function ensembleInMidMove(): { ensemble: Ensemble; expected: Map<string, unknown> } {
  const ensemble = new Ensemble()
  const [root, one] = ensemble.trees
  root.openSession(1).create('/t', '/plain', '/zookeeper/partitions2')
  for (const unit of ['/t/moved', '/t/committed', '/t/copying', '/t/stayed']) {
    root.create(unit, `${unit}/a`)
    root.write({ kind: 'create', path: `${unit}/e`, flags: CreateMode.ephemeral, acl: readAcl })
    root.write({ kind: 'create', path: `${unit}/big`, data: new Uint8Array(300_000).fill(7) })
  }
  const expected = subtreeAt(root.apply().tree, '/')
  for (const group of ensemble.trees) group.change({ changes: [['key', 1]] }).apply()
  one.change({ zxidOffset: 1_000 })
  ensemble.copy('/t/moved', 1)
  root.change({ purge: { unit: '/t/moved', keepsTop: true } }).apply()
  ensemble.copy('/t/committed', 2)
  ensemble.copy('/t/copying', 1)
  for (const [name, group] of Object.entries({ moved: 1, committed: 2, copying: 0 }))
    ensemble.units.set(`/t/${name}`, { group, changedAt: 1 })
  return { ensemble, expected }
}

function load(reader: JuteReader, zxid: number): Tree {
  const tree = new Tree({ extendedTypesEnabled: true })
  const loader = tree.loader()
  for (let left = reader.readInt(); left > 0; left--)
    loader.addSession(reader.readSessionId(), reader.readInt())
  for (let left = reader.readInt(); left > 0; left--)
    loader.addAcl(reader.readLong(), aclList.decode(reader)!)
  for (let start = reader.position; reader.readString() !== '/'; start = reader.position) {
    const pathEnd = reader.position
    const dataStart = reader.skipBuffer() < 0 ? -1 : pathEnd + 4
    const dataEnd = reader.position
    const aclId = reader.readLong()
    loader.addNode(reader.bytes, start + 4, pathEnd, dataStart, dataEnd, aclId, reader.position)
    reader.position += statPersistedLength
  }
  loader.finish(zxid)
  return tree
}

test('the merged image is the unpartitioned tree at the cut, whatever is written later', async () => {
  const { ensemble, expected } = ensembleInMidMove()
  ensemble.brokenCount = 1
  const image = await openConsistentImage(ensemble.parts)
  assert.equal(ensemble.paused.size, 0)
  assert.equal(image.zxid, ensemble.trees[1].tree.position)
  ensemble.trees[0].create('/later')
  ensemble.trees[1].create('/t/moved/later')
  ensemble.trees[2].create('/t/committed/later')
  const writer = new JuteWriter()
  do await image.fill()
  while (image.writeNext(writer))
  image.close()
  const tree = load(new JuteReader(writer.written()), image.zxid)
  assert.deepEqual(subtreeAt(tree, '/'), expected)
  assert.deepEqual({ ...tree.digest }, { ...image.digest })
  assert.deepEqual([tree.timeoutMsBySession.size, tree.ephemeralCount], [1, 4])
  assert.equal(ensemble.timers.size, 0)
})

test("a group's own image carries its control table", () => {
  const { tree } = ensembleInMidMove().ensemble.trees[1]
  const image = tree.openImage()
  const writer = new JuteWriter()
  while (image.writeNext(writer, 4_096));
  const { control, position } = load(new JuteReader(writer.written()), image.zxid)
  assert.deepEqual([control.get('key'), position], [1, tree.position])
})

test('a cut whose pause keeps breaking fails, and leaves nothing paused or open', async () => {
  const { ensemble } = ensembleInMidMove()
  ensemble.brokenCount = Infinity
  await assert.rejects(openConsistentImage(ensemble.parts), {
    code: 'PARTITION_BACKUP_FAILED',
    message: 'group 1: the pause has ended',
  })
  assert.deepEqual([ensemble.paused.size, ensemble.timers.size], [0, 0])
})

test('an image whose reader falls silent is closed, and the backup fails', async () => {
  const { ensemble } = ensembleInMidMove()
  const image = await openConsistentImage(ensemble.parts)
  for (const [run, delayMs] of ensemble.timers) if (delayMs === imageLeaseMs) run()
  await assert.rejects(image.fill(), /no longer has the image/)
})
