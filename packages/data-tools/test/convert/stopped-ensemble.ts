/** The data of three stopped servers on a disk in memory, and a disk that fails at a chosen operation. */
import { readFileSync } from 'node:fs'
import type { Disk, DiskFile } from '@quorate/log/disk/disk'
import { MemoryDisk } from '@quorate/log/disk/memory-disk'
import { rethrow } from '@quorate/log/disk/steps'
import { SnapshotWriter, writeSnapshot } from '@quorate/log/snapshot/snapshot-writer'
import { TxnLogReader } from '@quorate/log/txn-log/txn-log-reader'
import { TxnLog } from '@quorate/log/txn-log/txn-log-writer'
import { OpCode } from '@quorate/protocol/client/op-code'
import { encode } from '@quorate/protocol/jute/codec'
import { txn } from '@quorate/protocol/txn/txn-records'
import { formatZxid, makeZxid, type SessionId } from '@quorate/protocol/txn/zxid'
import type { ConsensusName } from '@quorate/consensus/engine/engine'
import { formatHardState, memberHardState } from '@quorate/consensus/engine/hard-state'
import { Tree } from '@quorate/tree/tree'
import type { ConversionRequest } from '../../src/convert/conversion-plan.ts'
import type { ConfiguredServer } from '../../src/convert/local-server.ts'
import { membershipWith } from '../recover/sample-survivor.ts'

/** Server 2 has the best ledger. Server 1 lags, and server 3 has a longer log that ends in an abandoned epoch. */
export const ledgers: readonly (readonly number[])[] = [
  [makeZxid(1, 1)],
  [makeZxid(1, 1), makeZxid(1, 2), makeZxid(2, 1)],
  [makeZxid(1, 1), makeZxid(1, 2), makeZxid(1, 3), makeZxid(1, 4)],
]

export const oldClusterId = '00000000000000aa'

export const servers: readonly ConfiguredServer[] = [1, 2, 3].map((serverId) => ({
  serverId,
  configFile: `/s${serverId}/zoo.cfg`,
  dataDir: `/s${serverId}/data`,
  dataLogDir: serverId === 3 ? '/s3/log' : `/s${serverId}/data`,
  committed: membershipWith([1, 2, 3]),
  lastSeen: membershipWith([1, 2, 3]),
  isReconfigEnabled: true,
}))

export function requestFor(
  to: ConsensusName,
  more: Partial<ConversionRequest> = {},
): ConversionRequest {
  return { to, without: [], exchange: undefined, command: `quorate convert --to ${to}`, ...more }
}

const templates = new Map<ConsensusName, MemoryDisk>()

export async function stoppedEnsemble(
  engine: ConsensusName,
  random?: () => number,
): Promise<MemoryDisk> {
  const template = templates.get(engine) ?? (await newTemplate(engine))
  templates.set(engine, template)
  const disk = new MemoryDisk(random === undefined ? {} : { random })
  for (const path of template.paths) disk.install(path, template.contents(path))
  return disk
}

async function newTemplate(engine: ConsensusName): Promise<MemoryDisk> {
  const disk = new MemoryDisk()
  const put = (path: string, text: string): void =>
    disk.install(path, new TextEncoder().encode(text))
  for (const [at, { dataDir, dataLogDir }] of servers.entries()) {
    const directory = `${dataDir}/version-2`
    const tree = new Tree({ extendedTypesEnabled: true })
    tree.createSystemNodes()
    const writer = new SnapshotWriter(disk, directory, tree.openImage())
    rethrow(await new Promise<Error | undefined>((resolve) => writeSnapshot(writer, resolve)))
    writeLog(disk, dataLogDir, ledgers[at])
    const current = at === 1 ? 2 : 1
    const promised = at === 2 ? 7 : 2
    if (engine === 'zab') {
      put(`${directory}/currentEpoch`, String(current))
      put(`${directory}/acceptedEpoch`, String(promised))
      continue
    }
    const state = memberHardState({ engine, clusterId: oldClusterId, epoch: current })
    put(`${directory}/consensusState`, formatHardState({ ...state, epoch: promised }))
    put(`${directory}/currentEpoch`, `quorate/1 ${engine}\n`)
  }
  return disk
}

export function writeLog(
  disk: Disk,
  dataLogDir: string,
  zxids: readonly number[],
  time = 1_000,
): void {
  const log = new TxnLog(disk, `${dataLogDir}/version-2`, { preallocateBytes: 0 })
  for (const zxid of zxids) log.append(zxid, transaction(zxid, time))
  log.close(rethrow)
}

function transaction(zxid: number, time: number): Uint8Array {
  const type = OpCode.setData
  const body = { type, path: '/a', data: Buffer.from(formatZxid(zxid)), version: -1 }
  const header = { clientId: 1n as SessionId, cxid: 1, zxid, time, type }
  return encode(txn, { header, body, digest: undefined })
}

export function loggedZxids(disk: Disk, { dataLogDir }: ConfiguredServer): readonly number[] {
  const directory = `${dataLogDir}/version-2`
  const reader = new TxnLogReader({ disk, directory, after: 0 })
  const zxids: number[] = []
  while (reader.next()) zxids.push(reader.zxid)
  reader.close()
  return zxids
}

export function filesOf(disk: MemoryDisk): ReadonlyMap<string, Uint8Array> {
  return new Map(disk.paths.map((path) => [path, disk.contents(path)]))
}

export function fixture(name: string): Buffer {
  return readFileSync(new URL(`../fixtures/${name}`, import.meta.url))
}

export class Cut extends Error {}

/** A view of the disk on which every change after the first `count` throws {@link Cut}. */
export function cutAfter(disk: Disk, count: number): Disk {
  let left = count
  const step = <T>(change: () => T): T => {
    if (left-- <= 0) throw new Cut()
    return change()
  }
  const cutFile = (file: DiskFile): DiskFile => ({
    ...file,
    write: (...args) => step(() => file.write(...args)),
    sync: (done) => step(() => file.sync(done)),
  })
  return {
    openForRead: (path) => disk.openForRead(path),
    list: (directory) => disk.list(directory),
    makeDirectory: (path) => disk.makeDirectory(path),
    openForWrite: (path, options) => step(() => cutFile(disk.openForWrite(path, options))),
    rename: (from, to) => step(() => disk.rename(from, to)),
    remove: (path) => step(() => disk.remove(path)),
    syncNames: (directory, done) => step(() => disk.syncNames(directory, done)),
  }
}
