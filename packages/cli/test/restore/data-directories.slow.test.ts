/** The offline tools on the data directories of an ensemble that has no zoo.cfg. */
import assert from 'node:assert/strict'
import { cpSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { describe, it } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import type { RunningServer } from '@quorate/server/lifecycle/running-server'
import { until } from '../../../../harness/wait.ts'
import { JoinedServers, type Keys, membersOf } from '../../../server/test/join/joined-servers.ts'
import { run as convert } from '../../src/convert/convert-command.ts'
import { run as recover } from '../../src/recover/recover-command.ts'
import { run as restore } from '../../src/restore/restore-command.ts'
import { fixturePath, runTool } from '../tool-run.ts'

const backup = fixturePath('partitioned-v1/backup')
const slots = [0, 1, 2]
const common = {
  'quorate.bootstrap': true,
  'quorate.autopilot': true,
  'quorate.autopilot.stableAfterMs': 0,
}

async function succeeds(...call: Parameters<typeof runTool>): Promise<string> {
  const { code, notices, output } = await runTool(...call)
  assert.equal(code, 0, notices.join('\n'))
  return output
}

async function stop(running: readonly RunningServer[]): Promise<void> {
  await Promise.all(running.map((server) => server.stop()))
}

async function through<T>(address: string, use: (zk: ZooKeeper) => Promise<T>): Promise<T> {
  await using zk = new ZooKeeper(address, { deadlineMs: 60_000 })
  await zk.sync()
  return await use(zk)
}

describe('data directories as arguments', { concurrency: true, timeout: 120_000 }, () => {
  for (const [engine, mode] of [
    ['zab', { 'quorate.partitions': '/units/*', 'quorate.partitions.groups': 1 }],
    ['raft', { 'quorate.storage': 'rocksdb' }],
    ['paxos', {}],
  ] as const)
    it(`${engine}: one restored directory founds an ensemble, which is then restored in place`, async (t) => {
      const servers = await JoinedServers.create(t, { ...common, ...mode })
      const logDir = (slot: number): string => join(servers.directory, `log-${slot}`)
      const seeds = slots.map((slot) => servers.address(slot)).join(',')
      const start = (slot: number, keys: Keys = {}) =>
        servers.start(slot, {
          'quorate.consensus': engine,
          'quorate.join': seeds,
          dataLogDir: logDir(slot),
          ...keys,
        })
      // Without restored data, the server with the lowest address would be the founder.
      const last = slots.toSorted((a, b) =>
        servers.peerAddress(a).localeCompare(servers.peerAddress(b)),
      )[2]
      await succeeds(restore, [backup, `${servers.dataDir(last)}:${logDir(last)}`])
      let running = await Promise.all(slots.map((slot) => start(slot)))
      await until(() => running.every((server) => membersOf(server) === '1v 2v 3v'))
      const other = servers.address((last + 1) % 3)
      const units = await through(other, (zk) => zk.children('/units'))
      assert.ok(units.length > 0)
      await through(other, (zk) => zk.create('/mistake', ''))
      await stop(running)

      const directories = slots.map((slot) => servers.dataDir(slot))
      const output = await succeeds(restore, [backup, ...directories, '--replace'])
      assert.match(output, new RegExp(`Server 3 \\(${engine}\\)`))
      const to = engine === 'zab' ? 'raft' : 'zab'
      assert.match(await succeeds(convert, ['--to', to, '--yes', ...directories]), /--set quorate/)
      running = await Promise.all(slots.map((slot) => start(slot, { 'quorate.consensus': to })))
      await through(other, async (zk) => {
        assert.deepEqual((await zk.children('/units')).toSorted(), units.toSorted())
        assert.ok(!(await zk.children('/')).includes('mistake'))
      })
    })

  it('converts the storage, recovers a lost majority, and restores from the old logs', async (t) => {
    const servers = await JoinedServers.create(t, common)
    const keys = { 'quorate.join': slots.map((slot) => servers.address(slot)).join(',') }
    const startAll = async (): Promise<readonly RunningServer[]> => {
      const all = await Promise.all(slots.map((slot) => servers.start(slot, keys)))
      await until(() => all.every((server) => /^(\d+v ?){3}$/.test(membersOf(server))))
      return all
    }
    const running = await startAll()
    await through(servers.address(0), (zk) => zk.create('/kept', 'value'))
    await stop(running)
    const survivor = servers.dataDir(0)
    const copy = join(servers.directory, 'copy')
    cpSync(survivor, copy, { recursive: true })

    await succeeds(convert, ['--storage', 'rocksdb', '--yes', survivor])
    assert.match(await succeeds(recover, ['--commit', '--yes', survivor]), /its usual command/)
    const alone = await servers.start(0, { 'quorate.storage': 'rocksdb' })
    assert.equal(await through(servers.address(0), (zk) => zk.get('/kept')), 'value')

    // The copy has the member registry of the old ensemble.
    for (const slot of [1, 2]) rmSync(servers.dataDir(slot), { recursive: true })
    await succeeds(restore, [copy, servers.dataDir(1), '--logs', copy])
    await assert.rejects(servers.start(1, keys), { code: 'JOIN_FOREIGN_DATA' })
    await alone.stop()
    rmSync(survivor, { recursive: true })
    await startAll()
    assert.equal(await through(servers.address(2), (zk) => zk.get('/kept')), 'value')
  })
})
