/** The data directory is deleted under real servers, and the operator does what `quorate status` advises. */
import assert from 'node:assert/strict'
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { describeDataProblem } from '@quorate/server/monitoring/data-problems'
import { Ensemble } from '../../../../harness/ensemble.ts'
import { fourLetterWord } from '../../../../harness/four-letter-words.ts'
import { freePort } from '../../../../harness/ports.ts'
import { quorateFromSource } from '../../../../harness/quorate-server.ts'
import { RawSession } from '../../../../harness/raw-session.ts'
import { ServerProcess } from '../../../../harness/server-process.ts'
import { until } from '../../../../harness/wait.ts'
import { administratorSettings } from '../../../admin/test/admin-fixture.ts'
import { run as backupCommand } from '../../src/backup/backup-command.ts'
import { run as exportCommand } from '../../src/export/export-command.ts'
import { run as restoreCommand } from '../../src/restore/restore-command.ts'
import { scratchFolder } from '../scratch-folder.ts'
import { runTool } from '../tool-run.ts'

const limits = { timeout: 120_000 }
const passwordFile = join(scratchFolder(), 'password')
const login = ['--digest-user', 'super', '--digest-password-file', passwordFile]
writeFileSync(passwordFile, 'test-password')

/** More than `snapCount`, and together more than one slice of a snapshot. */
const nodeCount = 30
const value = 'v'.repeat(10_000)
const snapCount = 'snapCount=20'
const partitionLines = ['quorate.partitions=/*', 'quorate.partitions.groups=1']

async function enableAdmin(server: ServerProcess): Promise<void> {
  const settings = {
    ...administratorSettings,
    'admin.enableServer': true,
    'admin.serverPort': await freePort(),
    'admin.rateLimiterIntervalInMS': 0,
  }
  for (const [key, setting] of Object.entries(settings)) server.configure(key, String(setting))
}

async function fill(server: ServerProcess, parent: string): Promise<void> {
  await using zk = new ZooKeeper(server.address)
  await zk.create(parent, '')
  for (let index = 0; index < nodeCount; index++) await zk.create(`${parent}/${index}`, value)
}

/** Fills the tree, and waits until each group has a log to keep open. */
async function startFilled(server: ServerProcess, lines: readonly string[]): Promise<void> {
  await enableAdmin(server)
  await server.restart()
  await fill(server, '/before')
  if (lines === partitionLines) await server.program.awaitLogRecord('UNIT_MOVED')
}

async function followAdvice(server: ServerProcess, name: string): Promise<string> {
  const advice = describeDataProblem({ state: 'unsaved', serverId: 0, group: 0 })
  assert.match(advice, /first save the data with "quorate backup FILE"/)
  const file = join(server.directory, name)
  const { code, notices } = await runTool(backupCommand, [
    file,
    '--server',
    server.address,
    ...login,
  ])
  assert.deepEqual({ code, notices }, { code: 0, notices: [] }, server.program.logTail())
  return file
}

async function untilRefused(server: ServerProcess): Promise<void> {
  const session = await RawSession.open(server.port)
  await until(async () => (await session.setData('/before', '')).err === ErrorCode.NotReadOnly)
  session.abandon()
  await until(async () => /^Data: unsaved /m.test(await fourLetterWord(server.port, 'srvr')))
}

/** Takes a backup once writes are refused, and restores it. */
async function rescue(server: ServerProcess): Promise<void> {
  await untilRefused(server)
  const file = await followAdvice(server, 'backup')

  await using copy = new ServerProcess(quorateFromSource, { port: await freePort() })
  assert.equal((await runTool(restoreCommand, [file, copy.configurationFile])).code, 0)
  await copy.restart()
  await using zk = new ZooKeeper(copy.address)
  assert.equal((await zk.children('/before')).length, nodeCount)
  assert.equal(await zk.get(`/before/${nodeCount - 1}`), value)
}

function remove(directory: string): void {
  rmSync(directory, { recursive: true, maxRetries: 5 })
}

/** Unlike a lack of permission, this also stops root. */
function block(directory: string): void {
  remove(directory)
  mkdirSync(directory)
  for (const name of ['version-2', 'export', 'store']) writeFileSync(join(directory, name), '')
}

const cases: Record<string, [lines: string[], harm: (directory: string) => void]> = {
  'a new directory that takes no files': [[], block],
  'partitions whose new directory takes no files': [partitionLines, block],
}

for (const [name, [lines, harm]] of Object.entries(cases))
  test(`a backup saves the data of a standalone server with ${name}`, limits, async () => {
    const options = { configuration: [snapCount, ...lines] }
    await using server = new ServerProcess(quorateFromSource, { port: await freePort() }, options)
    await startFilled(server, lines)
    await server.program.suspend()
    harm(server.dataDirectory)
    server.program.signal('SIGCONT')
    await rescue(server)
  })

const storeCases: typeof cases = {
  'a deleted store': [[], remove],
  'a store whose new directory takes no files': [[], block],
  'the deleted stores of partitions': [partitionLines, remove],
}

for (const [name, [lines, harm]] of Object.entries(storeCases))
  test(`a backup is refused, and an export saves the data of ${name}`, limits, async () => {
    const options = { configuration: [snapCount, 'quorate.storage=rocksdb', ...lines] }
    await using server = new ServerProcess(quorateFromSource, { port: await freePort() }, options)
    await startFilled(server, lines)
    // A checkpoint in flight would create its directory again, between the steps of the harm.
    await server.program.suspend()
    harm(server.dataDirectory)
    server.program.signal('SIGCONT')
    await untilRefused(server)

    const target = ['--server', server.address, ...login]
    const backup = await runTool(backupCommand, [join(server.directory, 'refused'), ...target])
    assert.equal(backup.code, 1)
    assert.match(backup.notices.join(), /have been deleted.*quorate export/)
    const { code, output } = await runTool(exportCommand, ['/', ...target])
    assert.equal(code, 0, server.program.logTail())
    assert.equal(output.split(value).length - 1, nodeCount)
  })

test('a backup saves the data of an ensemble whose directories take no files', limits, async () => {
  const voters = [quorateFromSource, quorateFromSource, quorateFromSource]
  await using ensemble = await Ensemble.create({ voters, configuration: [snapCount] })
  const { members } = ensemble
  for (const member of members) await enableAdmin(member)
  await Promise.all(members.map((member) => member.start()))
  await Promise.all(members.map((member) => member.awaitServing()))
  await fill(members[0], '/before')
  for (const { program, dataDirectory } of members) {
    await program.suspend()
    block(dataDirectory)
    program.signal('SIGCONT')
  }
  await rescue(members[0])
  assert.ok(members.every((member) => member.isRunning))
})
