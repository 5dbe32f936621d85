/** Damages the real files of running servers. The tests decide when a round of the check runs. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { EventEmitter, once } from 'node:events'
import {
  closeSync,
  globSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  truncateSync,
  writeSync,
} from 'node:fs'
import { test, type TestContext } from 'node:test'
import { DiskError } from '@quorate/log/disk/memory-file'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { fourLetterWord } from '../../../../../harness/four-letter-words.ts'
import { RawSession } from '../../../../../harness/raw-session.ts'
import { until } from '../../../../../harness/wait.ts'
import type { RunningServer } from '../../../src/lifecycle/running-server.ts'
import { startServer } from '../../../src/lifecycle/start-server.ts'
import { type Machine, thisMachine } from '../../../src/machine.ts'
import { roundIntervalMs } from '../../../src/storage/file-check/check-pacer.ts'
import { watchIntervalMs } from '../../../src/storage/file-check/file-check.ts'
import { VerifiedFiles } from '../../../src/storage/file-check/verified-files.ts'
import { createEnsemble } from '../../../../../harness/in-process-ensemble.ts'
import { LineLog } from '../../../../../harness/line-log.ts'
import { placed } from '../../partitions/placed-units.ts'
import { standaloneConfig, temporaryDirectory } from '../../server-fixture.ts'

const limits = { timeout: 60_000 }
const rocksdb = 'quorate.storage=rocksdb\nquorate.storage.cacheMb=1\n'
const partitioned = 'quorate.partitions=/*\nquorate.partitions.groups=1\n'
const value = randomBytes(3_000).toString('hex')

class Rounds {
  readonly #events = new EventEmitter()
  readonly machine: Machine = {
    ...thisMachine,
    pauseFileCheck: async (delayMs, signal) => {
      // The look for deleted files has its own tests.
      if (delayMs === watchIntervalMs) await once(this.#events, 'never', { signal })
      if (delayMs !== roundIntervalMs) return
      const started = once(this.#events, 'start', { signal })
      this.#events.emit('waiting')
      await started
    },
  }

  /** Resolves when every replica waits for its next round. */
  async run(): Promise<void> {
    const count = this.#events.listenerCount('start')
    assert.ok(this.#events.emit('start'))
    while (this.#events.listenerCount('start') < count) await once(this.#events, 'waiting')
  }
}

function flip(path: string): void {
  const bytes = readFileSync(path)
  const at = bytes.findLastIndex((byte) => byte !== 0) >> 1
  const file = openSync(path, 'r+')
  writeSync(file, Uint8Array.of(bytes[at] ^ 1), 0, 1, at)
  closeSync(file)
}

function remove(path: string): void {
  rmSync(path, { recursive: true })
}

function damage(pattern: string, harm: (path: string) => void): void {
  const paths = globSync(pattern)
  assert.notEqual(paths.length, 0, pattern)
  for (const path of paths) harm(path)
}

function alarmsIn({ lines }: LineLog): string[] {
  return lines
    .map(({ code }) => code)
    .filter((code) => /^FILE_|DAMAGE|_SKIPPED|_MISSING|STORE_LOST/.test(code))
}

async function fill(port: number, count: number): Promise<void> {
  const client = await RawSession.open(port)
  for (let index = 0; index < count; index++) await client.create(`/n${index}`, value)
  client.abandon()
}

async function verify(port: number, count: number): Promise<void> {
  const client = await RawSession.open(port)
  for (let index = 0; index < count; index++) assert.ok((await client.get(`/n${index}`)) === value)
  client.abandon()
}

async function untilPlaced(server: RunningServer, count: number): Promise<void> {
  const units = Array.from({ length: count }, (_, index) => `/n${index}`)
  if (server.parts!.core.partitions !== undefined) await placed(server, units)
}

async function standalone(t: TestContext, lines: string, dataDir = temporaryDirectory()) {
  const rounds = new Rounds()
  const log = new LineLog()
  const config = standaloneConfig(dataDir, lines)
  const server = await startServer({ config, log, machine: rounds.machine })
  t.after(() => server.stop())
  return { server, port: server.port, rounds, log, dataDir }
}

const replaced = ['FILE_DAMAGED', 'FILE_REPLACED']
const cases: Record<string, [lines: string, pattern: string, harm: (path: string) => void]> = {
  'a damaged snapshot': ['', 'version-2/snapshot.*', flip],
  'a damaged gzip snapshot': ['snapshot.compression.method=gz', 'version-2/*.gz', flip],
  'a damaged snappy snapshot': ['snapshot.compression.method=snappy', 'version-2/*.snappy', flip],
  'missing snapshots': ['', 'version-2/snapshot.*', remove],
  'a damaged log': ['', 'version-2/log.*', flip],
  'a truncated log': ['', 'version-2/log.*', (path) => truncateSync(path, 16)],
  'a missing open log': ['', 'version-2/log.*', remove],
  'a missing folder': ['', 'version-2', remove],
  'the damaged log of a store': [rocksdb, 'version-2/log.*', flip],
  'a damaged marker': [rocksdb, 'version-2/snapshot.*', flip],
  'a missing marker': [rocksdb, 'version-2/snapshot.*', remove],
  'a damaged checkpoint': [rocksdb, 'store/*/checkpoint.*/MANIFEST*', flip],
  'a missing checkpoint': [rocksdb, 'store/*/checkpoint.*', remove],
  'the damaged log of a data group': [
    `${partitioned}quorate.partitions.threads=false`,
    'groups/*/version-2/log.*',
    flip,
  ],
}

for (const [name, [lines, pattern, harm]] of Object.entries(cases))
  test(`a standalone server replaces ${name} while it serves`, limits, async (t) => {
    const { server, port, rounds, log, dataDir } = await standalone(t, lines)
    const client = await RawSession.open(port)
    await fill(port, 5)
    await server.parts!.core.snapshots.take()
    await fill(port, 10)
    await untilPlaced(server, 10)
    await rounds.run()
    assert.deepEqual(alarmsIn(log), [])
    damage(`${dataDir}/${pattern}`, harm)
    await rounds.run()
    assert.equal((await client.create('/n10', value)).err, 0)
    await rounds.run()
    assert.deepEqual(alarmsIn(log), replaced)
    assert.equal((await log.until('FILE_REPLACED')).fields?.['repairCount'], 1)
    await server.stop()
    const restarted = await standalone(t, lines, dataDir)
    await verify(restarted.port, 11)
    assert.deepEqual(alarmsIn(restarted.log), [])
  })

async function isUnsaved(port: number): Promise<boolean> {
  return /^Data: unsaved/m.test(await fourLetterWord(port, 'srvr'))
}

test('data stays unsaved while the log cannot leave its deleted file', limits, async (t) => {
  const dataDir = temporaryDirectory()
  const dataLogDir = temporaryDirectory()
  const rounds = new Rounds()
  const log = new LineLog()
  let isReadOnly = false
  const machine: Machine = {
    ...rounds.machine,
    openDisk(options) {
      const disk = thisMachine.openDisk(options)
      const open = disk.openForWrite.bind(disk)
      disk.openForWrite = (path, how) => {
        if (isReadOnly && path.startsWith(dataLogDir)) throw new DiskError('EROFS', 'injected')
        return open(path, how)
      }
      return disk
    },
  }
  const config = standaloneConfig(dataDir, `dataLogDir=${dataLogDir}`)
  const server = await startServer({ config, log, machine })
  t.after(() => server.stop())
  await fill(server.port, 5)
  damage(`${dataLogDir}/version-2/log.*`, remove)
  isReadOnly = true
  const session = await RawSession.open(server.port)
  const round = { isRunning: true }
  const ended = rounds.run().finally(() => (round.isRunning = false))
  while (round.isRunning) await session.setData('/n0', value)
  await ended
  assert.ok(await isUnsaved(server.port))
  isReadOnly = false
  await rounds.run()
  assert.ok(!(await isUnsaved(server.port)))
  await server.stop()
  await verify((await standalone(t, `dataLogDir=${dataLogDir}`, dataDir)).port, 5)
})

test('neither the removal of old logs nor a failed read makes data unsaved', limits, async (t) => {
  const { server, port, rounds, log, dataDir } = await standalone(t, '')
  for (const count of [2, 4, 6]) {
    await server.parts!.core.snapshots.take()
    await fill(port, count)
  }
  remove(`${dataDir}/version-2/log.1`)
  await rounds.run()
  damage(`${dataDir}/version-2/snapshot.*`, (path) => {
    renameSync(path, `${dataDir}/moved`)
    // Reads fail with ELOOP, which says nothing about the contents.
    symlinkSync(path, path)
  })
  await rounds.run()
  assert.deepEqual(alarmsIn(log), ['FILE_CHECK_FAILED'])
  assert.ok(!(await isUnsaved(port)))
})

test('an idle server sets aside a damaged log that its snapshot covers', limits, async (t) => {
  const { server, port, rounds, log, dataDir } = await standalone(t, '')
  await fill(port, 5)
  await server.parts!.core.snapshots.take()
  await rounds.run()
  assert.match(await fourLetterWord(port, 'mntr'), /file_check_timestamp_seconds\t[1-9]/)
  flip(`${dataDir}/version-2/log.1`)
  await rounds.run()
  assert.deepEqual((await log.until('FILE_DAMAGED')).fields, {
    files: [`${dataDir}/version-2/log.1`],
  })
  await server.stop()
  assert.deepEqual(globSync('*log.*', { cwd: `${dataDir}/version-2` }), ['damaged.1.log.1'])
  await verify((await standalone(t, '', dataDir)).port, 5)
})

for (const [mode, lines] of Object.entries({ memory: '', rocksdb }))
  test(`rolls, purges and compactions raise no alarm (${mode})`, limits, async (t) => {
    const purging = 'snapCount=20\nautopurge.purgeInterval=1\nquorate.purgeSizeMb=1\n'
    const { port, rounds, log } = await standalone(t, lines + purging)
    const load = { isRunning: true }
    const filled = fill(port, 400).finally(() => (load.isRunning = false))
    while (load.isRunning) await rounds.run()
    await filled
    assert.deepEqual(alarmsIn(log), [])
  })

/** A restarted server whose store has more data than its only checkpoint, and no write in flight. */
async function filledStore(t: TestContext, lines = rocksdb) {
  const { server, port, dataDir } = await standalone(t, lines)
  await fill(port, 100)
  await untilPlaced(server, 100)
  await server.stop()
  return await standalone(t, lines, dataDir)
}

test('a damaged store is restored from its checkpoint', limits, async (t) => {
  const { server, port, rounds, log, dataDir } = await filledStore(t)
  const { parts } = server
  damage(`${dataDir}/store/*/db/*.blob`, flip)
  await rounds.run()
  await until(() => server.parts !== parts)
  await verify(port, 100)
  await rounds.run()
  assert.deepEqual(alarmsIn(log), ['FILE_DAMAGED', 'DAMAGE_RESTART', 'STORE_SKIPPED'])
})

test('a server that cannot replace its store keeps serving', limits, async (t) => {
  const { port, rounds, log, dataDir } = await standalone(t, rocksdb)
  await fill(port, 5)
  damage(`${dataDir}/store/*/*/*.sst`, remove)
  await rounds.run()
  assert.deepEqual(alarmsIn(log), ['FILE_DAMAGED', 'FILE_CHECK_FAILED'])
  assert.ok(await isUnsaved(port))
  await verify(port, 5)
  assert.equal((await (await RawSession.open(port)).create('/new')).err, ErrorCode.NotReadOnly)
})

for (const [name, lines, directory] of [
  ['a server', rocksdb, '.'],
  [
    'the thread of a data group',
    `${rocksdb}${partitioned}quorate.partitions.threads=true`,
    'groups/*',
  ],
])
  test(`a failed read in ${name} leads to a restart that repairs the store`, limits, async (t) => {
    const { server, port, log, dataDir } = await filledStore(t, lines)
    const { parts } = server
    damage(`${dataDir}/${directory}/store/*/db/*.blob`, flip)
    await assert.rejects(verify(port, 100))
    await log.until('DAMAGE_RESTART')
    await until(() => server.parts !== parts)
    await verify(port, 100)
  })

async function ensembleWith(t: TestContext, lines: string, roles?: readonly string[]) {
  const ensemble = await createEnsemble(t, lines, roles)
  const rounds = new Rounds()
  for (const id of ensemble.ids) await ensemble.start(id, rounds.machine)
  const leader = await ensemble.leader()
  await fill(ensemble.port(leader), 10)
  return { ensemble, rounds, leader }
}

for (const [size, alarms] of [
  [0, replaced],
  [1, replaced],
  [3, []],
] as const)
  test(
    `only a server with peers skips files that seem unchanged (${size} members)`,
    limits,
    async (t) => {
      // Damage by the disk itself leaves the status of a file as it was.
      t.mock.method(VerifiedFiles.prototype, 'check', async () => [])
      const { rounds, log, dataDir } = await (size === 0 ? filledServer(t) : filledLeader(t, size))
      damage(`${dataDir}/version-2/log.*`, flip)
      await rounds.run()
      assert.deepEqual(alarmsIn(log), alarms)
    },
  )

async function filledServer(t: TestContext) {
  const server = await standalone(t, '')
  await fill(server.port, 10)
  return server
}

async function filledLeader(t: TestContext, size: number) {
  const roles = Array.from({ length: size }, () => 'participant')
  const { ensemble, rounds, leader } = await ensembleWith(t, 'standaloneEnabled=false', roles)
  return { rounds, log: ensemble.log(leader), dataDir: ensemble.directory(leader) }
}

for (const engine of ['zab', 'raft', 'paxos'])
  test(`all ${engine} members replace their files during writes`, limits, async (t) => {
    const { ensemble, rounds, leader } = await ensembleWith(t, `quorate.consensus=${engine}`)
    await ensemble.assertReplicates('/before')
    await rounds.run()
    for (const id of ensemble.ids) {
      const directory = `${ensemble.directory(id)}/version-2`
      damage(`${directory}/{*Epoch,consensusState,log.*}`, id === leader ? flip : remove)
    }
    await Promise.all([fill(ensemble.port(leader), 100), rounds.run()])
    await rounds.run()
    for (const id of ensemble.ids) assert.deepEqual(alarmsIn(ensemble.log(id)), replaced)
    await ensemble.stopAll()
    await ensemble.startAll()
    await ensemble.assertReplicates('/after')
    for (const id of ensemble.ids) {
      await verify(ensemble.port(id), 100)
      assert.deepEqual(alarmsIn(ensemble.log(id)), [])
    }
  })

test(
  'a member without an intact checkpoint is repaired, and keeps one old store',
  limits,
  async (t) => {
    const { ensemble, rounds, leader } = await ensembleWith(t, rocksdb)
    const id = ensemble.ids.find((each) => each !== leader)!
    const log = ensemble.log(id)
    const cwd = `${ensemble.directory(id)}/store`
    for (const repair of [1, 2]) {
      const from = log.lines.length
      damage(`${cwd}/tree.*/*/*.sst`, remove)
      await rounds.run()
      await log.until('DATA_REPAIRED', { from })
      await verify(ensemble.port(id), 10)
      const where = (line: { fields?: object }) =>
        Object.values(line.fields!).join() === `damaged.${repair - 1}`
      if (repair > 1) await log.until('PURGED', { from, where })
      assert.deepEqual(globSync('damaged.*', { cwd }), [`damaged.${repair}`])
    }
  },
)
