// Runs in a process of its own, because it sets the clock.
import assert from 'node:assert/strict'
import * as fs from 'node:fs'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { snapshotName } from '@quorate/log/disk/data-directories'
import { backupsIn } from './archive.ts'
import { BackedUpServer, partitioned } from './backed-up-server.ts'

const options = { timeout: 120_000 }
const monthMs = 30 * 86_400_000

test('a wiped ensemble keeps its backups, and is not restored by mistake', options, async (t) => {
  const server = await BackedUpServer.start(t, 'quorate.consensus=zab')
  await server.write()
  const good = await server.backUp()
  await server.stop()
  server.wipe()
  await server.setMounted(false)
  await server.start()
  await server.write()
  await server.setMounted(true)
  await server.backUp()
  const time = await server.mark()
  await server.backUp()
  assert.deepEqual((await server.restore(dirname(good.path))).state, [1])
  assert.match((await server.restore(server.directory)).notices, /wiped.*BACKUP_AMBIGUOUS/)
  const { notices } = await server.restore(server.directory, '--to-time', time)
  assert.match(notices, /may be of an ensemble that has lost its data/)
})

test('an empty tree is restored only by name if there are other backups', options, async (t) => {
  const server = await BackedUpServer.start(t)
  await server.write()
  await server.stop({ archives: true })
  server.wipe()
  await server.start()
  await server.backUp()
  const time = await server.mark()
  await server.stop({ archives: true })
  const { notices } = await server.restore(server.directory, '--to-time', time)
  assert.match(notices, /is empty.*BACKUP_AMBIGUOUS/)
  assert.deepEqual((await server.restore(server.histories[1])).state, [])
})

test('a copy of the data directory leaves the history to the original', options, async (t) => {
  const server = await BackedUpServer.start(t)
  await server.write()
  await server.stop({ archives: true })
  for (const dataDir of [server.copyData(), server.dataDir]) {
    server.dataDir = dataDir
    await server.start()
    await server.write()
    await server.backUp()
    await server.stop()
  }
  assert.deepEqual((await server.restore(server.histories[0])).state, [1, 3])
})

test('a lost volume is reported, and a purge meanwhile keeps the history', options, async (t) => {
  const server = await BackedUpServer.start(t)
  await server.write()
  await server.backUp()
  await server.setMounted(false)
  await assert.rejects(server.backUp(), /are gone/)
  await server.purge()
  await server.stop()
  await server.start()
  await assert.rejects(server.backUp(), /are gone/)
  assert.match(server.status.problem!, /Mount their volume/)
  await server.setMounted(true)
  await server.backUp()
  assert.equal(server.status.problem, undefined)
  assert.match((await server.log.until('BACKUP_ARCHIVE_ENDED')).message, /no longer has/)
  assert.deepEqual(await server.restore(server.directory), { state: server.state, notices: '' })

  await server.setMounted(false)
  await assert.rejects(server.backUp())
  fs.mkdirSync(/create the folder (\S+)/.exec(server.status.problem!)![1], { recursive: true })
  await server.backUp()
})

test('the newest backups are kept and restored after the clock was ahead', options, async (t) => {
  const server = await BackedUpServer.start(t)
  server.clockOffsetMs = monthMs
  await server.write()
  for (let i = 0; i < 2; i++) await server.backUp()
  server.clockOffsetMs = 0
  const paths = []
  for (let i = 0; i < 3; i++) paths.push((await server.backUp()).path)
  assert.deepEqual(
    backupsIn(server.directory).map(({ path }) => path),
    paths.slice(1),
  )
  await server.write()
  const time = await server.mark()
  await server.write()
  await server.stop({ archives: true })
  assert.deepEqual((await server.restore(server.directory, '--to-time', time)).state, [1, 2])
})

for (const [where, lines, backsUp, expected] of [
  ['one log', '', false, /set back.*--to-zxid 0x8 .*--to-zxid 0x0 .*UNREACHABLE/],
  ['two backups', '', true, /set back.*the later backup.*UNREACHABLE/],
  ['a data group', partitioned, false, /set back/],
] as const)
  test(`a clock step in ${where} does not end a restore silently`, options, async (t) => {
    const server = await BackedUpServer.start(t, `${lines}\nquorate.backup.retainCount=9`)
    if (lines === partitioned) await server.write(0)
    server.clockOffsetMs = monthMs
    await server.write()
    if (backsUp) await server.backUp()
    if (backsUp) await server.backUp()
    server.clockOffsetMs = 0
    await server.write()
    const time = await server.mark()
    await server.stop({ archives: true })
    const { state, notices } = await server.restore(server.directory, '--to-time', time)
    // On a slow machine, the schedule has taken a backup since the correction.
    if (state?.length !== 2) assert.match(notices, expected)
    assert.deepEqual((await server.restore(server.directory)).state, [1, 2])
  })

for (const [side, offsetMs, expected] of [
  ['ahead', monthMs, /stops before it, although it may be older/],
  ['behind', -monthMs, /is restored, although it may be newer/],
] as const)
  test(`a restore warns about last writes by a clock that was ${side}`, options, async (t) => {
    const server = await BackedUpServer.start(t)
    const time = await server.mark()
    await server.setMounted(false)
    server.clockOffsetMs = offsetMs
    await server.write()
    server.clockOffsetMs = 0
    await server.setMounted(true)
    await server.backUp()
    assert.match((await server.restore(server.directory, '--to-time', time)).notices, expected)
  })

test('a restore warns about a time that the clock has shown twice', options, async (t) => {
  const server = await BackedUpServer.start(t)
  const time = await server.mark()
  await server.backUp()
  server.clockOffsetMs = -monthMs
  await server.write()
  // Retention removes the backups from before the step.
  for (let i = 0; i < 3; i++) await server.backUp()
  server.clockOffsetMs = 0
  const later = await server.mark()
  await server.stop({ archives: true })
  assert.match((await server.restore(server.directory, '--to-time', time)).notices, /twice/)
  assert.equal((await server.restore(server.directory, '--to-time', later)).notices, '')
})

test('a partitioned backup without its cut section is refused', options, async (t) => {
  const server = await BackedUpServer.start(t, partitioned)
  await server.write()
  const { path, manifest } = await server.backUp()
  await server.write()
  await server.stop({ archives: true })
  const snapshot = join(path, snapshotName(manifest.zxid))
  const bytes = fs.readFileSync(snapshot)
  const at = bytes.indexOf('QCut')
  for (const damaged of [bytes.fill(0, at), bytes.subarray(0, at)]) {
    fs.writeFileSync(snapshot, damaged)
    assert.match((await server.restore(server.directory)).notices, /BACKUP_DAMAGED/)
  }
  assert.match((await server.restore(snapshot, '--logs', path)).notices, /does not record where/)
})
