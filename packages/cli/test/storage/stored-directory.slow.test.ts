/** The offline tools on data directories of the `rocksdb` mode, and a directory that an earlier build wrote. */
import assert from 'node:assert/strict'
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { describe, it } from 'node:test'
import { readAcl, type ZooKeeper } from '@quorate/client'
import { administrator, send } from '../../../admin/test/admin-fixture.ts'
import { run as backup } from '../../src/backup/backup-command.ts'
import { run as convert } from '../../src/convert/convert-command.ts'
import { run as recover } from '../../src/recover/recover-command.ts'
import { run as restore } from '../../src/restore/restore-command.ts'
import { run as snapshot } from '../../src/snapshot/snapshot-command.ts'
import { scratchFolder } from '../scratch-folder.ts'
import { participants, useEnsembles } from '../disk-ensemble.ts'
import { fixturePath, jsonLines, runTool, type ToolRun } from '../tool-run.ts'
import { StoredServer } from './stored-server.ts'

const scratch = scratchFolder()
const limits = { timeout: 180_000 }
const long = `/${'n'.repeat(600)}`
const contents = {
  '/app': 'short',
  '/app/large': 'x'.repeat(2_000),
  '/app/read-only': 'ü',
  '/app/container/child': '',
  '/app/only-in-the-log': 'tail',
  [long]: 'long name',
  [`${long}/child`]: 'long parent',
}

async function assertFixtureTree(zk: ZooKeeper): Promise<void> {
  for (const [path, data] of Object.entries(contents)) assert.equal(await zk.get(path), data)
  assert.deepEqual(await zk.children(long), ['child'])
  assert.deepEqual((await zk.getAcl('/app/read-only')).acl, readAcl)
  assert.match(JSON.stringify(await zk.nodeType('/app/container')), /container/)
  assert.match(JSON.stringify(await zk.nodeType('/app/ttl')), /ttl/)
}

async function succeeds(run: Promise<ToolRun>): Promise<string> {
  const { code, notices, output } = await run
  assert.deepEqual({ code, notices }, { code: 0, notices: [] })
  return output
}

async function fails(run: Promise<ToolRun>, expectedCode: number, message: RegExp): Promise<void> {
  const { code, notices } = await run
  assert.match(notices.join('\n'), message)
  assert.equal(code, expectedCode)
}

/** Every file with its size and time. */
function filesIn(directory: string): string[] {
  return readdirSync(directory, { recursive: true, encoding: 'utf8' }).flatMap((name) => {
    const stat = statSync(join(directory, name))
    return stat.isFile() ? [`${name} ${stat.size} ${stat.mtimeMs}`] : []
  })
}

describe('a directory of store version 1', () => {
  it('is read by quorate snapshot, which changes nothing', limits, async () => {
    const { dataDir, marker } = new StoredServer(join(scratch, 'read'))
    const before = filesIn(dataDir)
    assert.match(
      await succeeds(runTool(snapshot, [marker, '--verify'])),
      /zxid 0x1d, 16 nodes, 1 sessions, .*digest 0x59199f6bb matches/,
    )
    const lines = jsonLines(await succeeds(runTool(snapshot, [marker, '--json', '--data'])))
    const stats = lines.find(({ path }) => path === '/zookeeper/quota/app/zookeeper_stats')!
    assert.equal(atob(stats['data'] as string), 'count=7,bytes=2007')
    assert.equal(lines.find(({ type }) => type === 'session')!['ephemeralCount'], 1)
    assert.deepEqual(filesIn(dataDir), before)
  })

  it('has markers that outlive their checkpoints, which are not damage', async () => {
    const { dataDir, marker } = new StoredServer(join(scratch, 'outlived'))
    const older = join(dataDir, 'version-2', 'snapshot.2')
    const bytes = readFileSync(marker)
    bytes.writeBigInt64BE(2n, 8)
    writeFileSync(older, bytes)
    // With only one newer checkpoint, the server would have kept this one.
    await fails(runTool(snapshot, [older, '--verify']), 1, /which is not in/)
    mkdirSync(join(dataDir, 'store', 'tree.1', 'checkpoint.1c'))
    await fails(runTool(snapshot, [older, marker, '--verify']), 0, /skipped .*snapshot\.2,/)
    await fails(runTool(snapshot, [older]), 1, /newer ones have replaced/)
  })

  it('is served, and converted to the memory mode and back', limits, async () => {
    const server = new StoredServer(join(scratch, 'convert'))
    const { configFile, dataDir } = server
    const convertTo = (mode: string, flag = '--yes') =>
      runTool(convert, ['--storage', mode, flag, configFile])
    await server.running(async (zk) => {
      await assertFixtureTree(zk)
      await fails(convertTo('memory'), 3, /CONVERT_SERVER_RUNS/)
    })
    const before = filesIn(dataDir)
    assert.match(await succeeds(convertTo('memory', '--dry-run')), /from rocksdb to memory/)
    assert.deepEqual(filesIn(dataDir), before)
    for (const mode of ['memory', 'rocksdb']) {
      await succeeds(convertTo(mode))
      await succeeds(convertTo(mode))
      const isStored = mode === 'rocksdb'
      const snapshots = readdirSync(join(dataDir, 'version-2')).filter((name) =>
        name.startsWith('snapshot.'),
      )
      const magics = snapshots.map((name) =>
        readFileSync(join(dataDir, 'version-2', name), 'latin1').slice(0, 4),
      )
      assert.deepEqual(magics, [isStored ? 'QSto' : 'ZKSN'])
      assert.equal(existsSync(join(dataDir, 'store')), isStored)
      assert.equal(readFileSync(configFile, 'utf8').includes('quorate.storage=rocksdb'), isStored)
      await server.running(assertFixtureTree)
    }
  })

  it('is backed up, and restored offline and over HTTP', limits, async () => {
    const server = new StoredServer(join(scratch, 'backup'))
    const { configFile, dataDir } = server
    const file = join(scratch, 'stored.backup')
    const password = join(scratch, 'password')
    writeFileSync(password, 'test-password')
    const assertRestored = async (zk: ZooKeeper): Promise<void> => {
      await assertFixtureTree(zk)
      assert.deepEqual(
        [await zk.exists('/mistake'), await zk.exists('/app/ephemeral')],
        [null, null],
      )
      assert.deepEqual(
        readdirSync(dataDir).filter((name) => name.includes('scratch')),
        [],
      )
    }
    await server.running(async (zk, url) => {
      const login = ['--digest-user', 'super', '--digest-password-file', password]
      assert.match(
        await succeeds(runTool(backup, [file, '--server', url, ...login])),
        /digest verified/,
      )
      await zk.create('/mistake', '')
    })
    await succeeds(runTool(restore, [file, configFile, '--replace']))
    const replaced = join(dataDir, 'version-2', 'replaced-1000')
    await succeeds(runTool(snapshot, [join(replaced, 'snapshot.1d'), '--verify']))
    await server.running(async (zk, url) => {
      await assertRestored(zk)
      await zk.create('/mistake', '')
      const headers = { ...administrator, 'content-type': 'application/octet-stream' }
      const answer = await send(`${url}/commands/restore`, {
        method: 'POST',
        headers,
        body: readFileSync(file),
      })
      assert.equal(answer.status, 200, answer.text)
    })
    await server.running(assertRestored)
  })

  it('restores a point in time from its own checkpoint and log', limits, async () => {
    const server = new StoredServer(join(scratch, 'point'))
    const { configFile, dataDir, marker } = server
    const output = join(scratch, 'not', 'there')
    await succeeds(runTool(restore, [marker, configFile, '--output', output, '--dry-run']))
    assert.ok(!existsSync(join(scratch, 'not')))
    const said = await succeeds(
      runTool(restore, [marker, configFile, '--replace', '--logs', dataDir]),
    )
    assert.match(said, /16 nodes[^]*Replayed 1 transaction[^]*deletes 1 ephemeral node/)
    await server.running(assertFixtureTree)
  })

  it('is refused clearly if it is incomplete, damaged or newer', limits, async () => {
    const { configFile, dataDir, marker } = new StoredServer(join(scratch, 'refused'))
    const alone = join(scratch, 'snapshot.1d')
    copyFileSync(marker, alone)
    await fails(
      runTool(restore, [alone, configFile, '--replace']),
      1,
      /holds no data.*BACKUP_DAMAGED/,
    )
    writeFileSync(alone, readFileSync(fixturePath('snapshot.a.from-3.9.6')).subarray(0, 300))
    await fails(runTool(restore, [alone, configFile, '--replace']), 1, /BACKUP_DAMAGED/)
    rmSync(join(dataDir, 'store', 'tree.1', 'checkpoint.1d', '000009.sst'))
    await fails(runTool(snapshot, [marker, '--verify']), 1, /000009\.sst/)
    writeFileSync(marker, readFileSync(marker).fill(3, 7, 8))
    await fails(runTool(snapshot, [marker]), 1, /data format 3/)
    await fails(runTool(convert, ['--storage', 'memory', '--yes', configFile]), 1, /format 3/)
    assert.ok(existsSync(join(dataDir, 'store', 'tree.1', 'db', 'CURRENT')))
    for (const flags of [['disk', '--yes'], ['memory'], ['memory', '--yes', '--to', 'raft']])
      await fails(runTool(convert, ['--storage', ...flags, configFile]), 2, /--storage|--yes/)
  })
})

describe('an ensemble in the rocksdb mode', () => {
  const createEnsemble = useEnsembles(scratch)

  it('changes its engine, and recovers from the loss of its majority', limits, async () => {
    const settings = 'preAllocSize=0\nreconfigEnabled=true\nquorate.storage=rocksdb\nsnapCount=10'
    const members = await createEnsemble('ensemble', participants(3), settings)
    const files = members.ids.map((id) => members.configuration(id))
    const assertWritten = (id: number): Promise<void> =>
      members.through(id, async (zk) => assert.equal(await zk.allChildrenNumber('/a'), 25))
    await members.start(1, 2, 3)
    await members.through(3, (zk) => zk.create('/a', ''))
    await members.stop(3)
    await members.through(1, async (zk) => {
      for (let child = 0; child < 25; child++) await zk.create(`/a/${child}`, '')
    })
    await members.stopAll()
    const said = await succeeds(runTool(convert, ['--to', 'raft', '--yes', ...files]))
    assert.match(said, /server 3 \(.+\): .* gets the chosen history/)
    await members.start(1, 2, 3)
    await assertWritten(3)
    await members.stopAll()
    members.destroy(1)
    members.destroy(2)
    await succeeds(runTool(recover, ['--commit', '--yes', files[2]]))
    await members.start(3)
    await assertWritten(3)
  })
})
