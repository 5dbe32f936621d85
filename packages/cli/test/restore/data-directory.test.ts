import assert from 'node:assert/strict'
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { it } from 'node:test'
import { dataDirectoryOf } from '@quorate/data-tools/files/data-directory'
import { logMarkerText } from '@quorate/server/storage/log-marker'
import { run as restore } from '../../src/restore/restore-command.ts'
import { scratchFolder } from '../scratch-folder.ts'
import { fixturePath, runTool } from '../tool-run.ts'

const scratch = scratchFolder()
const backup = fixturePath('partitioned-v1/backup')

function directoryWith(name: string, files: Readonly<Record<string, string>>): string {
  for (const [file, text] of Object.entries(files)) {
    mkdirSync(dirname(join(scratch, name, file)), { recursive: true })
    writeFileSync(join(scratch, name, file), text)
  }
  return join(scratch, name)
}

it('finds a separate log directory, but does not let a copy change the logs of the original', () => {
  const dataLogDir = directoryWith('logs', { 'version-2/log.1': '' })
  const marker = logMarkerText(dataLogDir, 'log.1', join(scratch, 'original'))
  const dataDir = directoryWith('original', { 'quorate.lastlog': marker })
  assert.deepEqual(dataDirectoryOf(dataDir, 'write'), { dataDir, dataLogDir })
  for (const copy of [
    directoryWith('copy', { 'quorate.lastlog': marker }),
    directoryWith('earlier-release', { 'quorate.lastlog': logMarkerText(dataLogDir, 'log.1') }),
  ]) {
    assert.equal(dataDirectoryOf(copy, 'read').dataLogDir, dataLogDir)
    assert.throws(() => dataDirectoryOf(copy, 'write'), { message: /Name the log directory too/ })
    assert.equal(dataDirectoryOf(`${copy}:${scratch}`, 'write').dataLogDir, scratch)
  }
  const unmarked = directoryWith('unmarked', { 'version-2/snapshot.5': '' })
  assert.throws(() => dataDirectoryOf(unmarked, 'write'), { message: /unmarked:LOGDIR/ })
})

it('restores into nothing that may be a mistake', async () => {
  const member = directoryWith('member', { myid: '1\n' })
  for (const [targets, message] of [
    [[member], /server lines/],
    [[directoryWith('conf', { 'zoo.cfg': '' })], /Name that file/],
    [[join(scratch, 'zo.cfg')], /zo\.cfg/],
    [[join(member, 'version-2')], /inside a data directory/],
    [[join(scratch, 'a'), join(scratch, 'b')], /one empty directory/],
    [[join(scratch, 'a'), '--output', scratch], /omit --output/],
  ] as const) {
    const before = readdirSync(scratch, { recursive: true })
    const { code, notices } = await runTool(restore, [backup, ...targets])
    assert.equal(code, 1)
    assert.match(notices.join(), message)
    assert.deepEqual(readdirSync(scratch, { recursive: true }), before)
  }
})

it('moves aside the identity of a member that has lost its data, and marks the data as restored', async () => {
  const identity = {
    format: 1,
    state: 'member',
    uuid: 'u',
    clusterId: 'c',
    serverId: 2,
    joinedVersion: 5,
  }
  const files = { 'identity.json': JSON.stringify(identity), myid: '2\n', 'admin-password': 'kept' }
  const dataDir = directoryWith('lost', files)
  const { output } = await runTool(restore, [backup, dataDir])
  assert.deepEqual(
    Object.keys(files).filter((name) => readdirSync(dataDir).includes(name)),
    ['admin-password'],
  )
  const zxid = /at zxid 0x(\w+)/.exec(output)![1]
  assert.equal(
    readFileSync(join(dataDir, 'version-2/restored'), 'utf8'),
    `quorate/1 restored ${zxid}\n`,
  )
})
