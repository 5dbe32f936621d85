/** Earlier values that only a server's files have. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { appendFileSync, globSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { test, type TestContext } from 'node:test'
import { ChangeFlag, ChangeStatus } from '@quorate/protocol/client/change-records'
import { pathVersionRequest } from '@quorate/protocol/client/client-records'
import { Capability } from '@quorate/protocol/client/connect-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { subtreeHistoryRequest, subtreePage } from '@quorate/protocol/client/subtree-records'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import { RawSession } from '../../../../../harness/raw-session.ts'
import { until } from '../../../../../harness/wait.ts'
import { thisMachine } from '../../../src/machine.ts'
import { startStandalone, temporaryDirectory } from '../../server-fixture.ts'
import { openHistory } from '../../../../../harness/server-process.ts'

const limits = { timeout: 120_000 }
const paths = Array.from({ length: 60 }, (_, index) => `/app/n${index}`)
const values = paths.map(() => randomBytes(30_000).toString('hex'))

async function start(t: TestContext, lines: string, dataDir = temporaryDirectory()) {
  const volume = { freeBytes: 2 ** 40 }
  const machine = { ...thisMachine, freeBytes: async () => volume.freeBytes }
  const started = await startStandalone(t, `snapCount=100\n${openHistory}\n${lines}`, {
    dataDir,
    machine,
  })
  const client = await RawSession.open(started.port, { capabilities: Capability.subtreeHistory })
  t.after(() => client.abandon())
  const files = (pattern: string) => globSync(`${dataDir}/${pattern}`)
  /** Writes elsewhere until there are so many more snapshots or checkpoints. */
  const advance = async (count: number, value = '') => {
    const seen = new Set(files('version-2/snapshot.*'))
    for (const end = seen.size + count; seen.size < end;) {
      await client.setData('/', value)
      for (const path of files('version-2/snapshot.*')) if (!path.endsWith('.tmp')) seen.add(path)
    }
  }
  const read = async (wanted: readonly { zxid: number; path: string }[]) => {
    const found: (string | undefined)[] = []
    while (found.length < wanted.length) {
      const request = {
        path: '/app',
        before: null,
        group: 0,
        sinceMs: 0,
        wanted: wanted.slice(found.length),
      }
      const { status, records } = await client.ask(
        OpCode.getSubtreeHistory,
        subtreeHistoryRequest,
        request,
        subtreePage,
      )
      if (status !== ChangeStatus.later) assert.equal(status, ChangeStatus.ok)
      for (const { flags, value } of records)
        found.push(flags === ChangeFlag.valueMissing ? undefined : utf8Decode(value!))
    }
    return found.map((value, index) =>
      value === undefined ? 'missing' : value === values[index] ? 'right' : 'wrong',
    )
  }
  return { ...started, client, volume, files, advance, read }
}

/** The nodes are written in the journal's current segment, so it records no previous values. A restart purges. */
async function afterMistake(t: TestContext, lines = '') {
  const { client, advance, server, dataDir } = await start(t, lines)
  const remove = (path: string) =>
    client.call(OpCode.delete, pathVersionRequest, { path, version: -1 })
  await client.create('/app')
  for (const [index, path] of paths.entries()) {
    // An earlier node with the same path and versions.
    await client.create(path, 'other')
    await client.setData(path, 'other')
    await remove(path)
    await client.create(path, index % 3 === 0 ? values[index] : 'older')
    if (index % 3 !== 0) await client.setData(path, values[index])
  }
  const wanted = []
  for (const [index, path] of paths.entries()) {
    const { zxid } = await (index % 2 === 0 ? remove(path) : client.setData(path, 'mistake'))
    wanted.push({ zxid, path })
  }
  await advance(5)
  await server.stop()
  return { wanted, dataDir }
}

const all = (verdict: string) => paths.map(() => verdict)
const keptBases = 'undo-1/{snapshot,checkpoint}.*'

for (const lines of [
  '',
  'quorate.storage=rocksdb',
  'snapshot.compression.method=gz',
  'snapshot.compression.method=snappy',
])
  test(`deleted and overwritten values outlast a purge, with "${lines}"`, limits, async (t) => {
    const { wanted, dataDir } = await afterMistake(t, lines)
    const unpurged = await start(t, `${lines}\nautopurge.purgeInterval=0`, dataDir)
    assert.deepEqual(await unpurged.read(wanted), all('right'))
    await unpurged.server.stop()
    const { log, files, read } = await start(t, lines, dataDir)
    await log.until('PURGED')
    await until(() => files(keptBases).length === 2, { what: 'two kept bases' })
    assert.deepEqual(await read(wanted), all('right'))
  })

test('a damaged snapshot is reported, and the older files stand in', limits, async (t) => {
  const { wanted, dataDir } = await afterMistake(t)
  const { files, read, log } = await start(t, 'autopurge.purgeInterval=0', dataDir)
  for (const path of files('version-2/snapshot.*')) {
    const bytes = readFileSync(path)
    if (bytes.length > 9_000) writeFileSync(path, bytes.fill(0, 9_000, 9_001))
  }
  assert.deepEqual(await read(wanted), all('right'))
  await log.until('UNDO_FILES_FAILED')
})

test('the kept files give way first, and their values are then missing', limits, async (t) => {
  const { wanted, dataDir } = await afterMistake(t)
  const { log, files, volume, read } = await start(t, '', dataDir)
  await log.until('PURGED')
  // Smaller files could not end the shortage.
  const logs = files('undo-1/log.*').toSorted((a, b) => a.length - b.length || (a < b ? -1 : 1))
  appendFileSync(String(logs.at(-1)), Buffer.alloc(64 * 1_048_576))
  volume.freeBytes = 0
  assert.match((await log.until('RETENTION_SHORTENED')).message, /undo/)
  await until(() => files('undo-1/*').length === 0, { what: 'no kept files' })
  assert.deepEqual(await read(wanted), all('missing'))
})

for (const [cause, lines] of [
  ['the history has moved on', 'quorate.history.maxSizeMb=1'],
  ['the history is turned off', 'quorate.history.maxSizeMb=0'],
  ['the data is replaced', ''],
])
  test(`kept files are removed when ${cause}`, limits, async (t) => {
    const { dataDir } = await afterMistake(t)
    const first = await start(t, '', dataDir)
    await first.log.until('PURGED')
    await first.server.stop()
    assert.notDeepEqual(first.files(keptBases), [])
    if (lines === '') rmSync(`${dataDir}/version-2`, { recursive: true })
    const { files, advance } = await start(t, lines, dataDir)
    if (lines !== '') await advance(2, values[0])
    await until(() => files('undo-1/*').length === 0, { what: 'no kept files' })
  })
