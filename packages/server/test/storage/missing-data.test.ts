/** Real servers on directories that have lost files, or that the configuration misses. */
import assert from 'node:assert/strict'
import {
  cpSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { beforeEach, describe, it, type TestContext } from 'node:test'
import * as fc from 'fast-check'
import { ZooKeeper } from '@quorate/client'
import { resolveConfig } from '@quorate/config/server-config'
import { startServer } from '../../src/lifecycle/start-server.ts'
import { readLogMarker } from '../../src/storage/log-marker.ts'
import { checkDataPlace, missingDataWarnings } from '../../src/storage/missing-data.ts'
import { createEnsemble, InProcessEnsemble } from '../../../../harness/in-process-ensemble.ts'
import { LineLog } from '../../../../harness/line-log.ts'
import { RawSession } from '../../../../harness/raw-session.ts'
import { temporaryDirectory } from '../server-fixture.ts'

const root = temporaryDirectory()

let home = ''
let dataDir = ''
let dataLogDir = ''
beforeEach(() => {
  home = mkdtempSync(join(root, 'case-'))
  dataDir = join(home, 'data')
  dataLogDir = join(home, 'txlog')
})

const storageCodes = new Set(['LOG_FILES_MISSING', 'DATA_FILES_MISSING', 'DATA_FOUND_ELSEWHERE'])

function warningsIn(log: LineLog): readonly string[] {
  return log.lines.map(({ code }) => code).filter((code) => storageCodes.has(code))
}

/** Runs a standalone server until `work` is done. @returns the codes of its warnings about missing data */
async function run(
  settings: Readonly<Record<string, string>>,
  work: (port: number, log: LineLog) => Promise<void> = async () => {},
): Promise<readonly string[]> {
  const lines = Object.entries({ clientPort: '0', clientPortAddress: '127.0.0.1', ...settings })
  const text = lines.map(([key, value]) => `${key}=${value}`).join('\n')
  const { config } = resolveConfig({ file: { path: 'zoo.cfg', text } })
  const log = new LineLog()
  const server = await startServer({ config, log })
  try {
    await work(server.port, log)
  } finally {
    await server.stop()
  }
  return warningsIn(log)
}

async function write(port: number, count = 1): Promise<void> {
  const client = await RawSession.open(port)
  for (let i = 0; i < count; i++) await client.create(`/n${i}`, 'value')
  client.abandon()
}

const writeOnce = (port: number): Promise<void> => write(port)

async function writeUntilSnapshot(port: number, log: LineLog): Promise<void> {
  await write(port, 12)
  await log.until('SNAPSHOT_WRITTEN')
}

/** Leaves the data as ZooKeeper or an earlier release would. */
async function runUnmarked(...parameters: Parameters<typeof run>): Promise<readonly string[]> {
  const warnings = await run(...parameters)
  remove(parameters[0]['dataDir'], 'durableMark')
  return warnings
}

function remove(directory: string, prefix: string): void {
  const folder = join(directory, 'version-2')
  for (const name of readdirSync(folder)) if (name.startsWith(prefix)) rmSync(join(folder, name))
}

const lostLog = {
  code: 'RECOVERY_FAILED',
  exitCode: 3,
  message: /directory: dataLogDir .*quorate accept-loss/,
}

describe('a standalone server', () => {
  it('does not warn at its first start, nor at a restart with or without writes', async () => {
    for (const work of [undefined, undefined, writeOnce, undefined])
      assert.deepEqual(await run({ dataDir, dataLogDir }, work), [])
  })

  it('refuses to start without its newest log or its log volume, and starts when they are back', async () => {
    const refused = { code: 'RECOVERY_FAILED', exitCode: 3, message: /quorate accept-loss/ }
    await run({ dataDir, dataLogDir }, writeOnce)
    await run({ dataDir, dataLogDir }, writeOnce)
    cpSync(dataLogDir, join(home, 'volume'), { recursive: true })
    remove(dataLogDir, 'log.3')
    await assert.rejects(run({ dataDir, dataLogDir }), refused)
    rmSync(dataLogDir, { recursive: true })
    await assert.rejects(run({ dataDir, dataLogDir }), refused)
    assert.deepEqual(await run({ dataDir, dataLogDir: join(home, 'volume') }), [])
  })

  it('refuses to start with a block of zeros in its log, and keeps the later records', async () => {
    await run({ dataDir, dataLogDir }, (port) => write(port, 150))
    const path = join(dataLogDir, 'version-2', 'log.1')
    const damaged = readFileSync(path).fill(0, 4_096, 8_192)
    assert.ok(damaged.includes('/n149'))
    writeFileSync(path, damaged)
    await assert.rejects(run({ dataDir, dataLogDir }), { code: 'RECOVERY_FAILED', exitCode: 3 })
    assert.ok(readFileSync(path).equals(damaged))
  })

  describe('without a durable mark', () => {
    it('refuses a missing log volume, although it has only snapshot.0', async () => {
      await runUnmarked({ dataDir, dataLogDir }, writeOnce)
      rmSync(dataLogDir, { recursive: true })
      await assert.rejects(run({ dataDir, dataLogDir }), lostLog)
      rmSync(join(dataDir, 'quorate.lastlog'))
      await assert.rejects(run({ dataDir, dataLogDir }), lostLog)
    })

    it('refuses when dataLogDir was removed from the configuration, and names the old directory', async () => {
      await runUnmarked({ dataDir, dataLogDir }, writeOnce)
      await assert.rejects(run({ dataDir }), { ...lostLog, message: /last wrote it in \S+txlog/ })
    })

    it('refuses a snapshot of ZooKeeper without its log in any mode, and changes no file', async () => {
      dataLogDir = join(home, 'other/volume')
      await runUnmarked({ dataDir, dataLogDir, snapCount: '10' }, writeUntilSnapshot)
      rmSync(join(dataDir, 'quorate.lastlog'))
      const before = readdirSync(home, { recursive: true })
      const modes: readonly Record<string, string>[] = [
        {},
        { 'quorate.storage': 'rocksdb' },
        { 'quorate.partitions': '/tenants/*' },
      ]
      for (const mode of modes) await assert.rejects(run({ ...mode, dataDir }), lostLog)
      assert.deepEqual(readdirSync(home, { recursive: true }), before)
      assert.deepEqual(await run({ dataDir, dataLogDir }), [])
    })

    it('refuses the first snapshot of ZooKeeper only if its log lies next to it', async () => {
      await runUnmarked({ dataDir, dataLogDir }, writeOnce)
      rmSync(join(dataDir, 'quorate.lastlog'))
      await assert.rejects(run({ dataDir }), { ...lostLog, message: /txlog has logs without/ })
      rmSync(dataLogDir, { recursive: true })
      assert.deepEqual(await run({ dataDir }), [])
    })

    it('warns when only the newest log file is missing', async () => {
      await runUnmarked({ dataDir }, writeOnce)
      await runUnmarked({ dataDir }, writeOnce)
      remove(dataDir, 'log.3')
      assert.deepEqual(await runUnmarked({ dataDir }), ['LOG_FILES_MISSING'])
    })

    it('does not warn when the log has moved together with dataLogDir', async () => {
      await runUnmarked({ dataDir, dataLogDir }, writeOnce)
      cpSync(dataLogDir, join(home, 'moved'), { recursive: true })
      assert.deepEqual(await runUnmarked({ dataDir, dataLogDir: join(home, 'moved') }), [])
    })
  })

  it('refuses swapped directories, a new dataLogDir, and logs without a snapshot', async () => {
    const refused = { code: 'RECOVERY_FAILED' }
    await run({ dataDir, dataLogDir }, writeOnce)
    await assert.rejects(run({ dataDir: dataLogDir, dataLogDir: dataDir }), refused)
    await assert.rejects(run({ dataDir: dataLogDir, dataLogDir: join(home, 'new') }), refused)
    await assert.rejects(run({ dataDir: join(home, 'empty'), dataLogDir }), refused)
  })

  it('warns when dataDir is one level too deep or too shallow', async () => {
    await run({ dataDir }, writeOnce)
    for (const wrong of [join(dataDir, 'version-2'), join(dataDir, 'below'), home]) {
      const [warning] = missingDataWarnings({ dataDir: wrong, dataLogDir: wrong })
      assert.equal(warning.code, 'DATA_FOUND_ELSEWHERE')
      assert.ok(warning.message.endsWith(`set dataDir=${dataDir}.`), warning.message)
    }
  })

  const misplaced = { code: 'DATA_DIRECTORY_MISPLACED' }

  it('refuses to begin an empty tree beside data in any mode, and writes nothing', async () => {
    await run({ dataDir }, writeOnce)
    writeFileSync(join(home, 'secret'), 'a secret that only this test uses')
    const joins = {
      'quorate.joinSecretFile': join(home, 'secret'),
      'quorate.advertise': '127.0.0.1',
    }
    const modes: readonly Record<string, string>[] = [
      {},
      { 'quorate.storage': 'rocksdb' },
      { 'quorate.partitions': '/tenants/*' },
      { ...joins, clientPort: '1', 'quorate.bootstrap': 'true' },
      { ...joins, clientPort: '1', 'quorate.join': '127.0.0.1:1' },
    ]
    for (const mode of modes)
      for (const wrong of [join(dataDir, 'version-2'), join(dataDir, 'below'), home])
        await assert.rejects(run({ ...mode, dataDir: wrong }), misplaced)
    assert.deepEqual(readdirSync(home), ['data', 'secret'])
  })

  it('refuses its empty first snapshot when the log directory is left out', async () => {
    await runUnmarked({ dataDir, dataLogDir: join(dataDir, 'log') }, writeOnce)
    await assert.rejects(run({ dataDir }), { ...misplaced, message: /set dataLogDir=\S+\/log\./ })
  })

  it('starts and restarts beside other data once the file initialize allows it', async () => {
    await run({ dataDir }, writeOnce)
    writeFileSync(join(home, 'initialize'), '')
    assert.deepEqual(await run({ dataDir: home }), ['DATA_FOUND_ELSEWHERE'])
    assert.deepEqual(await run({ dataDir: home }), ['DATA_FOUND_ELSEWHERE'])
  })

  it("accepts set-aside data, a backup and another member's directory, but not a member's own", async () => {
    await run({ dataDir }, writeOnce)
    for (const name of ['retired', 'replaced-3', 'backup'])
      cpSync(dataDir, join(home, name), { recursive: true })
    writeFileSync(join(home, 'backup/backup.json'), '{}')
    writeFileSync(join(home, 'myid'), '1')
    const text = `dataDir=${home}\ninitLimit=5\nsyncLimit=2\nserver.1=a:1:2;3\nserver.2=b:1:2;3`
    const { config } = resolveConfig({ file: { path: 'zoo.cfg', text } })
    writeFileSync(join(dataDir, 'myid'), '2\n')
    checkDataPlace(config)
    writeFileSync(join(dataDir, 'myid'), '1\n')
    assert.throws(() => checkDataPlace(config), misplaced)
  })

  it('warns once when all of its files are gone', async () => {
    await run({ dataDir }, writeOnce)
    rmSync(join(dataDir, 'version-2'), { recursive: true })
    assert.deepEqual(await run({ dataDir }), ['DATA_FILES_MISSING'])
    assert.deepEqual(await run({ dataDir }), [])
  })

  for (const mode of ['rocksdb', 'memory'])
    it(`keeps a store that it finds beside an empty version-2, in ${mode} mode`, async () => {
      const stored = { dataDir, 'quorate.storage': 'rocksdb' }
      const store = (name = ''): string => join(dataDir, 'store', name)
      const kept = (): string[] =>
        readdirSync(store()).filter((name) => name.startsWith('unmarked.'))
      await run(stored, (port) => write(port, 12))
      await run({ dataDir })
      await run(stored)
      // A conversion in either direction, and a first start, keep nothing.
      assert.deepEqual(kept(), [])
      renameSync(join(dataDir, 'version-2'), join(root, `moved-${mode}`))
      await run({ dataDir, 'quorate.storage': mode }, async (_, log) => {
        const { message } = log.lines.find(({ code }) => code === 'DATA_FILES_MISSING')!
        assert.match(message, /store is kept as .*unmarked/)
      })
      await run({ dataDir, 'quorate.storage': mode })
      assert.deepEqual(kept(), ['unmarked.1'])

      rmSync(join(dataDir, 'version-2'), { recursive: true })
      renameSync(join(root, `moved-${mode}`), join(dataDir, 'version-2'))
      for (const name of readdirSync(store()))
        if (name.startsWith('tree.')) rmSync(store(name), { recursive: true })
      renameSync(store('unmarked.1'), store('tree.1'))
      await run(stored, async (port) => {
        await using zk = new ZooKeeper(`127.0.0.1:${port}`)
        assert.ok(await zk.exists('/n11'))
      })
    })

  it('keeps a relative dataDir when the working directory changes', async (context) => {
    const before = process.cwd()
    context.after(() => process.chdir(before))
    process.chdir(home)
    await run({ dataDir: 'data', dataLogDir: './txlog', snapCount: '10' }, async (port, log) => {
      process.chdir(root)
      await Promise.race([writeUntilSnapshot(port, log), log.until('LOG_WRITE_FAILED')])
    })
    assert.ok(existsSync(join(dataLogDir, 'version-2/log.1')))
    assert.ok(readdirSync(join(dataDir, 'version-2')).length > 1)
    assert.ok(!existsSync(join(dataDir, 'quorate.lock')))
  })
})

/** A stopped ensemble whose files look like ZooKeeper's. */
async function inheritedEnsemble(context: TestContext): Promise<InProcessEnsemble> {
  const ensemble = await createEnsemble(context, 'snapCount=10\ntickTime=200')
  await ensemble.startAll()
  await write(ensemble.port(await ensemble.leader()), 30)
  for (const id of ensemble.ids) await ensemble.log(id).until('SNAPSHOT_WRITTEN')
  await ensemble.stopAll()
  for (const id of ensemble.ids) {
    remove(ensemble.directory(id), 'durableMark')
    rmSync(join(ensemble.directory(id), 'quorate.lastlog'))
  }
  return ensemble
}

describe('an ensemble member', () => {
  it('repairs a lost log, warns when all its data is gone, and then stops warning', async (context) => {
    const roles = ['participant', 'participant', 'observer']
    const ensemble = await InProcessEnsemble.create(home, roles)
    context.after(() => ensemble.stopAll())
    const restart = async (damage: () => void): Promise<readonly string[]> => {
      await ensemble.stop(3)
      damage()
      await ensemble.start(3)
      await ensemble.leader()
      return warningsIn(ensemble.log(3))
    }
    await ensemble.startAll()
    await ensemble.leader()
    await write(ensemble.port(3))
    assert.deepEqual(await restart(() => {}), [])
    assert.deepEqual(await restart(() => remove(join(home, 'server3'), 'log.')), [])
    await ensemble.log(3).until('DATA_REPAIRED')
    await write(ensemble.port(3))
    assert.deepEqual(await restart(() => ensemble.wipe(3)), ['DATA_FILES_MISSING'])
    assert.deepEqual(await restart(() => {}), [])
  })

  for (const lost of [['log.'], ['log.', 'snapshot.']])
    it(`without a mark and without ${lost.join('* and ')}* is repaired by its peers`, async (context) => {
      const ensemble = await inheritedEnsemble(context)
      for (const prefix of lost) remove(ensemble.directory(3), prefix)
      await ensemble.startAll()
      await ensemble.log(3).until('DATA_REPAIRED')
      const client = await RawSession.open(ensemble.port(3))
      assert.equal(await client.get('/n29'), 'value')
      client.abandon()
    })

  it('does not serve if no member has a mark or a log', async (context) => {
    const ensemble = await inheritedEnsemble(context)
    for (const id of ensemble.ids) remove(ensemble.directory(id), 'log.')
    await ensemble.startAll()
    for (const id of ensemble.ids) {
      const { message } = await ensemble.log(id).until('DATA_DAMAGED')
      assert.match(message, /its data: dataLogDir may be missing/)
      assert.ok(!existsSync(join(ensemble.directory(id), 'inherited')))
    }
  })
})

describe('the log marker', () => {
  it('is written and read in the format of version 1', async () => {
    await run({ dataDir, dataLogDir }, writeOnce)
    const fixture = readFileSync(new URL('quorate.lastlog.v1', import.meta.url), 'utf8')
    const path = join(dataDir, 'quorate.lastlog')
    const expected: unknown = { ...JSON.parse(fixture), dataDir, dataLogDir }
    assert.deepEqual(JSON.parse(readFileSync(path, 'utf8')), expected)
    writeFileSync(path, fixture)
    assert.deepEqual(readLogMarker(dataDir), { dataLogDir: '/var/lib/txlog', newestLogZxid: 1 })
  })

  it('counts as absent when it is damaged or of another version', () => {
    const later = '{"version":2,"dataLogDir":"/","newestLog":"log.1"}'
    fc.assert(
      fc.property(fc.oneof(fc.json(), fc.string(), fc.constant(later)), (text) => {
        writeFileSync(join(home, 'quorate.lastlog'), text)
        assert.equal(readLogMarker(home), undefined)
      }),
      { seed: 1 },
    )
  })
})
