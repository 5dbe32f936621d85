/** Other users of the machine can read nothing that a server or a data tool writes, under the usual umask and in open directories. */
import assert from 'node:assert/strict'
import { chmodSync, chownSync, mkdirSync, readdirSync, statSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { resolveConfig } from '@quorate/config/server-config'
import { scratchDirectory } from '../../../../harness/scratch.ts'
import { thisMachine } from '../../../server/src/machine.ts'
import { AdminPort } from '../../../testkit/src/server/admin-port.ts'
import { quorate } from '../../src/commands.ts'
import { runTool } from '../tool-run.ts'

process.umask(0o022)

const linesByMode = {
  memory: '',
  rocksdb: 'quorate.storage=rocksdb',
  partitions: 'quorate.partitions=/t/*\nquorate.partitions.groups=1',
}

const modeOf = (path: string) => statSync(path, { throwIfNoEntry: false })?.mode ?? 0
const isOpen = (path: string) => (modeOf(path) & 0o027) !== 0
const entriesOf = (directory: string) =>
  readdirSync(directory, { recursive: true, encoding: 'utf8' }).map((it) => join(directory, it))

/** RocksDB chooses the modes of its files, so their directory closes them. */
function openEntriesOf(dataDir: string): string[] {
  return entriesOf(dataDir)
    .filter(
      (path) => !/\/(db|checkpoint\.\w+|trash\.[^/]+)\/[^/]+$/.test(path) || isOpen(dirname(path)),
    )
    .filter((path) => isOpen(path) && !/\/quorate\.lock$|\/trash\./.test(path))
}

async function writeTo(dataDir: string, lines: string): Promise<void> {
  const text = `dataDir=${dataDir}\nclientPort=0\nclientPortAddress=127.0.0.1\npreAllocSize=16\nsnapCount=10\nadmin.enableServer=false\naudit.enable=true\nquorate.audit.file=${dataDir}/audit.log\n${lines}`
  const resolved = resolveConfig({ file: { path: join(dataDir, 'zoo.cfg'), text } })
  const admin = new AdminPort()
  const server = await admin.startServer({ ...resolved, machine: thisMachine, log: { write() {} } })
  try {
    await using zk = new ZooKeeper(`127.0.0.1:${server.port}`)
    for (let count = 0; count < 40; count++)
      await zk.create(`/t/${crypto.randomUUID()}`, 'secret', { createParents: true })
  } finally {
    await admin.close()
    await server.stop()
  }
}

for (const [mode, lines] of Object.entries(linesByMode))
  test(`${mode}: an embedded server and a restore close what they create`, async () => {
    const dataDir = scratchDirectory('modes')
    const files = join(dataDir, 'version-2')
    mkdirSync(files)
    chmodSync(dataDir, 0o755)
    await writeTo(dataDir, lines)
    assert.deepEqual(openEntriesOf(dataDir), [files])
    assert.equal(modeOf(dataDir) & 0o777, 0o755)
    assert.equal(process.umask(0o022), 0o022)

    const target = scratchDirectory('modes')
    // As root, the restore writes for the owner of the directory.
    const owner = process.getuid!() || 4_242
    chownSync(target, owner, -1)
    const { code, notices } = await runTool(quorate, ['restore', dataDir, target])
    assert.equal(code, 0, notices.join())
    assert.deepEqual(openEntriesOf(target), [])
    assert.deepEqual(new Set(entriesOf(target).map((it) => statSync(it).uid)), new Set([owner]))
  })

test('a database that an earlier release has left open is closed before it gets new files', async () => {
  const dataDir = scratchDirectory('modes')
  await writeTo(dataDir, linesByMode.rocksdb)
  const databases = () => entriesOf(dataDir).filter((it) => it.endsWith('/db'))
  for (const path of databases()) chmodSync(path, 0o755)
  await writeTo(dataDir, linesByMode.rocksdb)
  assert.deepEqual(
    databases().map((it) => modeOf(it) & 0o777),
    [0o750],
  )
})
