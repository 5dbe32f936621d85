/** Point-in-time restores from the logs of a simulated partitioned ensemble. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { listLogs } from '@quorate/log/disk/data-directories'
import { CreateMode } from '@quorate/protocol/client/create-mode'
import { Preparer } from '../../../../tree/src/prepare/preparer.ts'
import type { Commit } from '../../../src/partitions/model/combined-chronicle.ts'
import { create } from '../../../src/partitions/workload/areas.ts'
import type { Recording } from './recording.ts'
import { a, b, backUpInMoves, moveAround, record, replaceGroup } from './scripts.ts'
import { multiRequest } from '@quorate/protocol/client/multi-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { encode } from '@quorate/protocol/jute/codec'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'

const alone = { isStandalone: true }

function isMoveStep({ control }: Commit): boolean {
  return control !== undefined && [...control.copies, ...control.units].length > 0
}

function remove({ disk }: Recording, pattern: RegExp): void {
  for (const path of disk.paths) if (pattern.test(path)) disk.remove(path)
}

test('a restore to each step of a move has every unit as it was then', async () => {
  const recording = await record(alone, moveAround)
  const [{ path: backup, timeMs }] = recording.backups
  const times = recording.times(timeMs, isMoveStep)
  assert.ok(times.length > 40)
  for (const [i, toTimeMs] of times.entries()) {
    const { groups } = await recording.check({ backup, toTimeMs, isStored: i % 8 === 0 })
    assert.ok(groups.every(({ stoppedBy }) => stoppedBy === undefined))
  }
  await recording.check({ backup })
  await assert.rejects(recording.restore({ backup, toTimeMs: timeMs - 50 }), /newer than/)
  await assert.rejects(
    recording.restore({ backup, toTimeMs: timeMs + 60_000 }),
    /root group end at/,
  )
})

test('a backup from any step of a move is continued by the logs', async () => {
  const steps = ['stage', 'import', 'freeze', 'seal', 'commit', 'release', 'activate', 'purge']
  const recording = await record(alone, (each) => backUpInMoves(each, steps))
  assert.equal(recording.backups.length, steps.length + 1)
  for (const { path: backup, timeMs } of recording.backups)
    for (const toTimeMs of [timeMs, timeMs + 30, timeMs + 90])
      await recording.check({ backup, toTimeMs })
})

test('the logs of a removed group are needed only until its units have left', async () => {
  const recording = await record(alone, replaceGroup)
  const [{ path: backup }] = recording.backups
  const [before, after] = ['before', 'after'].map(
    (name) => recording.bed.chronicle.tree.nodes.get(`${a}/${name}`)!.ctime,
  )
  await recording.check({ backup, toTimeMs: before })
  remove(recording, /groups\/1\//)
  const { groups } = await recording.check({ backup, toTimeMs: after })
  assert.deepEqual(
    groups.map(({ group }) => group),
    [0, 2, 3],
  )
  await assert.rejects(recording.restore({ backup, toTimeMs: before }), {
    code: 'BACKUP_LOG_GAP',
    message: /^The logs of group 1 are missing.* in groups\/1\. If the group has been removed/,
  })
})

test('a log that lacks a file, or ends too early, is refused with its group', async () => {
  const recording = await record(alone, async (_, client) => {
    // A log file has 64 KiB.
    for (let i = 0; i < 8; i++) await client.insist(create(`${b}/${i}`, 0, 'x'.repeat(30_000)))
  })
  const { disk } = recording
  const [{ path: backup }] = recording.backups
  const toTimeMs = recording.bed.chronicle.tree.nodes.get(`${b}/7`)!.ctime
  const logs = disk.paths.filter((path) => path.includes('groups/2/version-2/log.'))
  assert.ok(logs.length >= 3)
  for (const path of logs) {
    disk.rename(path, '/aside')
    for (const limit of [{ toTimeMs }, {}])
      await assert.rejects(recording.restore({ backup, ...limit }), {
        code: 'BACKUP_LOG_GAP',
        message: /^The logs of group 2 /,
      })
    disk.rename('/aside', path)
  }
  await recording.check({ backup, toTimeMs })
})

test('without a limit, a stale log is refused if another server has later ones', async () => {
  const recording = await record(alone, async (_, client) => {
    for (let i = 0; i < 8; i++) await client.insist(create(`/outside${i}`, 0, 'x'.repeat(30_000)))
  })
  const { disk } = recording
  const [{ path: backup }] = recording.backups
  const logs = listLogs(disk, '/logs/1/version-2')
  disk.remove(logs.at(-2)!.path)
  disk.install(`/logs/2/version-2/${logs.at(-1)!.name}`, disk.contents(logs.at(-1)!.path))
  disk.remove(logs.at(-1)!.path)
  await assert.rejects(recording.restore({ backup }), {
    code: 'BACKUP_LOG_GAP',
    message: /^The logs of the root group in \/logs\/1.*\/logs\/2\/version-2 has later ones/,
  })
})

test("a data directory's own snapshots replace the backup", async () => {
  const recording = await record({ ...alone, settings: { snapCount: 30 } }, moveAround)
  let restoredCount = 0
  for (const toTimeMs of recording.times(0, isMoveStep).slice(-24)) {
    const refusal = await recording.check({ toTimeMs }).then(
      () => void restoredCount++,
      (error: Error) => error,
    )
    // The server has purged its older files.
    if (refusal !== undefined) assert.match(String(refusal), /^BackupError: .*(no snapshot|move)/)
  }
  assert.ok(restoredCount > 4)
  await recording.check({})
})

for (const moved of [a, b])
  test(`a slice of 0.7.0 that spans two units is restored after ${moved} has left`, async (t) => {
    const recording = await record(alone, async ({ bed }) => {
      await bed.move(b, 1)
      const owner = bed.connect()
      const paths = [`${a}/e`, `${b}/e`]
      for (const path of paths) await owner.insist(create(path, CreateMode.ephemeral))
      // No request may span units, so the leader logs the slice in place of a multi, whose client never reads the reply.
      const prepare = t.mock.method(Preparer.prototype, 'prepareMulti')
      prepare.mock.mockImplementationOnce(function (this: Preparer, _reader, context, writer) {
        owner.process.host.pause()
        const slice = paths.map((path) => ({ type: OpCode.delete, path, version: -1 }))
        this.prepareMulti(new JuteReader(encode(multiRequest, slice)), context, writer)
      })
      const deletion = { type: 'delete', path: paths[0], version: -1 } as const
      void owner.ask({ type: 'multi', operations: [deletion, deletion] })
      await bed.until(() => bed.chronicle.tree.ephemeralsOf(owner.session!)[0])
      await bed.move(moved, 0)
    })
    await recording.check({ backup: recording.backups[0].path })
  })
