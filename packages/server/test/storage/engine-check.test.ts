import assert from 'node:assert/strict'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { describe, it } from 'node:test'
import { readEpoch } from '@quorate/log/disk/epoch-files'
import { MemoryDisk } from '@quorate/log/disk/memory-disk'
import { NodeDisk } from '../../src/disk/node-disk.ts'
import { checkDirectoryEngine, claimDirectory } from '../../src/storage/engine-check.ts'
import { resolveLines } from '../../../config/test/config-fixture.ts'
import { temporaryDirectory } from '../server-fixture.ts'

const standalone = resolveLines('').config

function member(consensus: string, more = '') {
  const servers = [1, 2, 3].map((id) => `server.${id}=s${id}:2888:3888\n`).join('')
  const lines = `initLimit=10\nsyncLimit=5\n${servers}quorate.consensus=${consensus}\n${more}`
  return resolveLines(lines, { files: { '/d/myid': '1' } }).config
}

function diskWith(files: Readonly<Record<string, string>>): MemoryDisk {
  const disk = new MemoryDisk()
  for (const [name, text] of Object.entries(files))
    disk.install(`/d/version-2/${name}`, Buffer.from(text))
  return disk
}

const stored = (name: string): string =>
  readFileSync(new URL(`raft-directory.v1/${name}`, import.meta.url), 'utf8')
const ledger = { 'snapshot.0': '', 'log.100000001': '' }
const raftState = { currentEpoch: stored('currentEpoch'), consensusState: stored('consensusState') }
const raft = { ...ledger, ...raftState }

describe('the engine of a data directory', () => {
  it('is Raft for the files of format 1, and any other server is refused by name', () => {
    checkDirectoryEngine(diskWith(raft), member('raft'))
    for (const [config, remedy] of [
      [member('zab'), /Set quorate\.consensus=raft, or .* "quorate convert --to zab"/],
      [member('paxos'), /"quorate convert --to paxos"/],
      [standalone, /this server is standalone/],
    ] as const) {
      const check = () => checkDirectoryEngine(diskWith(raft), config)
      assert.throws(check, { code: 'DATA_ENGINE_MISMATCH', exitCode: 3, message: remedy })
      assert.throws(check, /belongs to the raft engine \(consensus ID 5f0c6a1e9b3d4c27\)/)
    }
  })

  it('is Zab for data or an epoch without a marker, and nothing is added to it', async () => {
    for (const files of [
      ledger,
      { 'snapshot.5': '' },
      { 'received.5': '' },
      { currentEpoch: '3' },
    ]) {
      const disk = diskWith(files)
      await assert.rejects(claimDirectory(disk, member('raft')), /belongs to the zab engine/)
      await claimDirectory(disk, member('zab'))
      await claimDirectory(disk, standalone)
      assert.deepEqual(disk.list('/d/version-2'), Object.keys(files))
    }
  })

  it('is marked durably, so that a server which knows only Zab cannot read its epoch', async () => {
    const disk = diskWith({ 'snapshot.0': '', currentEpoch: '0', acceptedEpoch: '0' })
    await claimDirectory(disk, member('raft'))
    disk.crash()
    assert.equal(String(Buffer.from(disk.contents('/d/version-2/currentEpoch'))), raft.currentEpoch)
    assert.throws(() => readEpoch(disk, '/d/version-2', 'currentEpoch'), { code: 'EPOCH_FILE_BAD' })
  })

  it('can still be changed while no engine has stored anything', async () => {
    const disk = diskWith({ 'snapshot.0': '', currentEpoch: raft.currentEpoch })
    await claimDirectory(disk, member('paxos'))
    await claimDirectory(disk, member('zab'))
    assert.deepEqual(disk.list('/d/version-2'), ['snapshot.0'])
  })

  it('must belong to the cluster that quorate.clusterId names', () => {
    checkDirectoryEngine(diskWith(raft), member('raft', 'quorate.clusterId=5F0C6A1E9B3D4C27'))
    const other = member('raft', 'quorate.clusterId=0000000000000001')
    checkDirectoryEngine(diskWith({}), other)
    assert.throws(() => checkDirectoryEngine(diskWith(raft), other), {
      code: 'DATA_CLUSTER_MISMATCH',
      message: /consensus ID 5f0c6a1e9b3d4c27, but quorate\.clusterId is 0000000000000001/,
    })
  })

  it('is refused when a voter has lost the volume of its transaction log', () => {
    const root = temporaryDirectory()
    const config = { ...member('raft'), dataDir: `${root}/data`, dataLogDir: `${root}/log` }
    mkdirSync(`${config.dataDir}/version-2`, { recursive: true })
    mkdirSync(config.dataLogDir)
    for (const [name, text] of Object.entries({ ...raftState, 'snapshot.0': '' }))
      writeFileSync(`${config.dataDir}/version-2/${name}`, text)
    const disk = new NodeDisk({ chooseSyncMode: () => 'blocking' })
    assert.throws(() => checkDirectoryEngine(disk, config), {
      code: 'HARD_STATE_BAD',
      message: /log\/version-2 does not exist/,
    })
    mkdirSync(`${config.dataLogDir}/version-2`)
    checkDirectoryEngine(disk, config)
  })

  it('is refused when the votes and the log are not both there, or are of a later format', () => {
    for (const [files, message] of [
      [raftState, /but no snapshot or log/],
      [{ ...ledger, currentEpoch: raft.currentEpoch }, /consensusState is missing/],
      [{ ...raft, consensusState: 'format=2\n' }, /newer version/],
      [{ ...raft, currentEpoch: 'quorate/2 raft\n' }, /newer version/],
    ] as const) {
      const check = () => checkDirectoryEngine(diskWith(files), member('raft'))
      assert.throws(check, { code: 'HARD_STATE_BAD', message })
    }
  })

  it('is refused by every kind of server during a conversion, even with a damaged record', () => {
    for (const files of [{ 'conversion.json': 'null' }, { currentEpoch: 'quorate/1 converting\n' }])
      for (const config of [standalone, member('zab'), member('raft')])
        assert.throws(() => checkDirectoryEngine(diskWith({ ...ledger, ...files }), config), {
          code: 'CONVERSION_UNFINISHED',
          message: /run: quorate convert$/,
        })
  })
})
