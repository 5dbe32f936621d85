/** A partitioned ensemble of real processes is restored to a point in time. */
import assert from 'node:assert/strict'
import { cpSync, existsSync, globSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { childPath } from '@quorate/client/nodes/subtree'
import { digestId } from '@quorate/protocol/client/digest-auth'
import { Ensemble, startAll } from '../../../../harness/ensemble.ts'
import { freePort } from '../../../../harness/ports.ts'
import { quorateFromSource } from '../../../../harness/quorate-server.ts'
import { eventually, until } from '../../../../harness/wait.ts'
import { loadBackup } from '../../../data-tools/src/restore/load-source.ts'
import { run as backupCommand } from '../../src/backup/backup-command.ts'
import { run as convertCommand } from '../../src/convert/convert-command.ts'
import { run as partitionsCommand } from '../../src/partitions/partitions-command.ts'
import { run as restoreCommand } from '../../src/restore/restore-command.ts'
import { runTool, type ToolRun } from '../tool-run.ts'

const configuration = [
  'preAllocSize=64',
  'snapCount=200',
  'quorate.consensus=raft',
  'quorate.storage=rocksdb',
  'quorate.partitions=/t/*',
  'quorate.partitions.groups=2',
  // No server has the logs of both data groups.
  'quorate.partitions.replicas=1',
  `DigestAuthenticationProvider.superDigest=${digestId('super:test-password')}`,
]

function succeeded({ code, notices, output }: ToolRun): string {
  assert.deepEqual({ code, notices }, { code: 0, notices: [] })
  return output
}

/**
 * The digest covers every node's path, value and Stat. The restored zxid cannot be compared instead: it also depends on the last
 * transaction that was replayed, and a restore does not replay those that a group's checkpoint already has.
 */
async function digestIn(output: string): Promise<unknown> {
  const [snapshot] = globSync(join(output, 'server-1/version-2/snapshot.*'))
  const { high, low } = (await loadBackup(snapshot, undefined)).tree.digest
  return { high, low }
}

async function contentsOf(zk: ZooKeeper): Promise<unknown[]> {
  const paths = (await zk.subtree('/t')).toSorted()
  return Promise.all(paths.map(async (path) => [path, await zk.getWithStat(path)]))
}

test('a mistake after a conversion and a move is undone', { timeout: 180_000 }, async (t) => {
  const voters = [quorateFromSource, quorateFromSource, quorateFromSource]
  const ensemble = await Ensemble.create({ voters, configuration })
  t.after(() => ensemble.dispose())
  const { members, connectString } = ensemble
  const file = (name: string): string => join(ensemble.directory, name)
  const configs = members.map(({ configurationFile }) => configurationFile)
  const adminPort = await freePort()
  members[0].configure('admin.enableServer', 'true')
  members[0].configure('admin.serverAddress', '127.0.0.1')
  members[0].configure('admin.serverPort', String(adminPort))
  writeFileSync(file('password'), 'test-password')
  const login = ['--digest-user', 'super', '--digest-password-file', file('password')]
  const move = (unit: string, group: number): Promise<boolean> =>
    eventually({ what: `${unit} to move`, timeoutMs: 60_000 }, async () => {
      const args = ['move', unit, String(group), '--server', connectString, ...login]
      return (await runTool(partitionsCommand, args)).code === 0 || undefined
    })
  await startAll(members)

  let zk = new ZooKeeper(connectString)
  t.after(() => zk.close())
  for (const path of ['/t', '/t/a', '/t/a/old', '/t/b', '/t/gone']) await zk.create(path, path)
  await move('/t/a', 1)
  await move('/t/b', 1)
  // Group 1 makes a checkpoint.
  for (let i = 0; i < 210; i++) await zk.set('/t/b', String(i))
  const admin = ['--server', `127.0.0.1:${adminPort}`, ...login]
  succeeded(await runTool(backupCommand, [file('backup'), ...admin]))
  await zk.set('/t/a', 'before the move')
  await zk.set('/t/b', 'before the conversion')
  await zk.close()
  await Promise.all(members.map((member) => member.kill()))
  assert.equal((await runTool(convertCommand, ['--to', 'paxos', '--yes', ...configs])).code, 0)
  await startAll(members)
  zk = new ZooKeeper(connectString)
  await move('/t/a', 2)
  await zk.delete('/t/gone')
  for (const path of ['/t/a/new', '/t/b/new', '/t/c']) await zk.create(path, path)
  const expected = await contentsOf(zk)
  const point = Date.now()
  await until(() => Date.now() > point + 100)
  await zk.delete('/t/a/old')
  await zk.delete('/t/c')
  const token = (await zk.createWithStat(childPath('/t/a', 'token'), '')).stat.czxid
  await zk.close()
  await Promise.all(members.map((member) => member.kill()))

  const copies = members.map(({ id, dataDirectory }) => {
    cpSync(dataDirectory, file(`copies/${id}`), { recursive: true })
    return file(`copies/${id}`)
  })
  const restore = (start: string, logs: string, output?: string): Promise<ToolRun> => {
    const limit = ['--logs', logs, '--to-time', new Date(point + 50).toISOString()]
    const target = output ? [configs[0], '--output', output] : [...configs, '--replace']
    return runTool(restoreCommand, [start, ...target, ...limit])
  }
  const refused = await restore(file('backup'), copies[0])
  assert.match(refused.notices.join(), /The logs of group [12] are missing/)
  succeeded(await restore(file('backup'), file('copies'), file('from-backup')))
  // Without its oldest log, group 1 needs its checkpoint or the backup.
  const host = copies.find((copy) => existsSync(join(copy, 'groups/1')))!
  const folder = join(host, 'groups/1/version-2')
  const logs = readdirSync(folder).filter((name) => name.startsWith('log.'))
  rmSync(join(folder, logs.toSorted()[0]))
  succeeded(await restore(copies[0], file('copies'), file('from-directory')))
  assert.deepEqual(await digestIn(file('from-directory')), await digestIn(file('from-backup')))
  succeeded(await restore(file('backup'), file('copies')))

  await startAll(members)
  await using restored = new ZooKeeper(connectString)
  assert.deepEqual(await contentsOf(restored), expected)
  assert.ok((await restored.createWithStat('/t/a/next', '')).stat.czxid > token)
})
