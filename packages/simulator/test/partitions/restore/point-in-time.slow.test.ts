/** Point-in-time restores of simulated ensembles with elections, clocks that differ, and groups that only some servers host. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { consensusNames } from '@quorate/consensus/engine/engine'
import { listLogs } from '@quorate/log/disk/data-directories'
import { epochOf } from '@quorate/protocol/txn/zxid'
import { create } from '../../../src/partitions/workload/areas.ts'
import { a, b, moveAround, record, underLoad } from './scripts.ts'

/** At most `count` of the times, evenly spread. */
function sample(times: readonly number[], count: number): number[] {
  return times.filter((_, i) => i % Math.ceil(times.length / count) === 0)
}

for (const [i, consensus] of consensusNames.entries())
  test(`leaders that crash during moves leave logs that restore: ${consensus}`, async () => {
    const storage = i === 1 ? 'stored' : 'memory'
    const recording = await record({ consensus, storage }, async (each) => {
      const { bed } = each
      await underLoad(each, async () => {
        const crash = (step: string): void => {
          if (step !== 'drain') return
          bed.stepObservers.delete(crash)
          void bed.sleep(1).then(() => bed.leaderOf(2)?.end(true))
        }
        bed.stepObservers.add(crash)
        await bed.move(a, 2)
        await bed.move(b, 1)
      })
    })
    const [{ path: backup, timeMs }] = recording.backups
    for (const toTimeMs of sample(recording.times(timeMs), 12))
      await recording.check({ backup, toTimeMs })
    await recording.check({ backup, isStored: true })
  })

test('a later change of a Raft leader does not look like a clock that went back', async () => {
  const recording = await record({ consensus: 'raft' }, async ({ bed }, client) => {
    await client.insist(create(`${a}/early`))
    await bed.sleep(700)
    await client.insist(create(`${a}/late`))
    for (const server of bed.servers) server.end(false)
    await client.insist(create(`${a}/last`))
  })
  const [{ path: backup, timeMs }] = recording.backups
  const { groups } = await recording.check({ backup, toTimeMs: recording.times(timeMs + 1)[0] })
  assert.deepEqual(
    groups.filter(({ hasClockGoneBack }) => hasClockGoneBack),
    [],
  )
})

test('a backup gets its images although every replica writes one snapshot after another', async () => {
  const settings = { snapCount: 4, snapshotSliceBytes: 100, snapshotPauseUs: 100_000 }
  const recording = await record({ settings }, (each) =>
    underLoad(each, async () => {
      await each.bed.sleep(2_000)
      await each.backUp()
    }),
  )
  assert.equal(recording.backups.length, 2)
})

test('an archive whose root log ends before the recorded end has a gap', async () => {
  const recording = await record({}, async () => {})
  const [{ path: backup, timeMs }] = recording.backups
  const request = { backup, toTimeMs: timeMs + 60_000 }
  await assert.rejects(recording.restore(request), { code: 'BACKUP_POINT_UNREACHABLE' })
  const completeZxids = { 0: Number.MAX_SAFE_INTEGER }
  await assert.rejects(recording.restore({ ...request, completeZxids }), { code: 'BACKUP_LOG_GAP' })
})

for (const offsetsMs of [
  [0, 40, -40],
  [0, -40, 40],
  [40, 0, -20],
  [-40, 0, 20],
])
  test(`clock offsets of ${offsetsMs.join(', ')} ms tear no move`, async () => {
    // With one replica each, the groups have different leaders, and no server has all logs.
    const recording = await record({ partitions: { replicas: 1 } }, async (each, client) => {
      const { bed } = each
      for (const [group, offsetMs] of offsetsMs.entries())
        bed.leaderOf(group)!.host.wallOffsetMs = offsetMs
      await bed.sleep(100)
      await moveAround(each, client)
    })
    const [{ path: backup, timeMs }] = recording.backups
    let stopCount = 0
    const times = recording.times(
      timeMs + 1,
      ({ control }) => [...(control?.copies ?? [])].length > 0,
    )
    for (const toTimeMs of sample(times, 64)) {
      const { groups } = await recording.check({ backup, toTimeMs }, 80)
      stopCount += groups.filter(({ stoppedBy }) => stoppedBy !== undefined).length
    }
    assert.ok(stopCount > 0)
    for (const id of [1, 2, 3])
      await assert.rejects(
        recording.restore({ backup, directories: [`/logs/${id}`] }),
        /The logs of group [12] are missing/,
      )
  })

test('logs that are stale, or lack the end of an epoch, are passed over or refused', async () => {
  const recording = await record({}, async (each, client) => {
    const { bed, disk } = each
    const writeBig = async (name: string): Promise<void> => {
      // A log file has 64 KiB.
      for (let i = 0; i < 3; i++)
        await client.insist(create(`${b}/${name}${i}`, 0, 'x'.repeat(40_000)))
    }
    await writeBig('first')
    each.copyLogs()
    for (const path of disk.pathsBelow('/logs/1'))
      disk.install(path.replace('/logs/1', '/stale'), disk.contents(path).slice())
    await writeBig('second')
    await bed.sleep(700)
    for (const server of bed.servers) server.end(false)
    await client.insist(create(`${a}/later`))
    await client.insist(create(`${b}/later`))
    await bed.move(a, 2)
  })
  const { disk } = recording
  const [{ path: backup }] = recording.backups
  await recording.check({ backup, directories: ['/stale', '/logs/2'] })
  for (const path of disk.pathsBelow('/logs/3/groups'))
    disk.install(path.replace('/logs/3', '/groups-only'), disk.contents(path))
  await assert.rejects(
    recording.restore({ backup, directories: ['/stale', '/groups-only'] }),
    /The logs of the root group in \/stale.* shows a later move/,
  )
  const logs = listLogs(disk, '/logs/2/groups/2/version-2')
  disk.remove(logs.findLast(({ zxid }) => epochOf(zxid) === epochOf(logs[0].zxid))!.path)
  await assert.rejects(
    recording.restore({ backup, directories: ['/logs/2'] }),
    /The logs of group 2 .* at the end of that epoch/,
  )
})
