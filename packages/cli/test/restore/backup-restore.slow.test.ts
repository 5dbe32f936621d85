/** `quorate backup` and `quorate restore`, with real servers. */
import assert from 'node:assert/strict'
import {
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { after, before, describe, it } from 'node:test'
import { type RunningAdmin, startAdmin } from '@quorate/admin/start-admin'
import { ZooKeeper } from '@quorate/client'
import { childPath } from '@quorate/client/nodes/subtree'
import { formatZxid } from '@quorate/protocol/txn/zxid'
import { resolveConfig } from '@quorate/config/server-config'
import type { RunningServer } from '@quorate/server/lifecycle/running-server'
import { startServer } from '@quorate/server/lifecycle/start-server'
import { startEnsemble, startServer as startTestServer } from '@quorate/testkit'
import { quorateFromSource } from '../../../../harness/quorate-server.ts'
import { runProgram } from '../../../../harness/run-program.ts'
import { administratorSettings } from '../../../admin/test/admin-fixture.ts'
import { run as backupCommand } from '../../src/backup/backup-command.ts'
import { run as restoreCommand } from '../../src/restore/restore-command.ts'
import { shellWord } from '@quorate/log/tools/printable-text'
import { scratchFolder } from '../scratch-folder.ts'
import { type DiskEnsemble, participants, useEnsembles } from '../disk-ensemble.ts'
import { fixturePath, runTool, type ToolRun } from '../tool-run.ts'

const scratch = scratchFolder()
const limits = { timeout: 90_000 }
const settings = { ...administratorSettings, 'admin.rateLimiterIntervalInMS': 0 }
const passwordFile = join(scratch, 'password')
const login = ['--digest-user', 'super', '--digest-password-file', passwordFile]
writeFileSync(passwordFile, '\uFEFFtest-password\r\n')

const createEnsemble = useEnsembles(scratch)

function newEnsemble(name: string, size: number, lines = ''): Promise<DiskEnsemble> {
  return createEnsemble(name, participants(size), `preAllocSize=0\n${lines}`)
}

function backUp(url: string | undefined, file: string, flags = login): Promise<ToolRun> {
  return runTool(backupCommand, [file, '--server', url!, ...flags])
}

function restore(...args: readonly string[]): Promise<ToolRun> {
  return runTool(restoreCommand, args)
}

function succeeded({ code, notices, output }: ToolRun): string {
  assert.deepEqual({ code, notices }, { code: 0, notices: [] })
  return output
}

function failed({ code, notices }: ToolRun, expected: string): void {
  assert.match(notices.join('\n'), new RegExp(`\\(${expected}\\)$`))
  assert.equal(code, 1)
}

async function contentsOf(zk: ZooKeeper, root: string): Promise<unknown[]> {
  const paths = (await zk.subtree(root)).toSorted()
  return Promise.all(paths.map(async (path) => [path, await zk.get(path), await zk.getAcl(path)]))
}

describe('a backup taken under load', () => {
  for (const consensus of ['zab', 'raft', 'paxos'] as const)
    it(`restores to an equal tree with ${consensus}`, limits, async () => {
      await using source = await startEnsemble(3, { admin: true, consensus, settings })
      await using zk = new ZooKeeper(source.members[0].connectString)
      for (const path of ['/still', '/load', '/locks']) await zk.create(path, '0')
      await zk.create('/locks/held', '', { ephemeral: true })
      await Promise.all(
        Array.from({ length: 100 }, (_, i) => zk.create(`/still/${i}`, String(i).repeat(8_000))),
      )
      const done = new AbortController()
      const created: { readonly name: string; readonly zxid: number }[] = []
      const writers = Array.from({ length: 8 }, async (_, writer) => {
        for (let i = 0; !done.signal.aborted; i++) {
          const name = `${writer}-${i}`
          const { stat } = await zk.createWithStat(childPath('/load', name), name)
          created.push({ name, zxid: stat.czxid })
        }
      })
      await zk.sync()
      const file = join(scratch, `${consensus}.backup`)
      const saved = await backUp(source.members[0].adminUrl, file)
      done.abort()
      await Promise.all(writers)
      const zxid = Number(/zxid (0x\w+)/.exec(succeeded(saved))![1])
      assert.equal(statSync(file).mode & 0o777, 0o600)
      assert.ok(created.some((node) => node.zxid > zxid))

      const target = await newEnsemble(
        consensus,
        3,
        `quorate.consensus=${consensus}\nreconfigEnabled=true`,
      )
      const restoreEach = async (...flags: string[]): Promise<void> => {
        for (const id of target.ids)
          succeeded(await restore(file, `${id}=${target.configuration(id)}`, ...flags))
      }
      rmSync(target.dataDirectory(3), { recursive: true })
      await restoreEach()
      await target.start(1, 2, 3)
      const still = await contentsOf(zk, '/still')
      const names = created.filter((node) => node.zxid <= zxid).map(({ name }) => name)
      for (const id of target.ids)
        await target.through(id, async (copy) => {
          assert.deepEqual(await contentsOf(copy, '/still'), still)
          assert.deepEqual((await copy.children('/load')).toSorted(), names.toSorted())
          assert.ok((await copy.get('/zookeeper/config')).includes(target.serverLine(1)))
          assert.deepEqual(await copy.children('/locks'), [])
        })
      const mistake = await target.through(1, (copy) => copy.createWithStat('/mistake', ''))
      assert.ok(mistake.stat.czxid > zk.lastZxid)

      const all = target.ids.map((id) => target.configuration(id))
      failed(await restore(file, ...all, '--replace'), 'RESTORE_SERVER_RUNS')
      await target.stopAll()
      failed(await restore(file, ...all), 'RESTORE_DATA_EXISTS')
      failed(await restore(file, all[0], '--replace'), 'RESTORE_EPOCH_NEEDED')
      failed(await restore(file, ...all, '--replace', '--epoch', '5'), 'RESTORE_EPOCH_NEEDED')
      // A Zab member that was left out gives up its old history.
      const listed = consensus === 'zab' ? all.slice(0, 2) : all
      succeeded(await restore(file, ...listed, '--replace', '--epoch', '5000'))
      await target.start(1, 2, 3)
      await target.through(3, async (copy) => {
        assert.ok((await copy.createWithStat('/mistake', '')).stat.czxid > mistake.stat.czxid)
      })
    })
})

describe('a restore with logs', () => {
  const file = join(scratch, 'base')
  const logs = join(scratch, 'logs')
  const dataDir = join(scratch, 'source')
  let server: RunningServer
  let admin: RunningAdmin
  let point: { readonly zxid: number; readonly time: string; readonly contents: unknown[] }

  before(async () => {
    const ports = { clientPort: 0, clientPortAddress: '127.0.0.1', 'admin.serverPort': 0 }
    const flags = Object.entries({ ...settings, ...ports, dataDir, preAllocSize: 0 }).map(
      ([name, value]) => ({ name, value: String(value), origin: 'the test' }),
    )
    const { config } = resolveConfig({ file: { path: join(scratch, 'zoo.cfg'), text: '' }, flags })
    const log = { write() {} }
    server = await startServer({ config, log })
    admin = await startAdmin({ config, log, server })
    await using zk = new ZooKeeper(`127.0.0.1:${server.port}`)
    await zk.create('/app', 'old')
    succeeded(await backUp(admin.url, file))
    for (const name of ['a', 'a/b', 'c']) {
      await zk.create(`/app/${name}`, name)
      // Each snapshot starts another log file.
      succeeded(await backUp(admin.url, scratch))
    }
    const { mzxid, mtime } = await zk.set('/app', 'new')
    point = {
      zxid: mzxid,
      time: new Date(mtime).toISOString(),
      contents: await contentsOf(zk, '/app'),
    }
    while (Date.now() <= mtime + 1) await setTimeout(2)
    await zk.delete('/app', { recursive: true })
    cpSync(join(dataDir, 'version-2'), logs, { recursive: true })
  })
  after(() => Promise.all([admin.stop(), server.stop()]))

  it('brings back a deleted subtree, by zxid and by time', limits, async () => {
    for (const flags of [
      ['--to-zxid', `0x${formatZxid(point.zxid)}`],
      ['--to-time', point.time],
    ]) {
      const target = await newEnsemble(`point${flags[0]}`, 1)
      const output = succeeded(
        await restore(file, target.configuration(1), '--logs', logs, ...flags),
      )
      assert.match(output, /Replayed 4 transactions/)
      await target.start(1)
      assert.deepEqual(await target.through(1, (zk) => contentsOf(zk, '/app')), point.contents)
    }
  })

  it(
    'refuses gaps, damage and points that it cannot reach, and writes nothing',
    limits,
    async () => {
      const target = await newEnsemble('refusals', 1)
      const config = target.configuration(1)
      for (const flags of [
        ['--to-zxid', '1'],
        ['--to-zxid', '0x999'],
        ['--to-time', '2001-01-01T00:00Z'],
        ['--to-time', '2999-01-01T00:00Z'],
      ])
        failed(await restore(file, config, '--logs', logs, ...flags), 'BACKUP_POINT_UNREACHABLE')
      assert.equal(
        (await restore(file, config, '--logs', logs, '--to-time', '2026-02-31T00:00Z')).code,
        2,
      )
      const gapped = join(scratch, 'gapped')
      cpSync(logs, gapped, { recursive: true })
      rmSync(join(gapped, 'log.4'))
      failed(await restore(file, config, '--logs', gapped), 'BACKUP_LOG_GAP')
      const damaged = join(scratch, 'damaged')
      writeFileSync(damaged, readFileSync(file, 'latin1').replace('old', 'odd'), 'latin1')
      failed(await restore(damaged, config), 'BACKUP_DAMAGED')
      failed(await restore(file, `2=${config}`, `1=${config}`), 'RESTORE_SERVER_UNUSABLE')
      succeeded(await restore(file, config, '--dry-run'))
      assert.deepEqual(readdirSync(target.dataDirectory(1)), ['myid'])
    },
  )

  it(
    'takes a backup with a certificate, and refuses the logs of another history',
    limits,
    async () => {
      await using other = await startTestServer({
        admin: true,
        tls: true,
        settings: {
          'admin.forceHttps': 'true',
          'X509AuthenticationProvider.superUser': 'CN=operator',
        },
      })
      await (await other.client()).create('/another', '')
      const flags = Object.entries(await other.certificate('operator')).flatMap(([name, pem]) => {
        writeFileSync(join(scratch, `${name}.pem`), pem)
        return [`--tls-${name}`, join(scratch, `${name}.pem`)]
      })
      const foreign = join(scratch, 'foreign')
      failed(await backUp(other.adminUrl, foreign, []), 'SERVER_UNREACHABLE')
      assert.match(succeeded(await backUp(other.adminUrl, foreign, flags)), /zxid 0x2,/)
      const target = await newEnsemble('mixed', 1)
      failed(await restore(foreign, target.configuration(1), '--logs', logs), 'BACKUP_LOG_GAP')
    },
  )

  it('builds a directory for every member from one zoo.cfg', limits, async () => {
    const target = await newEnsemble('output', 3, 'quorate.consensus=raft')
    const output = join(scratch, 'built')
    succeeded(await restore(file, target.configuration(1), '--output', output))
    for (const id of target.ids) {
      assert.equal(readFileSync(join(output, `server-${id}`, 'myid'), 'utf8'), `${id}\n`)
      cpSync(join(output, `server-${id}`), target.dataDirectory(id), { recursive: true })
    }
    await target.start(1, 2, 3)
    assert.equal(await target.through(2, (zk) => zk.get('/app')), 'old')
  })

  it('passes a backup and an export through pipes and gzip', limits, async () => {
    const { command, args } = quorateFromSource.commandLine([])
    const quorate = [command, ...args].map(shellWord).join(' ')
    const temporary = join(scratch, 'temporary')
    mkdirSync(temporary)
    const backup = `${quorate} backup - --server ${admin.url} ${login.join(' ')}`
    const script = `set -o pipefail; export TMPDIR=${temporary}
      gzip < ${fixturePath('export-v1.json')} | ${quorate} import - --dry-run --server 127.0.0.1:${server.port} &&
      ${backup} | gzip | ${quorate} restore - ${join(scratch, 'piped')} --storage rocksdb &&
      ! ${backup} | true`
    const { status, output, errors } = await runProgram({
      command: 'bash',
      args: ['-c', script],
      timeoutMs: 80_000,
    })
    assert.equal(status, 0, errors)
    assert.match(output, /file is valid[^]*Restored 1 server/)
    assert.match(errors, /^quorate backup: Wrote .* verified\.\nquorate backup: .* incomplete/m)
    assert.deepEqual(readdirSync(temporary), [])
  })

  it('leaves no file when a backup fails, and never replaces one', limits, async () => {
    const directory = join(scratch, 'failures')
    mkdirSync(directory)
    failed(await backUp(admin.url, directory, []), 'SNAPSHOT_DENIED')
    failed(await backUp(admin.url, file), 'OUTPUT_EXISTS')
    failed(await backUp(admin.url, join(directory, 'missing', 'file')), 'OUTPUT_UNWRITABLE')
    assert.deepEqual(readdirSync(directory), [])
    assert.ok(existsSync(file))
  })
})
