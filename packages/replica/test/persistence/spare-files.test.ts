import assert from 'node:assert/strict'
import { test } from 'node:test'
import { readEpoch } from '@quorate/log/disk/epoch-files'
import { MemoryDisk, type MemoryDiskOptions } from '@quorate/log/disk/memory-disk'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { VirtualTime } from '../../../consensus/test/world/virtual-time.ts'
import { DeferredDisk } from '../../../log/test/disk/deferred-disk.ts'
import { folder, holdSyncs, started } from './disk-ledger-fixture.ts'

const spare = `${folder}/acceptedEpoch.next.tmp`

/** A member in epoch 9, whose next epoch is one digit longer. */
function memberOf(options: MemoryDiskOptions = {}, disk = new MemoryDisk(options)) {
  const time = new VirtualTime()
  const backgroundDisk = new DeferredDisk(disk)
  const { ledger } = started(disk, { backgroundDisk, after: (ms, run) => time.after(ms, run) })
  for (const name of ['acceptedEpoch', 'currentEpoch'] as const)
    ledger.writeEpoch(name, 9, () => {})
  const idle = (): void => {
    time.run(1_000)
    backgroundDisk.finish()
  }
  /** Checks that the epoch survives a power failure, and returns the number of files that were fsynced for it. */
  const accept = (epoch: number): number => {
    const before = disk.syncCount
    ledger.writeEpoch('acceptedEpoch', epoch, () => disk.crash())
    assert.equal(ledger.acceptedEpoch, epoch)
    assert.equal(readEpoch(disk, folder, 'acceptedEpoch'), epoch)
    return disk.syncCount - before
  }
  return { disk, time, backgroundDisk, ledger, idle, accept }
}

for (const [name, epoch, syncCount, change] of [
  ['the next epoch needs only the fsync of the directory', 10, 0, () => {}],
  ['another epoch does not use the spare', 11, 1, () => {}],
  ['a deleted spare is not used', 10, 1, (disk) => disk.remove(spare)],
  ['a changed spare is not used', 10, 1, (disk) => disk.install(spare, utf8Encode('100'))],
] satisfies [string, number, number, (disk: MemoryDisk) => void][])
  test(name, () => {
    const { disk, idle, accept } = memberOf()
    idle()
    change(disk)
    assert.equal(accept(epoch), syncCount)
  })

test('a spare whose fsync has failed is not used, and fails nothing', () => {
  let isBroken = false
  const { idle, accept } = memberOf({ failsSync: () => isBroken })
  isBroken = true
  idle()
  isBroken = false
  assert.equal(accept(10), 1)
})

for (const isKilled of [false, true])
  test(`a spare that awaits its fsync is not used ${isKilled ? 'after a kill' : 'or waited for'}`, () => {
    const member = memberOf()
    holdSyncs(member.disk, (path) => path === spare)
    member.idle()
    if (isKilled) member.disk.kill()
    assert.equal((isKilled ? memberOf({}, member.disk) : member).accept(10), 1)
  })

test('a power failure before the directory is fsynced leaves the old or the new epoch', () => {
  const epochs = [0.01, 0.3, 0.6, 1].map((survival) => {
    const { disk, ledger, idle } = memberOf({ random: () => survival })
    idle()
    disk.syncNames = () => disk.crash()
    ledger.writeEpoch('acceptedEpoch', 10, () => assert.fail('the write was confirmed'))
    return readEpoch(disk, folder, 'acceptedEpoch')
  })
  assert.deepEqual(new Set(epochs), new Set([9, 10]))
})

test('another link to an earlier spare keeps its contents', () => {
  const { disk, idle } = memberOf()
  disk.install(spare, utf8Encode('7'))
  const link = disk.openForRead(spare)
  idle()
  assert.deepEqual([link.size(), disk.contents(spare).length], [1, 2])
})

test('no spare is begun once the next election has stored an epoch', () => {
  const { disk, ledger, idle } = memberOf()
  ledger.writeEpoch('acceptedEpoch', 10, () => {})
  idle()
  assert.equal(disk.has(spare), false)
})

test('a history that has failed writes nothing to a spare that it was opening', () => {
  let isBroken = false
  const { disk, time, ledger, idle } = memberOf({ failsSync: () => isBroken })
  time.run(1_000)
  isBroken = true
  ledger.writeEpoch('acceptedEpoch', 10, () => {})
  idle()
  assert.equal(disk.contents(spare).length, 0)
})
