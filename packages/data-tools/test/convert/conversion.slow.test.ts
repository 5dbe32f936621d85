/** The steps of a conversion on a disk in memory, interrupted at every operation. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import type { Disk } from '@quorate/log/disk/disk'
import type { MemoryDisk } from '@quorate/log/disk/memory-disk'
import { type ConsensusName, consensusNames } from '@quorate/consensus/engine/engine'
import { formatHardState, memberHardState } from '@quorate/consensus/engine/hard-state'
import { ServerError } from '@quorate/server/lifecycle/server-error'
import { readDataEngine, readEngineMarker } from '@quorate/server/storage/data-engine'
import type { ConversionRequest } from '../../src/convert/conversion-plan.ts'
import { abortConversion, Conversion } from '../../src/convert/conversion.ts'
import type { ConfiguredServer } from '../../src/convert/local-server.ts'
import { epochsOf } from '../../src/history/ledger-survey.ts'
import { membershipWith } from '../recover/sample-survivor.ts'
import {
  Cut,
  cutAfter,
  filesOf,
  fixture,
  ledgers,
  loggedZxids,
  oldClusterId,
  requestFor,
  servers,
  stoppedEnsemble,
  writeLog,
} from './stopped-ensemble.ts'
import * as partitioned from './partitioned-ensemble.ts'

const best = ledgers[1]
const [first, second, third] = servers as [ConfiguredServer, ConfiguredServer, ConfiguredServer]
const directions = consensusNames.flatMap((from) =>
  consensusNames.filter((to) => to !== from).map((to) => ({ from, to })),
)

/** @returns the servers that have not reported */
function convert(disk: Disk, local: readonly ConfiguredServer[], request: ConversionRequest) {
  const conversion = new Conversion(disk, local, request)
  conversion.run(() => {})
  return conversion.plan.missing
}

/** Two rounds, with one server on each machine. */
function convertSeparately(disk: Disk, to: ConsensusName): void {
  for (const server of [...servers, ...servers])
    convert(disk, [server], requestFor(to, { exchange: '/exchange' }))
}

function isCut(work: () => unknown): boolean {
  try {
    work()
    return false
  } catch (error) {
    if (error instanceof Cut) return true
    throw error
  }
}

/** The engine that the server would start with, or undefined if it refuses. */
function startsWith(disk: Disk, server: ConfiguredServer): ConsensusName | undefined {
  try {
    return readDataEngine(disk, server).engine
  } catch (error) {
    assert.ok(error instanceof ServerError)
    assert.equal(error.code, 'CONVERSION_UNFINISHED')
    assert.match(error.message, /run: quorate convert --to /)
    return undefined
  }
}

function assertOneLedger(disk: Disk, { from, to }: (typeof directions)[number]): void {
  const engines = servers.map((server) => startsWith(disk, server))
  assert.ok(!engines.includes(from) || !engines.includes(to), 'both engines could start')
  for (const [at, server] of servers.entries()) {
    // Older versions notice only the marker.
    if (readEngineMarker(disk, server.dataDir) === 'converting') continue
    const isConverted = engines.includes(to) || !engines.includes(from)
    const zxids = loggedZxids(disk, server)
    if (engines[at] === undefined)
      assert.ok([String(best), String(ledgers[at])].includes(String(zxids)))
    else assert.deepEqual(zxids, isConverted ? best : ledgers[at])
  }
}

function assertConverted(disk: MemoryDisk, to: ConsensusName, members = servers): void {
  // What was reported as done must survive a power failure.
  disk.crash()
  const clusterIds = new Set<string | undefined>()
  for (const server of members) {
    const found = readDataEngine(disk, server)
    assert.equal(found.engine, to)
    assert.deepEqual(loggedZxids(disk, server), best)
    assert.equal(epochsOf(disk, server, found, best.at(-1)!).acceptedEpoch, 8)
    assert.equal(readEngineMarker(disk, server.dataDir), to === 'zab' ? undefined : to)
    clusterIds.add(found.hardState?.clusterId)
  }
  assert.equal(clusterIds.size, 1)
  assert.ok(!clusterIds.has(oldClusterId))
}

function seeded(seed: number): () => number {
  let state = seed + 1
  return () => (state = (state * 48_271) % 2_147_483_647) / 2_147_483_647
}

describe('a conversion that is interrupted', () => {
  for (const direction of directions) {
    const { from, to } = direction
    for (const [place, run] of [
      ['on one machine', (disk: Disk) => convert(disk, servers, requestFor(to))],
      ['across machines', (disk: Disk) => convertSeparately(disk, to)],
    ] as const) {
      it(`resumes from ${from} to ${to} ${place}, after a kill or a power failure at any point`, async () => {
        let count = 0
        for (let wasCut = true; wasCut; count++) {
          for (const failure of ['crash', 'kill'] as const) {
            const random = seeded(count * 7_919)
            const disk = await stoppedEnsemble(from, random)
            wasCut = isCut(() => run(cutAfter(disk, count)))
            disk[failure]()
            assertOneLedger(disk, direction)
            // The second attempt must not rely on what the first left in the page cache.
            isCut(() => run(cutAfter(disk, Math.floor(random() * 80))))
            disk.crash()
            assertOneLedger(disk, direction)
            run(disk)
            assertConverted(disk, to)
          }
        }
        assert.ok(count > 100, `only ${count} cut points`)
      })
    }
  }

  it('resumes on partitioned data across machines, after a kill or a power failure at any point', () => {
    let count = 0
    for (let wasCut = true; wasCut; count++) {
      const disk = partitioned.partitionedEnsemble(seeded(count * 7_919))
      const members = partitioned.serversOn(disk)
      wasCut = isCut(() => partitioned.convertSeparately(cutAfter(disk, count), members, 'raft'))
      disk[count % 2 === 0 ? 'crash' : 'kill']()
      const engines = members.map((server) => startsWith(disk, server))
      assert.ok(!engines.includes('zab') || !engines.includes('raft'), 'both engines could start')
      // The second attempt must not rely on what the first left in the page cache.
      isCut(() =>
        partitioned.convertSeparately(cutAfter(disk, (count * 31) % 400), members, 'raft'),
      )
      disk.crash()
      partitioned.convertSeparately(disk, members, 'raft')
      partitioned.assertConverted(disk, 'raft')
    }
    assert.ok(count > 300, `only ${count} cut points`)
  })

  it('restores the original files when it is aborted, even if the abort is interrupted', async () => {
    const request = requestFor('paxos', { exchange: '/exchange' })
    for (const from of ['zab', 'raft'] as const) {
      for (let count = 0, wasCut = true; wasCut; count++) {
        const disk = await stoppedEnsemble(from, seeded(count * 7_919))
        const before = filesOf(disk)
        assert.deepEqual(convert(disk, [first, third], request), [2])
        wasCut = isCut(() => abortConversion(cutAfter(disk, count), servers))
        disk.crash()
        abortConversion(disk, servers)
        const after = [...filesOf(disk)].filter(([path]) => !path.startsWith('/exchange'))
        assert.deepEqual(new Map(after), before)
      }
    }
  })

  it('cannot be aborted or redirected once it is decided', async () => {
    const disk = await stoppedEnsemble('zab')
    const conversion = new Conversion(disk, servers, requestFor('raft'))
    assert.throws(() => conversion.run(() => assert.fail('read-only')), /read-only/)
    assert.throws(() => abortConversion(disk, servers), /can no longer be aborted/)
    assert.throws(() => convert(disk, servers, requestFor('paxos')), /a different conversion/)
    assert.throws(
      () => convert(disk, [second], requestFor('raft')),
      /also needs servers 1 \(s1\), 3 \(s3\)/,
    )
  })

  it('resumes from the files of format 1', async () => {
    const disk = await stoppedEnsemble('zab')
    disk.install('/s3/data/version-2/conversion.json', fixture('conversion.v1.json'))
    disk.install('/s3/data/version-2/currentEpoch', Buffer.from('quorate/1 converting\n'))
    const { report } = JSON.parse(String(fixture('conversion.v1.json'))) as { report: unknown }
    disk.install('/exchange/server-3.json', Buffer.from(JSON.stringify(report)))
    convertSeparately(disk, 'raft')
    assertConverted(disk, 'raft')
  })
})

describe('a conversion', () => {
  it('keeps a replaced history, and leaves a Zab directory with only its usual files', async () => {
    const disk = await stoppedEnsemble('raft')
    const log = disk.contents('/s3/log/version-2/log.100000001')
    convert(disk, servers, requestFor('zab'))
    assert.deepEqual(disk.contents('/s3/log/version-2/replaced-8/log.100000001'), log)
    assert.deepEqual(disk.list('/s2/data/version-2').toSorted(), [
      'acceptedEpoch',
      'currentEpoch',
      'log.100000001',
      'snapshot.0',
    ])
  })

  it('gives the history to a member without data', async () => {
    const disk = await stoppedEnsemble('zab')
    for (const path of disk.paths) if (path.startsWith('/s1/')) disk.remove(path)
    convertSeparately(disk, 'paxos')
    assertConverted(disk, 'paxos')
  })

  it('changes nothing when it is repeated', async () => {
    const disk = await stoppedEnsemble('zab')
    convert(disk, servers, requestFor('raft'))
    assert.equal(
      isCut(() => convert(cutAfter(disk, 0), servers, requestFor('raft'))),
      false,
    )
  })

  it('leaves out a minority, and then refuses to add it with its old data', async () => {
    const disk = await stoppedEnsemble('zab')
    convert(disk, [second, third], requestFor('raft', { without: [1] }))
    assertConverted(disk, 'raft', [second, third])
    assert.equal(startsWith(disk, first), 'zab')
    assert.throws(() => convert(disk, servers, requestFor('raft')), /converted to raft without it/)
  })

  const refusals: Readonly<Record<string, readonly [RegExp, (disk: MemoryDisk) => () => unknown]>> =
    {
      'an unlisted member': [
        /also needs server 3/,
        (disk) => () => convert(disk, [first, second], requestFor('zab')),
      ],
      'leaving out a majority': [
        /only 1 of the 3 voters/,
        (disk) => () => convert(disk, [first], requestFor('zab', { without: [2, 3] })),
      ],
      'a quorum that counts a wiped member': [
        /only 1 of the 3 voters/,
        (disk) => {
          for (const path of disk.paths) if (path.startsWith('/s1/')) disk.remove(path)
          return () => convert(disk, [first, third], requestFor('zab', { without: [2] }))
        },
      ],
      'leaving out a server that is not a member': [
        /--without names server 9/,
        (disk) => () => convert(disk, servers, requestFor('zab', { without: [9] })),
      ],
      'a member of another cluster': [
        /has consensus ID 00000000000000aa, but server 3 has consensus ID 00000000000000bb/,
        (disk) => {
          const state = memberHardState({ engine: 'raft', clusterId: '00000000000000bb', epoch: 2 })
          disk.install('/s3/data/version-2/consensusState', Buffer.from(formatHardState(state)))
          return () => convert(disk, servers, requestFor('zab'))
        },
      ],
      'different histories that end with the same zxid': [
        /has the data of another ensemble/,
        (disk) => {
          disk.remove('/s1/data/version-2/log.100000001')
          writeLog(disk, first.dataLogDir, best, 2_000)
          return () => convert(disk, servers, requestFor('zab'))
        },
      ],
      'members with different configurations': [
        /has the voters 1, 2, 3, but server 3 has the voters 1, 3 and observers 2/,
        (disk) => () => {
          const committed = membershipWith([1, 3], 0, [2])
          return convert(disk, [first, second, { ...third, committed }], requestFor('zab'))
        },
      ],
      'an unfinished reconfiguration': [
        /Server 3 has an unfinished reconfiguration to the voters 1, 3/,
        (disk) => () => {
          const lastSeen = membershipWith([1, 3], 0x1_0000_0004)
          return convert(disk, [first, second, { ...third, lastSeen }], requestFor('zab'))
        },
      ],
      'a damaged history': [
        /data of server 2 .* cannot be used/,
        (disk) => {
          disk.flip('/s2/data/version-2/snapshot.0', 40, 0xff)
          return () => convert(disk, servers, requestFor('zab'))
        },
      ],
      'the exchange directory of an aborted conversion': [
        /report of server 1 from another conversion/,
        (disk) => {
          const request = requestFor('zab', { exchange: '/exchange' })
          convert(disk, [first], request)
          abortConversion(disk, [first])
          return () => convert(disk, [first], request)
        },
      ],
      'other options than on the previous machine': [
        /Use the same --to and --without/,
        (disk) => {
          convert(disk, [first], requestFor('zab', { exchange: '/exchange' }))
          return () =>
            convert(disk, [second], requestFor('zab', { exchange: '/exchange', without: [3] }))
        },
      ],
      'a damaged report': [
        /server-1\.json is damaged/,
        (disk) => {
          disk.install('/exchange/server-1.json', Buffer.from('{"format":2}'))
          return () => convert(disk, [second], requestFor('zab', { exchange: '/exchange' }))
        },
      ],
    }
  for (const [name, [message, prepare]] of Object.entries(refusals)) {
    it(`refuses ${name} before it changes anything`, async () => {
      const disk = await stoppedEnsemble('raft')
      const attempt = prepare(disk)
      const before = filesOf(disk)
      assert.throws(attempt, message)
      assert.deepEqual(filesOf(disk), before)
    })
  }

  it('keeps its own history until the exchange directory has arrived in full', async () => {
    const disk = await stoppedEnsemble('zab')
    const request = requestFor('raft', { exchange: '/exchange' })
    for (const server of [first, second]) convert(disk, [server], request)
    const path = '/exchange/server-2/version-2/log.100000001'
    const log = disk.contents(path)
    disk.install(path, log.subarray(0, 100))
    assert.throws(() => convert(disk, [third], request), { code: 'CONVERT_EXCHANGE_UNUSABLE' })
    assert.deepEqual(loggedZxids(disk, third), ledgers[2])
    disk.install(path, log)
    convertSeparately(disk, 'raft')
    assertConverted(disk, 'raft')
  })
})
