/** The conversion of a partitioned ensemble, on a disk in memory. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import type { MemoryDisk } from '@quorate/log/disk/memory-disk'
import { abortConversion } from '../../src/convert/conversion.ts'
import {
  assertConverted,
  convert,
  convertSeparately,
  partitionedEnsemble,
  serversOn,
} from './partitioned-ensemble.ts'
import { filesOf, fixture, requestFor } from './stopped-ensemble.ts'

function wipe(disk: MemoryDisk, pattern: RegExp): void {
  for (const path of disk.paths) if (pattern.test(path)) disk.remove(path)
}

it('gives the members of each group its best history, through every engine', () => {
  const disk = partitionedEnsemble()
  convert(disk, serversOn(disk), requestFor('raft'))
  assertConverted(disk, 'raft')
  convertSeparately(disk, serversOn(disk), 'paxos')
  assertConverted(disk, 'paxos', serversOn(disk), 1)
  convert(disk, serversOn(disk), requestFor('zab'))
  assertConverted(disk, 'zab', serversOn(disk), 2)
})

it('gives an empty server its groups', () => {
  const disk = partitionedEnsemble()
  wipe(disk, /^\/s3\//)
  convertSeparately(disk, serversOn(disk), 'raft')
  assertConverted(disk, 'raft')
})

it('leaves out a server that no group needs for its majority', () => {
  const disk = partitionedEnsemble()
  const servers = serversOn(disk).toSpliced(2, 1)
  convert(disk, servers, requestFor('raft', { without: [3] }))
  assertConverted(disk, 'raft', servers)
})

it('restores the original files when it is aborted', () => {
  const disk = partitionedEnsemble()
  const before = filesOf(disk)
  convert(disk, serversOn(disk).slice(1), requestFor('raft', { exchange: '/exchange' }))
  abortConversion(disk, serversOn(disk))
  wipe(disk, /^\/exchange/)
  assert.deepEqual(filesOf(disk), before)
})

it('resumes from the files of format 2', () => {
  const disk = partitionedEnsemble()
  disk.install('/s2/data/version-2/conversion.json', fixture('conversion.v2.json'))
  disk.install('/s2/data/version-2/currentEpoch', Buffer.from('quorate/1 converting\n'))
  const servers = [serversOn(disk)[1]]
  convert(disk, servers, requestFor('raft', { exchange: '/exchange' }))
  assertConverted(disk, 'raft', servers)
})

const refusals: readonly (readonly [string, RegExp, (disk: MemoryDisk) => unknown, number?])[] = [
  ['leaving out the majority of a group', /Group 2 has 3 voters, .* servers 1, 3 is/, () => {}, 1],
  [
    'a group that has lost its majority',
    /Group 1 has 3 voters, .*quorate recover/,
    (disk) => wipe(disk, /^\/s[34]\/\w+\/groups\/1/),
  ],
  [
    'a group that only the root group knows',
    /No server that takes part has a replica of group 2/,
    (disk) => wipe(disk, /groups\/2/),
  ],
  [
    'a replica of another layout',
    /groups\/1 of server 4 is from before/,
    (disk) => disk.install('/s4/data/groups/1/layout', Buffer.from('5\n')),
  ],
  [
    'a damaged replica',
    /data of server 2 .* no snapshot in \/s2\/data\/groups\/1/,
    (disk) => disk.flip('/s2/data/groups/1/version-2/snapshot.0', 40, 0xff),
  ],
  [
    'data groups without their root group',
    /holds data groups, but/,
    (disk) => wipe(disk, /^\/s4\/\w+\/version-2/),
  ],
]
for (const [name, message, prepare, leftOut] of refusals)
  it(`refuses ${name} before it changes anything`, () => {
    const disk = partitionedEnsemble()
    prepare(disk)
    const before = filesOf(disk)
    const servers = serversOn(disk).filter(({ serverId }) => serverId !== leftOut)
    const request = requestFor('raft', { without: leftOut === undefined ? [] : [leftOut] })
    assert.throws(() => convert(disk, servers, request), message)
    assert.deepEqual(filesOf(disk), before)
  })
