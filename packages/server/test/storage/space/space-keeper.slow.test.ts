/** Servers on real files, whose volumes are directories with a nominal size. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { globSync, readFileSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs'
import fs from 'node:fs/promises'
import { test, type TestContext } from 'node:test'
import { fourLetterWord } from '../../../../../harness/four-letter-words.ts'
import { RawSession } from '../../../../../harness/raw-session.ts'
import { until } from '../../../../../harness/wait.ts'
import { thisMachine } from '../../../src/machine.ts'
import { makeRoomFor } from '../../../src/storage/space/stopped-replicas.ts'
import { LineLog } from '../../../../../harness/line-log.ts'
import {
  exposeMocks,
  standaloneConfig,
  startStandalone,
  temporaryDirectory,
} from '../../server-fixture.ts'

const limits = { timeout: 120_000 }
const mebibyte = 1_048_576
const value = randomBytes(mebibyte * 0.1875).toString('base64')

class Volume {
  readonly directory = temporaryDirectory()
  sizeMb: number
  /** What the file system reports, whatever the server removes. */
  reportedMb: number | undefined
  /** How often the server has asked for the free space. */
  readCount = 0

  constructor(sizeMb = Infinity) {
    this.sizeMb = sizeMb
  }

  get usedMb(): number {
    const stats = this.files('**').flatMap(
      (path) => statSync(path, { throwIfNoEntry: false }) ?? [],
    )
    const sizes = new Map(stats.map(({ ino, size }) => [ino, size]))
    return [...sizes.values()].reduce((sum, size) => sum + size, 0) / mebibyte
  }

  get snapshots(): string[] {
    return this.files('version-2/snapshot.+([0-9a-f])')
  }

  files(pattern: string): string[] {
    return globSync(`${this.directory}/${pattern}`).toSorted()
  }

  /** As if another program had taken the rest. */
  leave(freeMb: number): void {
    this.sizeMb = this.usedMb + freeMb
  }
}

async function start(t: TestContext, lines: string, data: Volume) {
  const freeBytes = async () => {
    const { sizeMb, usedMb } = data
    data.readCount++
    return (data.reportedMb ?? Math.max(sizeMb - usedMb, 0)) * mebibyte
  }
  const machine = { ...thisMachine, freeBytes }
  const started = await startStandalone(t, lines, { dataDir: data.directory, machine })
  const client = await RawSession.open(started.port)
  t.after(() => client.abandon())
  const snapshot = () => started.server.parts.core.snapshots.take()
  return { ...started, client, snapshot }
}

/** A tree of 4 MiB in three snapshots, and 12 MiB of logs. */
async function withSnapshots(t: TestContext, lines = '') {
  const volume = new Volume(10_000)
  const started = await start(t, `quorate.history.maxSizeMb=0\n${lines}`, volume)
  const paths: string[] = []
  for (const method of ['create', 'setData', 'setData'] as const) {
    for (let node = 0; node < 16; node++) await started.client[method](`/n${node}`, value)
    const outcome = await started.snapshot()
    assert.ok(outcome.type === 'written')
    paths.push(outcome.path)
  }
  started.client.abandon()
  const restart = async () => {
    await started.server.stop()
    volume.sizeMb = Infinity
    const { client } = await start(t, lines, volume)
    for (let node = 0; node < 16; node++) assert.ok((await client.get(`/n${node}`)) === value)
  }
  return { ...started, volume, paths, restart }
}

async function takeAllFromStopped({ directory }: Volume, lines = ''): Promise<void> {
  const config = standaloneConfig(directory, lines)
  const server = { config, machine: thisMachine, log: new LineLog(), problems: [] }
  await makeRoomFor(server, [{ volume: 'data', bytes: Infinity, isEstimate: true }])
}

for (const lines of [
  '',
  'quorate.storage=rocksdb',
  'snapshot.compression.method=snappy',
  'forceSync=no',
])
  test(`a rewritten node stays within its volume, with "${lines}"`, limits, async (t) => {
    const volume = new Volume(32)
    const { client, server } = await start(t, lines, volume)
    await client.create('/state')
    for (let count = 0; count < 400; count++) {
      await client.setData('/state', value + count)
      assert.ok(volume.usedMb < 32, `after ${count} writes`)
    }
    await server.stop()
    assert.ok((await (await start(t, lines, volume)).client.get('/state')) === value + 399)
  })

for (const [freeMb, outcome] of [
  [16, 'leaves most of the free space'],
  [10_000, 'records all changes'],
] as const)
  test(`with ${freeMb} MiB free, a replay ${outcome}`, limits, async (t) => {
    const volume = new Volume()
    const first = await start(t, '', volume)
    await first.client.create('/state')
    for (let count = 0; count < 160; count++) await first.client.setData('/state', value + count)
    await first.server.stop()
    for (const path of volume.files('changes/*')) rmSync(path)
    volume.leave(freeMb)

    const { server, client } = await start(t, '', volume)
    assert.ok((await client.get('/state')) === value + 159)
    const sizes = volume.files('changes/*').map((it) => statSync(it, { throwIfNoEntry: false }))
    const historyMb = sizes.reduce((sum, it) => sum + (it?.size ?? 0), 0) / mebibyte
    assert.ok(freeMb === 16 ? historyMb < 8 : historyMb > 39, `${historyMb} MiB`)
    await server.stop()
  })

test('retention gives way to another program, and the server says so', limits, async (t) => {
  const { volume, log, paths, port, restart } = await withSnapshots(t)
  assert.doesNotMatch((await fourLetterWord(port, 'srvr')) ?? '', /Disk:/)
  volume.leave(1)
  assert.match((await log.until('RETENTION_SHORTENED')).message, /keeps 2 of 3 snapshots/)
  await log.until('DISK_LOW')
  assert.deepEqual(volume.snapshots, paths.slice(1))
  assert.match((await fourLetterWord(port, 'srvr')) ?? '', /^Disk: low$/m)
  // Only a server that writes gives way a second time.
  const client = await RawSession.open(port)
  t.after(() => client.abandon())
  for (let count = 0; count < 8; count++) await client.setData('/n0', value)
  await until(
    async () => {
      volume.leave(0)
      await client.setData('/n0', value)
      return volume.snapshots.length === 1
    },
    { what: 'a single snapshot' },
  )
  volume.sizeMb = 10_000
  await log.until('DISK_RECOVERED')
  await restart()
})

test('no more goes if freed space is reported late, or taken at once', limits, async (t) => {
  const { volume, log, paths } = await withSnapshots(t)
  volume.reportedMb = 1
  await log.until('DISK_LOW')
  assert.deepEqual(volume.snapshots, paths.slice(1))
})

test('a few small writes do not feed a program that takes what is freed', limits, async (t) => {
  const { volume, log, paths, port } = await withSnapshots(t)
  const client = await RawSession.open(port)
  t.after(() => client.abandon())
  volume.leave(1)
  await log.until('DISK_LOW')
  for (let count = 0; count < 3; count++) {
    volume.leave(0)
    await client.setData('/', 'x')
    // The server measures once a second.
    const readCount = volume.readCount
    await until(() => volume.readCount >= readCount + 4, { what: 'further measurements' })
  }
  assert.deepEqual(volume.snapshots, paths.slice(1))
})

test('small snapshots stay, because they cannot end a shortage', limits, async (t) => {
  const volume = new Volume(10_000)
  const { client, log, snapshot } = await start(t, 'autopurge.snapRetainCount=9', volume)
  await client.create('/tree', value + value)
  for (let count = 0; count < 8; count++) {
    await client.setData('/', '')
    await snapshot()
  }
  volume.leave(0)
  await log.until('DISK_LOW')
  assert.equal(volume.snapshots.length, 9)
})

test('a snapshot is tried although it seems too large', limits, async (t) => {
  const volume = new Volume(10_000)
  const { client, log, snapshot } = await start(t, '', volume)
  for (let node = 0; node < 32; node++) await client.create(`/n${node}`, value)
  volume.reportedMb = 5
  await log.until('DISK_LOW')
  assert.equal((await snapshot()).type, 'written')
})

test('a snapshot ends as soon as it has proved too large', limits, async (t) => {
  const volume = new Volume(10_000)
  const { client, log, snapshot } = await start(
    t,
    'quorate.history.maxSizeMb=0\nautopurge.purgeInterval=0',
    volume,
  )
  for (let node = 0; node < 96; node++) await client.create(`/n${node}`, value)
  volume.leave(20)
  await log.until('DISK_LOW')
  assert.match(JSON.stringify(await snapshot()), /no space left on device after [45]\d{6} bytes/)
})

test('an intact snapshot is never given up for damaged ones', limits, async (t) => {
  const { volume, log, paths, restart } = await withSnapshots(t)
  for (const path of paths.slice(1)) writeFileSync(path, readFileSync(path).fill(0, 9_000, 9_001))
  volume.leave(0)
  await log.until('DISK_LOW')
  assert.deepEqual(volume.snapshots, paths)
  await restart()
})

test(
  'files that were set aside go before the second snapshot, the oldest first',
  limits,
  async (t) => {
    const { volume, log, paths } = await withSnapshots(t)
    const aside = (name: string) => `${volume.directory}/version-2/damaged.${name}`
    writeFileSync(aside('10'), '')
    for (const name of ['9.log.1', '10.log.1'])
      writeFileSync(aside(name), Buffer.alloc(20 * mebibyte))
    volume.leave(0)
    await log.until('DISK_LOW')
    await log.until('RETENTION_SHORTENED', {
      where: ({ message }) => message.includes(aside('9.log.1')),
    })
    assert.deepEqual(volume.files('version-2/damaged.*'), [aside('10'), aside('10.log.1')])
    assert.deepEqual(volume.snapshots, paths.slice(1))
  },
)

for (const line of ['autopurge.purgeInterval=0', 'quorate.purgeSizeMb=0'])
  test(`with ${line}, nothing is removed, and no snapshot fills the volume`, limits, async (t) => {
    const { volume, log, snapshot, server } = await withSnapshots(t, line)
    writeFileSync(`${volume.directory}/version-2/damaged.1.log.1`, Buffer.alloc(80 * mebibyte))
    const files = () => volume.files('version-2/{log,snapshot,damaged}.*')
    const before = files()
    volume.leave(2)
    assert.match((await log.until('DISK_LOW')).message, /autopurge\.purgeInterval/)
    assert.match(JSON.stringify(await snapshot()), /"failed".*no space left/)
    await server.stop()
    assert.deepEqual(files(), before)
    await takeAllFromStopped(volume, line)
    // Unless purging is off, the next start would remove the fourth snapshot anyway.
    const isPurged = (path: string) => line.includes('Size') && path.endsWith('snapshot.0')
    assert.deepEqual(
      files(),
      before.filter((path) => !isPurged(path)),
    )
  })

test('a server that a full disk has stopped keeps two snapshots', limits, async (t) => {
  const { volume, paths, server, restart } = await withSnapshots(t)
  await server.stop()
  await takeAllFromStopped(volume)
  assert.deepEqual(volume.snapshots, paths.slice(1))
  await restart()
})

test('the sparse logs of Apache ZooKeeper cause no shortage', limits, async (t) => {
  const lines = 'autopurge.snapRetainCount=100'
  const volume = new Volume()
  volume.reportedMb = 500
  const first = await start(t, lines, volume)
  for (let count = 0; count < 40; count++) {
    await first.client.setData('/', '')
    await first.snapshot()
  }
  await first.server.stop()
  for (const path of volume.files('version-2/log.*')) truncateSync(path, 64 * mebibyte + 16)
  assert.ok(volume.usedMb > 2_000)
  const { snapshots } = volume

  const { client, log } = await start(t, lines, volume)
  await client.setData('/', 'later')
  const { readCount } = volume
  await until(() => volume.readCount >= readCount + 4, { what: 'further measurements' })
  assert.deepEqual(volume.snapshots.slice(0, snapshots.length), snapshots)
  assert.deepEqual(
    log.lines.filter(({ code }) => /DISK_LOW|RETENTION_SHORTENED|CHANGES_DROPPED/.test(code)),
    [],
  )
})

test('without free inodes, writes continue in the open log', limits, async (t) => {
  const stats = { bavail: 64, bsize: mebibyte, files: 200, ffree: 100 }
  t.mock.method(fs, 'statfs', async () => stats)
  exposeMocks(t)
  const volume = new Volume()
  const { log, port } = await startStandalone(t, '', { dataDir: volume.directory })
  await using client = await RawSession.open(port, { timeOut: 40_000 })
  await client.create('/state', value)
  const files = volume.files('version-2/{log,snapshot}.*')

  stats.ffree = 0
  await log.until('DISK_LOW', { where: ({ message }) => message.includes('no free inodes') })
  // With free inodes, so much log would start a new log file and a snapshot on this volume.
  for (let count = 0; count < 60; count++)
    assert.equal((await client.setData('/state', value)).err, 0)
  assert.deepEqual(volume.files('version-2/{log,snapshot}.*'), files)
})
