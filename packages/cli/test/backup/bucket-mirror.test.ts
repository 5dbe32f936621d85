/** What differs when backups are in a bucket. The tests of scheduled backups compare each restore with one from a bucket. */
import assert from 'node:assert/strict'
import * as fs from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { after, test, type TestContext } from 'node:test'
import { Bucket } from '@quorate/server/features/backup/bucket/bucket'
import { run as backup } from '../../src/backup/backup-command.ts'
import { withInputFile } from '../../src/backup/piped-input.ts'
import { run } from '../../src/restore/restore-command.ts'
import { backupsIn } from '../restore/archive.ts'
import { bucketError, disk, diskBucket, useDiskBucket } from '../restore/disk-bucket.ts'
import { scratchFolder } from '../scratch-folder.ts'
import { fixturePath, runTool } from '../tool-run.ts'

const scratch = scratchFolder()
after(useDiskBucket())
const { TMPDIR } = process.env
delete process.env['TMPDIR']
after(() => TMPDIR && (process.env['TMPDIR'] = TMPDIR))
const early = ['--to-time', '2026-12-27T09:45:55.746Z']

function copy(): { top: string; older: string; newer: string } {
  const top = fs.mkdtempSync(join(scratch, 'backups-'))
  fs.cpSync(fixturePath('scheduled-v1'), top, { recursive: true })
  const [older, newer] = backupsIn(top).map(({ path }) => path)
  return { top, older, newer }
}

/** Also checks that the dry run neither leaves nor mentions a temporary file. */
async function restore(path: string, ...args: string[]): Promise<string> {
  const dataDir = fs.mkdtempSync(join(scratch, 'data-'))
  const { output, notices } = await runTool(run, [disk + path, dataDir, '--dry-run', ...args])
  assert.deepEqual(fs.readdirSync(dataDir), [])
  const text = [...notices, output].join('\n')
  assert.doesNotMatch(text, /restore-scratch/)
  return text
}

function beforeEach(t: TestContext, method: 'get' | 'list', hook: (path: string) => unknown): void {
  t.mock.method(Bucket.prototype, method, async function* (url: string, options?: object) {
    hook(url.slice(disk.length))
    yield* method === 'get' ? diskBucket.get(url) : diskBucket.list(url, options)
  })
}

test('only the manifests and the chosen backup are downloaded', async (t) => {
  const names: string[] = []
  beforeEach(t, 'get', (path) => names.push(basename(path)))
  assert.match(await restore(copy().top), /up to zxid 0x7/)
  assert.equal(names.toSorted().join(), 'backup.json,backup.json,log.5,log.6,log.7,snapshot.4')
})

test('a single object needs --logs for a later point', async () => {
  const { newer } = copy()
  const file = `${newer}/snapshot.4`
  const point = ['--to-zxid', '0x6']
  assert.match(await restore(file), /Backup: zxid 0x4.*Dry run/s)
  assert.match(await restore(file, ...point), /require --logs, because s3:/)
  for (const logs of [newer, disk + newer, `${disk}${newer}/version-2/`])
    assert.match(await restore(file, ...point, '--logs', logs), /up to zxid 0x6/)
})

test('a failed download fails the restore, or warns if only the grants need it', async (t) => {
  const { top, newer } = copy()
  let failing = ''
  beforeEach(t, 'get', (path) => {
    if (path === join(newer, failing)) throw bucketError('AccessDenied')
  })
  for (failing of ['backup.json', 'version-2/log.7', 'snapshot.4'])
    assert.match(await restore(top), /AccessDenied.*BUCKET_REQUEST_FAILED/)
  assert.match(await restore(top, ...early), /grants are not compared.*AccessDenied.*Dry run/s)
})

for (const method of ['get', 'list'] as const)
  test(`a backup that is pruned before a ${method} of its logs is refused`, async (t) => {
    const { top, newer } = copy()
    let count = 0
    beforeEach(t, method, (path) => {
      if (path.startsWith(newer) && ++count === 2)
        for (const name of ['backup.json', 'version-2/log.7']) fs.rmSync(join(newer, name))
    })
    assert.match(await restore(top), /BUCKET_BACKUP_REMOVED/)
  })

test('a backup that replaces the only one during the search is found', async (t) => {
  const { top, older, newer } = copy()
  fs.renameSync(newer, `${top}/later`)
  beforeEach(t, 'get', (path) => {
    if (dirname(path) !== older) return
    fs.renameSync(`${top}/later`, newer)
    fs.rmSync(older, { recursive: true })
  })
  assert.match(await restore(top), /up to zxid 0x7/)
})

test('folder markers and keys outside the layout are ignored', async (t) => {
  t.mock.method(Bucket.prototype, 'list', async function* (url: string, options?: object) {
    for (const name of ['', '../', 'version-2/', 'version-2/..', 'version-2/../../log.8', '/log.8'])
      yield { name }
    yield* diskBucket.list(url, options)
  })
  assert.match(await restore(copy().top), /up to zxid 0x7/)
})

test('a wrong location or temporary directory is refused with its cause', async (t) => {
  assert.match(await restore(`${scratch}/missing`), /BUCKET_PATH_MISSING/)
  for (const rest of [':hidden@host/a', '/../hidden'])
    assert.match(await restore(rest), /^(?!.*hidden).*BUCKET_URL_INVALID/)
  assert.match(await restore(scratch, disk), /cannot write to a bucket/)
  process.env['TMPDIR'] = `${scratch}/missing`
  t.after(() => delete process.env['TMPDIR'])
  const { notices } = await runTool(run, [disk + copy().top, `${scratch}/new`])
  assert.match(notices.join(), /TMPDIR chooses.*OUTPUT_UNWRITABLE/)
})

test('a signal during blocking work on piped input still ends the command', async (t) => {
  const kill = process.kill.bind(process)
  const raised = t.mock.method(process, 'kill', () => true)
  t.mock.getter(process, 'stdin', () => [])
  await withInputFile('-', async () => kill(process.pid, 'SIGHUP'))
  assert.deepEqual(raised.mock.calls[0]?.arguments, [process.pid, 'SIGHUP'])
})

for (const scheme of ['', disk])
  test(`--list shows what the backups in a ${scheme ? 'bucket' : 'directory'} can restore`, async () => {
    const { top, older, newer } = copy()
    const list = (...args: string[]) => runTool(backup, ['--list', scheme + top, ...args])
    const ranges = [{ from: '2026-12-27T09:45:55.516Z', to: '2026-12-27T09:45:56.589Z' }]
    const backups = [{ name: basename(older) }, { name: basename(newer), zxid: '0x4' }]
    assert.partialDeepStrictEqual(JSON.parse((await list('--json')).output), {
      histories: [{ path: scheme + dirname(older), ranges, backups }],
    })
    fs.rmSync(`${older}/snapshot.0`)
    const { code, output, notices } = await list()
    assert.equal(code, 0)
    assert.match(output, /can restore \S+:56\.\d+Z to \S+56\.589Z\.\n +BACKUP.*\n.* 0x4 .*\n$/)
    assert.match(notices.join(), /snapshot is missing/)
    fs.rmSync(`${newer}/backup.json`)
    assert.equal((await list()).code, 1)
  })

async function listNotices(path: string): Promise<string> {
  return (await runTool(backup, ['--list', path])).notices.join()
}

test('a mistyped or incomplete location is explained', async () => {
  const parent = dirname(copy().top)
  assert.match(await listNotices(`${parent}/typo`), /typo does not exist/)
  assert.match(await listNotices(disk + parent), /whole quorate.backup.dir/)
  assert.match(await restore(parent), /with its prefix/)
})
