/** The data of four stopped, partitioned servers on a disk in memory. */
import assert from 'node:assert/strict'
import type { Disk } from '@quorate/log/disk/disk'
import { MemoryDisk } from '@quorate/log/disk/memory-disk'
import { writePartitionMarker } from '@quorate/log/disk/partition-marker'
import { rethrow } from '@quorate/log/disk/steps'
import { SnapshotWriter, writeSnapshot } from '@quorate/log/snapshot/snapshot-writer'
import { TxnLog } from '@quorate/log/txn-log/txn-log-writer'
import { OpCode } from '@quorate/protocol/client/op-code'
import { encode } from '@quorate/protocol/jute/codec'
import { txn } from '@quorate/protocol/txn/txn-records'
import { makeZxid, type SessionId } from '@quorate/protocol/txn/zxid'
import type { ServerConfig } from '@quorate/config/server-config'
import type { ConsensusName } from '@quorate/consensus/engine/engine'
import type { Membership } from '@quorate/consensus/quorum/membership'
import { readDataEngine, readEngineMarker } from '@quorate/server/storage/data-engine'
import { type DirectoryTree, GroupDirectories } from '@quorate/server/storage/group-directories'
import { checkPartitioning } from '@quorate/server/storage/partition-check'
import { Tree } from '@quorate/tree/tree'
import type { ConversionRequest } from '../../src/convert/conversion-plan.ts'
import { Conversion } from '../../src/convert/conversion.ts'
import type { ConfiguredServer } from '../../src/convert/local-server.ts'
import { placesOfGroup } from '../../src/history/ledger-files.ts'
import { epochsOf } from '../../src/history/ledger-survey.ts'
import { membershipWith } from '../recover/sample-survivor.ts'
import { loggedZxids, requestFor } from './stopped-ensemble.ts'

const layoutId = 77
const patterns = ['/t/*']
const zxids = (count: number): number[] =>
  Array.from({ length: count }, (_, i) => makeZxid(1, i + 1))
const before = membershipWith([1, 2, 3], makeZxid(1, 0))
const after = membershipWith([2, 3, 4], makeZxid(1, 3))

/** Group 1 has moved from server 1 to server 4. Only server 2 has logged that, and no server has committed it. */
const group1 = { members: [2, 3, 4], membership: after, ledger: zxids(3), epoch: 2 }
/** Group 2 has had no write. Server 3 has lost its replica, and server 4 has none. */
const group2 = { members: [1, 2, 3], membership: before, ledger: [], epoch: 6 }
const root = { members: [1, 2, 3, 4], membership: undefined, ledger: zxids(1), epoch: 2 }

function treeOf(disk: MemoryDisk): DirectoryTree {
  return {
    list(directory) {
      const below = disk.paths.filter((path) => path.startsWith(`${directory}/`))
      return [...new Set(below.map((path) => path.slice(directory.length + 1).split('/')[0]))]
    },
    remove: () => assert.fail('a conversion removes no directory'),
  }
}

export function serversOn(disk: MemoryDisk): readonly ConfiguredServer[] {
  const committed = membershipWith([1, 2, 3, 4])
  return root.members.map((serverId) => ({
    serverId,
    configFile: `/s${serverId}/zoo.cfg`,
    dataDir: `/s${serverId}/data`,
    dataLogDir: `/s${serverId}/log`,
    committed,
    lastSeen: committed,
    isReconfigEnabled: false,
    directoryTree: treeOf(disk),
  }))
}

export function convert(
  disk: Disk,
  servers: readonly ConfiguredServer[],
  request: ConversionRequest,
): Conversion {
  const conversion = new Conversion(disk, servers, request)
  conversion.run(() => {})
  return conversion
}

/** Two rounds, with one server on each machine. */
export function convertSeparately(
  disk: Disk,
  servers: readonly ConfiguredServer[],
  to: ConsensusName,
): void {
  for (const server of [...servers, ...servers])
    convert(disk, [server], requestFor(to, { exchange: '/exchange' }))
}

let template: MemoryDisk | undefined

/** A Zab ensemble. Server 1 also has a replica of group 3, which has never had a leader. */
export function partitionedEnsemble(random?: () => number): MemoryDisk {
  template ??= newTemplate()
  const disk = new MemoryDisk(random === undefined ? {} : { random })
  for (const path of template.paths) disk.install(path, template.contents(path))
  return disk
}

function newTemplate(): MemoryDisk {
  const disk = new MemoryDisk()
  const servers = serversOn(disk)
  const add = (id: number, group: number, epoch: number, bodies: readonly Body[]): void => {
    const { dataDir, dataLogDir } = placesOfGroup(servers[id - 1], group)
    const tree = new Tree({ extendedTypesEnabled: true })
    tree.createSystemNodes()
    writeSnapshot(new SnapshotWriter(disk, `${dataDir}/version-2`, tree.openImage()), rethrow)
    disk.install(`${dataDir}/version-2/currentEpoch`, new TextEncoder().encode(String(epoch)))
    const log = new TxnLog(disk, `${dataLogDir}/version-2`, { preallocateBytes: 0 })
    for (const [at, body] of bodies.entries()) {
      const zxid = makeZxid(1, at + 1)
      const header = { clientId: 1n as SessionId, cxid: 1, zxid, time: 1_000, type: body.type }
      log.append(zxid, encode(txn, { header, body, digest: undefined }))
    }
    log.close(rethrow)
    if (group === 0)
      writePartitionMarker(disk, servers[id - 1], { patterns, serverId: id }, rethrow)
    else
      new GroupDirectories(disk, servers[id - 1]).describe(
        group,
        { layoutId, membership: before },
        rethrow,
      )
  }
  const write = { type: OpCode.setData, path: '/t/a', data: null, version: 1 }
  for (const id of root.members) add(id, 0, 1, [layoutTransaction()])
  add(1, 1, 1, [write])
  add(2, 1, 1, [write, write, reconfiguration(after)])
  add(3, 1, 1, [write, write])
  add(4, 1, 1, [write])
  add(1, 2, 5, [])
  add(2, 2, 5, [])
  add(1, 3, 0, [])
  return disk
}

type Body = Parameters<typeof txn.encode>[1]['body']

function reconfiguration({ text }: Membership): Body {
  return { type: OpCode.reconfig, path: '/zookeeper/config', data: Buffer.from(text), version: -1 }
}

function layoutTransaction(): Body {
  const records = {
    layout: { version: 1, id: layoutId, patterns, nextGroupId: 4 },
    'group/1': { id: 1, founders: [], hosts: [1, 2, 3, 4] },
    'group/2': { id: 2, founders: [], hosts: [1, 2, 3] },
    'group/3': { id: 3, founders: [1, 2, 3], hosts: [1, 2, 3] },
  }
  return {
    type: OpCode.partition,
    changes: Object.entries(records).map(([key, value]) => ({ key, json: JSON.stringify(value) })),
    zxidOffset: 0,
    cleanUp: 0n as SessionId,
    unit: '',
    page: null,
    purgeCount: 0,
    keepsTop: false,
    result: '{}',
  }
}

/** Checks the servers as their next start would find them, after a power failure. */
export function assertConverted(
  disk: MemoryDisk,
  to: ConsensusName,
  servers: readonly ConfiguredServer[] = serversOn(disk),
  earlierCount = 0,
): void {
  disk.crash()
  const clusterIds = new Set<string | undefined>()
  for (const server of servers) {
    const { serverId, directoryTree } = server
    const config = { ...server, partitions: { patterns }, ensemble: { serverId } }
    checkPartitioning(disk, config as unknown as ServerConfig, directoryTree)
    const directories = new GroupDirectories(disk, server, directoryTree)
    const hosted = [...[root, group1, group2].entries()].filter(([, { members }]) =>
      members.includes(serverId),
    )
    assert.deepEqual(
      [0, ...directories.stored()],
      hosted.map(([group]) => group),
    )
    for (const [group, { ledger, epoch, membership }] of hosted) {
      const places = placesOfGroup(server, group)
      const found = readDataEngine(disk, places)
      assert.equal(found.engine, to)
      assert.equal(readEngineMarker(disk, places.dataDir), to === 'zab' ? undefined : to)
      assert.deepEqual(loggedZxids(disk, { ...server, ...places }), ledger)
      assert.equal(epochsOf(disk, places, found, 0).acceptedEpoch, epoch + earlierCount)
      clusterIds.add(found.hardState?.clusterId)
      if (membership === undefined) continue
      assert.equal(directories.membershipOf(group).text, membership.text)
      assert.equal(directories.layoutIdOf(group), layoutId)
    }
  }
  assert.equal(clusterIds.size, to === 'zab' ? 1 : 3)
}
