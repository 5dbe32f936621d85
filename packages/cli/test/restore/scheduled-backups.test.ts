/** `quorate restore` on a directory of scheduled backups, as the first release with that format wrote it. */
import assert from 'node:assert/strict'
import * as fs from 'node:fs'
import { basename, dirname, join, relative } from 'node:path'
import { mock, test } from 'node:test'
import { toolDisk } from '@quorate/data-tools/files/tool-disk'
import { logName, snapshotName } from '@quorate/log/disk/data-directories'
import type { BackupManifest } from '@quorate/log/backup/stored-backups'
import {
  frameStartLength,
  logHeaderLength,
  writeLogHeader,
  writeRecord,
} from '@quorate/log/txn-log/log-format'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { encode } from '@quorate/protocol/jute/codec'
import { utf8Decode, utf8Encode } from '@quorate/protocol/platform/utf8'
import { txn } from '@quorate/protocol/txn/txn-records'
import { epochOf, makeZxid, type SessionId } from '@quorate/protocol/txn/zxid'
import { Bucket } from '@quorate/server/features/backup/bucket/bucket'
import { loadBackup } from '../../../data-tools/src/restore/load-source.ts'
import { run as backup } from '../../src/backup/backup-command.ts'
import { run } from '../../src/restore/restore-command.ts'
import { scratchFolder } from '../scratch-folder.ts'
import { fixturePath, runTool } from '../tool-run.ts'
import { backupsIn } from './archive.ts'
import {
  assertSameFromBucket,
  bucketError,
  disk,
  diskBucket,
  useDiskBucket,
} from './disk-bucket.ts'

const scratch = scratchFolder()
/** `/v` is set to 1 and 2, the second backup is taken, and `/v` is set to 3, 4 and 5. */
const fixture = fixturePath('scheduled-v1')
const at = (seconds: string): string => `2026-12-27T09:45:${seconds}Z`
const whole = `${at('55.516')} to ${at('56.589')}`

/** @returns the value of `/v` and the epoch, or the error */
async function restore(directory: string, ...args: string[]): Promise<string> {
  const dataDir = fs.mkdtempSync(join(scratch, 'data-'))
  await assertSameFromBucket(directory, [dataDir, ...args])
  const { code, notices } = await runTool(run, [directory, dataDir, ...args])
  if (code !== 0) return notices.join('\n')
  const folder = join(dataDir, 'version-2')
  const name = fs.readdirSync(folder).find((each) => each.startsWith('snapshot.'))!
  const { znodes, lastZxid } = (await loadBackup(join(folder, name), undefined)).tree
  const value = utf8Decode(znodes.dataCopy(znodes.find(utf8Encode('/v'), 0, 2))!)
  return `${value} in ${epochOf(lastZxid)}`
}

function copy(): { directory: string; newest: string } {
  const directory = fs.mkdtempSync(join(scratch, 'backups-'))
  fs.cpSync(fixture, directory, { recursive: true })
  return { directory, newest: backupsIn(directory).at(-1)!.path }
}

/** A copy with one more backup, in another history. */
function withChain(changes: Partial<BackupManifest>): string {
  const { directory, newest } = copy()
  const chain = 'history-20270101T000000000Z-abcdef'
  const path = join(directory, chain, '20270101T000000000Z-server0')
  fs.cpSync(newest, path, { recursive: true })
  const manifest = { ...backupsIn(newest)[0].manifest, history: chain, ...changes }
  fs.writeFileSync(join(path, 'backup.json'), JSON.stringify(manifest))
  return directory
}

test('each time, each zxid and the latest state are restored without other input', async () => {
  assert.equal(await restore(fixture), '5 in 1000')
  assert.equal(await restore(fixture, '--to-zxid', '0x3'), '1 in 1000')
  assert.equal(await restore(backupsIn(fixture)[0].path), '2 in 1000')
  // Nothing was logged between the last transaction and the last of these times.
  for (const [i, time] of ['55.746', '56.006', '56.178', '56.361', '56.589'].entries())
    assert.equal(await restore(fixture, '--to-time', at(time)), `${i + 1} in 1000`)
})

test('the latest state is restored although an older backup is dated in the future', async () => {
  const { directory } = copy()
  const [{ path, manifest }] = backupsIn(directory)
  const future = { fromMs: manifest.fromMs + 60_000, untilMs: manifest.untilMs + 60_000 }
  fs.writeFileSync(join(path, 'backup.json'), JSON.stringify({ ...manifest, ...future }))
  assert.equal(await restore(directory), '5 in 1000')
})

test('a point outside the archive is refused with the range that it covers', async () => {
  for (const time of ['55.515', '56.590'])
    assert.ok((await restore(fixture, '--to-time', at(time))).includes(`can restore ${whole}.`))
  assert.match(await restore(fixture, '--to-zxid', '0x8'), /can restore 0x0 to 0x7\./)
})

test('a missing or damaged log is refused with the range that is left', async () => {
  const cases: readonly (readonly [damage: (logs: string) => void, value: number])[] = [
    [(logs) => fs.rmSync(`${logs}/log.6`), 2],
    [(logs) => fs.rmSync(`${logs}/log.7`), 3],
    [(logs) => fs.truncateSync(`${logs}/log.7`, 50), 3],
    [(logs) => fs.rmSync(logs, { recursive: true }), 2],
  ]
  for (const [damage, value] of cases) {
    const { directory, newest } = copy()
    damage(join(newest, 'version-2'))
    const refusal = await restore(directory)
    assert.match(refusal, /missing or damaged after zxid.*BACKUP_LOG_GAP/)
    assert.equal(await restore(directory, '--to-time', at('56.589')), refusal)
    const [, end] = /can restore \S+ to (\S+Z)\./.exec(refusal)!
    assert.equal(await restore(directory, '--to-time', end), `${value} in 1000`)
  }
})

test('a refusal does not advise --to-time if no time is left', async () => {
  const { newest } = copy()
  fs.rmSync(join(newest, 'version-2'), { recursive: true })
  assert.match(await restore(newest), /damaged after zxid \w+\. Name the snapshot file/)
})

/** A copy whose newest backup has three more log files, of one transaction each, after a leader change that follows zxid 7. */
function withLeaderChange(): { directory: string; newest: string; logs: string } {
  const { directory, newest } = copy()
  const logs = join(newest, 'version-2')
  const { manifest } = backupsIn(newest)[0]
  const zxids = [1, 2, 3].map((counter) => makeZxid(1, counter))
  for (const [i, zxid] of zxids.entries()) {
    const time = manifest.untilMs + 100 * (i + 1)
    const header = { clientId: 0n as SessionId, cxid: 0, zxid, time, type: OpCode.error }
    const body = { type: OpCode.error, err: ErrorCode.NoNode }
    const record = encode(txn, { header, body, digest: undefined })
    const bytes = new Uint8Array(logHeaderLength + frameStartLength + record.length + 1)
    writeLogHeader(bytes, 0)
    writeRecord(bytes, logHeaderLength, record)
    fs.writeFileSync(join(logs, logName(zxid)), bytes)
  }
  const logFiles = { 0: { count: fs.readdirSync(logs).length, zxid: zxids[2] } }
  const progress = { untilMs: manifest.untilMs + 400, ends: { 0: zxids[2] }, logFiles }
  fs.writeFileSync(join(newest, 'backup.json'), JSON.stringify({ ...manifest, ...progress }))
  return { directory, newest, logs }
}

test('a missing log file that ended at a leader change is refused with the range that is left', async () => {
  const { directory, newest, logs } = withLeaderChange()
  assert.equal(await restore(directory), '5 in 1001')
  assert.deepEqual((await runTool(backup, ['--list', directory])).notices, [])
  fs.rmSync(join(logs, 'log.7'))
  assert.match((await runTool(backup, ['--list', directory])).notices.join(), /has lost a log file/)
  const refusal = await restore(directory)
  assert.match(refusal, /lack a file.* leader change after zxid 0x6.*BACKUP_LOG_GAP/)
  assert.equal(await restore(directory, '--to-time', at('56.589')), refusal)
  assert.equal(await restore(directory, '--to-zxid', '0x100000001'), refusal)
  const [, end] = /can restore \S+ to (\S+Z)\./.exec(refusal)!
  assert.equal(await restore(directory, '--to-time', end), '3 in 1001')
  assert.equal(await restore(directory, '--to-zxid', '0x6'), '4 in 1001')
  const snapshot = join(newest, snapshotName(backupsIn(newest)[0].manifest.zxid))
  assert.equal(await restore(snapshot, '--logs', newest), '4 in 1001')
})

test('a leader change is in doubt only if no visible gap explains the missing file', async () => {
  const afterChange = ['--to-zxid', '0x100000001']
  for (const name of ['log.100000002', 'log.100000003']) {
    const { directory, logs } = withLeaderChange()
    fs.rmSync(join(logs, name))
    assert.equal(await restore(directory, ...afterChange), '5 in 1001')
    fs.rmSync(join(logs, 'log.7'))
    assert.match(await restore(directory, ...afterChange), /lack a file/)
  }
  const { directory, logs } = withLeaderChange()
  fs.rmSync(join(logs, 'log.7'))
  fs.truncateSync(join(logs, 'log.100000003'), 30)
  assert.match(await restore(directory, ...afterChange), /lack a file/)
})

test("a log that has lost its end is refused, although a new leader's files follow", async () => {
  const { manifest } = backupsIn(fixture).at(-1)!
  const logFiles = {
    0: { count: fs.readdirSync(join(copy().newest, 'version-2')).length, zxid: 7 },
  }
  const damages = [
    (file: string) => fs.rmSync(file),
    (file: string) => fs.truncateSync(file, logHeaderLength),
  ]
  for (const damage of damages) {
    const { directory, newest, logs } = withLeaderChange()
    fs.writeFileSync(join(newest, 'backup.json'), JSON.stringify({ ...manifest, logFiles }))
    assert.equal(await restore(directory, '--to-time', at('56.589')), '5 in 1001')
    assert.equal(await restore(directory), '5 in 1001')
    damage(join(logs, 'log.7'))
    const refusal = await restore(directory, '--to-time', at('56.589'))
    assert.match(refusal, /missing or damaged after zxid 0x6.*BACKUP_LOG_GAP/)
    assert.equal(await restore(directory), refusal)
    const [, end] = /can restore \S+ to (\S+Z)\./.exec(refusal)!
    assert.equal(await restore(directory, '--to-time', end), '3 in 1001')
    assert.equal(await restore(directory, '--to-zxid', '0x6'), '4 in 1001')
  }
})

test('the lone manifest of a failed backup is passed over, but not one that has offered a time', async () => {
  const { directory, newest } = copy()
  const { manifest } = backupsIn(newest)[0]
  fs.rmSync(join(newest, snapshotName(manifest.zxid)))
  assert.match(await restore(directory), /is missing.*BACKUP_DAMAGED/)
  const failed = { ...manifest, untilMs: manifest.fromMs - 1, ends: manifest.starts }
  fs.writeFileSync(join(newest, 'backup.json'), JSON.stringify(failed))
  assert.equal(await restore(directory), '2 in 1000')
})

test('a backup that is incomplete or of a newer format is not used', async () => {
  const { directory, newest } = copy()
  fs.writeFileSync(join(newest, 'backup.json'), '{"format":2}')
  const { notices } = await runTool(run, [directory, join(scratch, 'unused'), '--dry-run'])
  assert.match(notices.join(), /newer version of Quorate/)
  fs.rmSync(join(newest, 'backup.json'))
  assert.equal(await restore(directory), '2 in 1000')
  assert.match(await restore(newest), /holds no complete scheduled backup/)
})

test('the backups of another ensemble are never chosen by mistake', async () => {
  const ambiguous = /more than one ensemble.*history-2026.*history-2027.*BACKUP_AMBIGUOUS/
  assert.match(await restore(withChain({}), '--to-time', at('55.746')), ambiguous)
  const later = { fromMs: Date.parse(at('58.000')), untilMs: Date.parse(at('59.000')) }
  const replaced = withChain(later)
  assert.match(await restore(replaced), ambiguous)
  assert.equal(await restore(replaced, '--to-time', at('55.746')), '1 in 1000')
})

test('a second restore continues above the epoch of the first', async () => {
  const zxids = { 0: makeZxid(1_001, 1) }
  const later = { fromMs: Date.parse(at('58.000')), untilMs: Date.parse(at('59.000')) }
  const directory = withChain({ ...later, starts: zxids, ends: zxids })
  assert.equal(await restore(directory, '--to-time', at('55.746')), '1 in 2001')
})

/** The original history, beside that of an ensemble that was restored from it and has reached epoch 1001. */
function restoredOnce(zxids: BackupManifest['ends'] = { 0: makeZxid(1_001, 1) }) {
  const directory = withChain({ starts: zxids, ends: zxids, isPartitioned: 1 in zxids })
  const { path, manifest } = backupsIn(directory)[1]
  const snapshot = join(path, snapshotName(manifest.zxid))
  return { directory, history: dirname(path), folder: path, snapshot }
}

async function plan(source: string, ...args: string[]): Promise<{ epoch: number; said: string }> {
  const target = join(scratch, 'planned')
  const { output, notices } = await runTool(run, [source, target, '--dry-run', ...args])
  const zxid = /would have zxid (0x[\da-f]+)/.exec(output)?.[1]
  return { epoch: zxid === undefined ? 0 : epochOf(Number(zxid)), said: notices.join('\n') }
}

function linkTo(target: string): string {
  const link = join(fs.mkdtempSync(join(scratch, 'link-')), 'latest')
  fs.symlinkSync(target, link)
  return link
}

test('a second restore continues above the first, whatever part of a history it names', async () => {
  const { history: chain, folder, snapshot } = restoredOnce()
  const expected = { epoch: 2_001, said: '' }
  using _ = { [Symbol.dispose]: useDiskBucket() }
  for (const path of [chain, `${chain}/`, folder, `${folder}/`, snapshot])
    for (const name of [path, relative('.', path), linkTo(path), disk + path])
      assert.deepEqual(await plan(name), expected, name)
  const loose = join(scratch, basename(snapshot))
  fs.copyFileSync(snapshot, loose)
  assert.deepEqual(await plan(loose), { epoch: 1_000, said: '' })
  for (const logs of [folder, join(folder, 'version-2'), disk + folder])
    assert.deepEqual(await plan(loose, '--logs', logs), expected, logs)
  assert.match((await plan(chain, '--epoch', '1000')).said, /epoch 1001 has been used/)
})

test('a second restore finds the first from within the history', async (t) => {
  const { history: chain, folder } = restoredOnce()
  const before = process.cwd()
  t.after(() => process.chdir(before))
  process.chdir(chain)
  for (const name of ['.', basename(folder)]) assert.equal((await plan(name)).epoch, 2_001)
})

test('a second restore finds the first beside a renamed or linked history', async () => {
  const { directory, history: chain } = restoredOnce()
  const renamed = join(directory, 'before-the-outage')
  fs.renameSync(chain, renamed)
  assert.deepEqual(await plan(renamed), { epoch: 2_001, said: '' })
  const away = join(fs.mkdtempSync(join(scratch, 'away-')), basename(chain))
  fs.renameSync(renamed, away)
  fs.symlinkSync(away, chain)
  assert.deepEqual(await plan(chain), { epoch: 2_001, said: '' })
})

test("a second restore continues above the first one's data groups", async () => {
  const { history: chain } = restoredOnce({ 0: makeZxid(1_001, 1), 1: makeZxid(1_700, 1) })
  assert.equal((await plan(chain)).epoch, 2_700)
})

test('a history that was copied alone is restored, with advice about the epoch', async () => {
  const { history: chain } = restoredOnce()
  const alone = join(fs.mkdtempSync(join(scratch, 'alone-')), basename(chain))
  fs.cpSync(chain, alone, { recursive: true })
  const { epoch, said } = await plan(alone)
  assert.equal(epoch, 1_000)
  assert.match(said, /could not be checked. No other history is beside .*--epoch/)
  assert.deepEqual(await plan(alone, '--epoch', '5000'), { epoch: 5_000, said: '' })
  for (const top of [dirname(alone), linkTo(dirname(alone))])
    assert.deepEqual(await plan(top), { epoch: 1_000, said: '' })
})

test('a history is restored, with advice, if the others cannot be read', async (t) => {
  const { directory, history: chain } = restoredOnce()
  const list = toolDisk.list.bind(toolDisk)
  const denial = t.mock.method(toolDisk, 'list', (path: string) => {
    if (path === directory) throw Object.assign(new Error('permission denied'), { code: 'EACCES' })
    return list(path)
  })
  using _ = { [Symbol.dispose]: useDiskBucket() }
  const bucketDenial = mock.method(Bucket.prototype, 'list', (url: string, options?: object) => {
    if (url === disk + directory) throw bucketError('AccessDenied')
    return diskBucket.list(url, options)
  })
  for (const top of ['', disk]) {
    const { epoch, said } = await plan(top + chain)
    assert.equal(epoch, 1_000)
    assert.ok(said.includes(`Cannot list ${top}${directory}:`) && said.includes('--epoch'), said)
  }
  for (const each of [denial, bucketDenial]) each.mock.restore()
  fs.writeFileSync(join(backupsIn(directory).at(-1)!.path, 'backup.json'), '{')
  for (const source of [chain, directory])
    assert.match((await plan(source)).said, /could not be checked.*is damaged.*--epoch/)
})
