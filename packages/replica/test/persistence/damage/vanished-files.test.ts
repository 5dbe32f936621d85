import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  hasVanishedFile,
  isVolumeGone,
  type ListedLedger,
} from '../../../src/persistence/damage/vanished-files.ts'

const logs = (...zxids: number[]) =>
  zxids.map((zxid) => ({ zxid, name: `log.${zxid}`, path: `log.${zxid}` }))
const whole: ListedLedger = {
  snapshotZxid: 4,
  logs: logs(1, 5, 7),
  earlierLogs: logs(1, 5, 7),
  openLog: 'log.7',
  durableZxid: 9,
}
const closed = { openLog: undefined, logs: [], earlierLogs: [] }

const listings: [what: string, listed: Partial<ListedLedger>, hasVanished: boolean][] = [
  ['nothing', {}, false],
  ['a log before the snapshot', { logs: logs(5, 7) }, false],
  ['a log after the snapshot', { logs: logs(1, 7) }, true],
  ['the open log', { logs: logs(1, 5), earlierLogs: [] }, true],
  ['all snapshots', { snapshotZxid: undefined }, true],
  ['all logs after the snapshot', closed, true],
  ['all logs that the snapshot covers', { ...closed, snapshotZxid: 9 }, false],
]
for (const [what, listed, hasVanished] of listings)
  test(`the removal of ${what} is ${hasVanished ? 'a loss' : 'harmless'}`, () =>
    assert.equal(hasVanishedFile({ ...whole, ...listed }), hasVanished))

/** Each directory is `device:inode`, with `+` if it is new. */
const chain = (text: string) =>
  text.split(' ').map((each) => {
    const [device, inode] = each.replace('+', '').split(':').map(BigInt)
    return { device, inode, createdAtMs: each.endsWith('+') ? 2 : 0 }
  })

const chains: [what: string, before: string, now: string, isGone: boolean][] = [
  ['an unchanged path', '1:2 2:2 2:5', '1:2 2:2 2:5', false],
  ['a deleted directory', '1:2 1:3 1:5', '1:2', false],
  ['an emptied volume', '1:2 2:2 2:5', '1:2 2:2', false],
  ['a directory that was created again', '1:2 1:3 1:5', '1:2 1:9+', false],
  ['a new volume', '1:2 2:2 2:5', '1:2 3:2', false],
  ['a mount point', '1:2 2:2 2:5', '1:2 1:7', true],
  ['a removed mount point', '1:2 2:2 2:5', '1:2', true],
  ['a new directory in a mount point', '1:2 2:2 2:5', '1:2 1:7 1:8+', true],
  ['the mount point of a bind mount', '1:2 1:3 1:5', '1:2 1:7', true],
]
for (const [what, before, now, isGone] of chains)
  test(`${what} ${isGone ? 'must not' : 'may'} be written`, () =>
    assert.equal(isVolumeGone({ before: chain(before), beforeMs: 1 }, chain(now)), isGone))
