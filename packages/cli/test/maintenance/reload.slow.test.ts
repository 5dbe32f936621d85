/** `quorate reload`, against processes of the built command. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import {
  chownSync,
  existsSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { it } from 'node:test'
import type { Reload } from '@quorate/admin/v1/contract/maintenance'
import { configKeys } from '@quorate/config/keys/config-keys'
import { adminLogin, adminRequest, adminSettings } from '../../../../harness/admin-api.ts'
import { CertificateAuthority } from '../../../../harness/certificates.ts'
import { Ensemble, threeServers } from '../../../../harness/ensemble.ts'
import { fourLetterWord, serverMetrics } from '../../../../harness/four-letter-words.ts'
import { JoinedCluster } from '../../../../harness/joined-cluster.ts'
import { create, createAt, openLongSession } from '../../../../harness/node-calls.ts'
import { quorate, startQuorate } from '../../../../harness/quorate-server.ts'
import { repositoryRoot } from '../../../../harness/repository.ts'
import { scratchDirectory } from '../../../../harness/scratch.ts'
import type { ServerProcess } from '../../../../harness/server-process.ts'
import { slowDiskWrapper } from '../../../../harness/slow-disk.ts'
import { until } from '../../../../harness/wait.ts'
import { run } from '../../src/maintenance/reload-command.ts'
import { runTool } from '../tool-run.ts'

const administered = Object.entries(adminSettings).map((entry) => entry.join('='))
const [user, password] = adminLogin.split(':')
const passwordFile = join(scratchDirectory('reload'), 'password')
writeFileSync(passwordFile, password, { mode: 0o600 })
const login = ['--digest-user', user, '--digest-password-file', passwordFile]

/** @returns for each member its error code, or the keys that it has applied and, after "!", those that need a restart */
async function reload({ address }: ServerProcess, ...args: string[]) {
  const { code, output, notices } = await runTool(run, [
    '--server',
    address,
    '--json',
    ...login,
    ...args,
  ])
  assert.deepEqual(notices, [])
  const { servers } = JSON.parse(output) as Reload
  assert.equal(code, Number(servers.some(({ error }) => error)))
  return servers.map(
    ({ error, applied, needsRestart }) =>
      error?.code ??
      [...applied.map(({ key }) => key), ...needsRestart.map(({ key }) => `!${key}`)].join(' '),
  )
}

async function apply(server: ServerProcess, key: string, value: string) {
  server.configure(key, value)
  assert.deepEqual(await reload(server), [key])
}

function removeKeys({ configurationFile }: ServerProcess, prefix: string) {
  const lines = readFileSync(configurationFile, 'utf8').split('\n')
  writeFileSync(configurationFile, lines.filter((line) => !line.startsWith(prefix)).join('\n'))
}

async function write(server: ServerProcess, count: number, sizeBytes = 1, parent = '') {
  await using session = await openLongSession(server)
  for (let i = 0; i < count; i++)
    await session.create(`${parent}/${randomBytes(6).toString('hex')}`, randomBytes(sizeBytes))
}

async function get(server: ServerProcess, path: string) {
  const [origin] = await server.program.awaitOutput(/http:\/\/127\.0\.0\.1:\d+/)
  return await (
    await fetch(origin + path, { headers: { authorization: `digest ${adminLogin}` } })
  ).text()
}

function untilStalled({ logFile }: ServerProcess) {
  return until(() => readFileSync(logFile, 'utf8').includes('stalls in'))
}

async function historyBytes({ port }: ServerProcess) {
  return Number((await serverMetrics(port)).get('quorate_history_disk_bytes'))
}

it('makes every marked key take effect', async (context) => {
  const directory = scratchDirectory('stalls')
  await using server = await startQuorate({
    configuration: [
      ...administered,
      'tickTime=200',
      'maxSessionTimeout=120000',
      'snapCount=4',
      'autopurge.purgeInterval=0',
      'autopurge.snapRetainCount=5',
      'quorate.drainTimeout=600000',
    ],
    wrapper: await slowDiskWrapper({
      fsyncMs: 3,
      stalls: { directory, paths: '*/data/version-2/log.*' },
    }),
  })
  const logged = (pattern: RegExp) => server.program.awaitOutput(pattern)
  const snapshotCount = () =>
    readdirSync(join(server.dataDirectory, 'version-2')).filter((name) =>
      /^snapshot\.\w+$/.test(name),
    ).length
  const backups = join(server.directory, 'backups')
  const backupCount = () => readdirSync(join(backups, readdirSync(backups)[0])).length
  type Effect = (set: (value: string) => Promise<void>, key: string) => Promise<unknown>
  const limitsConnections: Effect = async (set, key) => {
    await using session = await openLongSession(server)
    await set('1')
    assert.equal(await fourLetterWord(server.port, 'ruok'), '')
    await create(session, `/${key}`)
    removeKeys(server, key)
    await adminRequest(server, '/v1/reload', {})
    assert.match(await fourLetterWord(server.port, 'conf'), /^maxClientCnxns=60$/m)
  }
  const effectByKey: Record<string, Effect> = {
    maxClientCnxns: limitsConnections,
    maxCnxns: limitsConnections,
    async '4lw.commands.whitelist'(set) {
      await set('mntr')
      assert.match(await fourLetterWord(server.port, 'ruok'), /not in the whitelist/)
      assert.match(await get(server, '/commands/system_properties'), /whitelist" ?: ?"mntr,srvr"/)
    },
    async 'quorate.logLevel'(set) {
      await set('error')
      await apply(server, 'maxCnxns', '777')
      await set('debug')
      await logged(/logLevel=error[^]*logLevel=debug/)
      assert.doesNotMatch(server.log(), /maxCnxns=777/)
    },
    async 'quorate.slowRequestMs'(set) {
      await set('1')
      await write(server, 1)
      await logged(/slowRequestMs=1[^]*REQUEST_SLOW/)
    },
    async 'fsync.warningthresholdms'(set) {
      await set('1')
      await write(server, 1)
      await logged(/thresholdms=1[^]*FSYNC_SLOW/)
    },
    async 'autopurge.purgeInterval'(set) {
      await until(() => write(server, 5).then(() => snapshotCount() > 7))
      await set('50ms')
      await until(() => snapshotCount() === 5)
      await set('0')
      await until(() => write(server, 5).then(() => snapshotCount() > 12))
      await set('1h')
    },
    async 'autopurge.snapRetainCount'(set) {
      await set('3')
      await until(() => snapshotCount() === 3)
    },
    async 'quorate.history.maxSizeMb'(set) {
      await write(server, 30, 100_000)
      await until(async () => (await historyBytes(server)) > 2_000_000)
      await set('2')
      await write(server, 5, 100_000)
      await until(async () => (await historyBytes(server)) < 2_000_000)
    },
    async 'quorate.history.maxAge'(set) {
      await write(server, 3, 100_000)
      await until(async () => (await historyBytes(server)) > 200_000)
      await set('1s')
      await until(async () => (await historyBytes(server)) < 100_000)
    },
    async 'quorate.purgeSizeMb'(set) {
      await until(() => write(server, 1).then(() => snapshotCount() > 5))
      await set('1')
      await until(() => write(server, 1).then(() => snapshotCount() === 3))
    },
    async 'quorate.backup.dir'(set, key) {
      await set(`${backups}-first`)
      await logged(/BACKUP_SAVED.*backups-first/)
      removeKeys(server, key)
      assert.deepEqual(await reload(server), [key])
      await assert.rejects(adminRequest(server, '/v1/backups', {}), /BACKUP_NOT_CONFIGURED/)
      await set(`${backups}-first`)
      await adminRequest(server, '/v1/backups', {})
      assert.equal(readdirSync(`${backups}-first`).length, 1, 'the history continues')
      await set(backups)
      await logged(/BACKUP_SAVED.*backups\/history/)
    },
    async 'quorate.backup.interval'(set) {
      await set('1s')
      assert.match(await get(server, '/metrics'), /^quorate_backup_interval_seconds 1$/m)
      await until(() => backupCount() > 2)
    },
    async 'quorate.backup.retainCount'(set) {
      await set('1')
      await until(() => backupCount() <= 2)
    },
    async 'quorate.drainTimeout'(set) {
      await set('100')
      // After a probe, the server does not wait for its disk on the event loop.
      await get(server, '/livez')
      const session = await openLongSession(server)
      writeFileSync(join(directory, 'sync'), '')
      void session.create('/unanswered').catch(() => {})
      await untilStalled(server)
      await adminRequest(server, '/v1/drain', { force: true })
      await until(async () => (await get(server, '/v1/drain')).includes('"drained"'))
    },
  }
  const marked = configKeys.filter(({ isReloadable }) => isReloadable).map(({ name }) => name)
  assert.deepEqual(Object.keys(effectByKey).toSorted(), marked.toSorted())
  for (const [key, effect] of Object.entries(effectByKey))
    await context.test(
      key,
      async () => void (await effect((value) => apply(server, key, value), key)),
    )
})

it("reloads without credentials through the unit's command, which fails for an invalid file", async () => {
  await using server = await startQuorate()
  const unit = readFileSync(join(repositoryRoot, 'deploy/systemd/quorate.service'), 'utf8')
  const args = /^ExecReload=.* quorate (.*)/m
    .exec(unit)![1]
    .replace('$MAINPID', `${server.pid}`)
    .split(' ')
  server.configure('maxClientCnxns', '9')
  server.configure('tickTime', 'soon')
  const refused = await quorate.run(args)
  assert.equal(refused.status, 1)
  assert.match(refused.errors, /has not reloaded.*line \d+: tickTime=soon.*CONFIG_VALUE_INVALID/)
  await server.program.awaitOutput(/CONFIG_RELOAD_FAILED/)
  server.configure('tickTime', '500')
  for (const signal of ['SIGHUP', 'SIGURG'] as const) server.program.signal(signal)
  assert.match(await fourLetterWord(server.port, 'conf'), /^maxClientCnxns=0$/m)
  const output = `Process ${server.pid} has reloaded:\n  applied          maxClientCnxns: 0 -> 9\n  needs a restart  tickTime: 2000 -> 500\n`
  assert.deepEqual(await quorate.run(args), { status: 0, output, errors: '' })
  const other = await runTool(run, ['--pid', `${process.pid}`, '--timeout', '50'])
  assert.match(`${other.code} ${other.notices[0]}`, /^1 .*RELOAD_UNANSWERED/)
})

it("answers --pid only on a private socket of the server's user", async (t) => {
  await using server = await startQuorate()
  const prefix = `/dev/shm/quorate-reload-${server.pid}-`
  const foreign = `${prefix}foreign`
  // Only root can give a socket to another user. Others test a link to a socket.
  const isRoot = process.geteuid!() === 0
  const target = isRoot ? foreign : join(scratchDirectory('reload'), 'socket')
  let foreignCount = 0
  await using listener = createServer((socket) => {
    foreignCount++
    socket.destroy()
  })
  await once(listener.listen(target), 'listening')
  t.after(() => rmSync(foreign, { force: true }))
  if (isRoot) chownSync(foreign, 65_534, 65_534)
  else symlinkSync(target, foreign)
  const sockets = (): string[] =>
    readdirSync('/dev/shm')
      .map((name) => `/dev/shm/${name}`)
      .filter((path) => path.startsWith(prefix) && path !== foreign)

  await server.program.suspend()
  const reloading = runTool(run, ['--pid', `${server.pid}`])
  await until(() => sockets().length > 0)
  const { mode } = statSync(sockets()[0])
  server.program.signal('SIGCONT')
  assert.equal((await reloading).code, 0)
  assert.deepEqual([mode & 0o777, foreignCount, sockets()], [0o600, 0, []])
})

it('serves while the file stalls, applies concurrent reloads once, and records them without secrets', async () => {
  const directory = scratchDirectory('stalls')
  await using server = await startQuorate({
    configuration: [...administered, 'audit.enable=true'],
    wrapper: await slowDiskWrapper({ stalls: { directory, paths: '*/zoo.cfg' } }),
  })
  const secretKey = 'DigestAuthenticationProvider.superDigest'
  server.configure('maxCnxns', '50')
  server.configure(secretKey, 'super:mysterious')
  for (const credentials of [[], login.with(1, 'other')]) {
    const { code, notices } = await runTool(run, ['--server', server.address, ...credentials])
    assert.match(`${code} ${notices[0]}`, /^1 .*HTTP 40[13].*MAINTENANCE_DENIED/)
  }
  writeFileSync(join(directory, 'open'), '')
  const reloads = Promise.all([reload(server), reload(server)])
  await untilStalled(server)
  await createAt(server, '/meanwhile')
  rmSync(join(directory, 'open'))
  assert.deepEqual((await reloads).flat().toSorted(), [`!${secretKey}`, `maxCnxns !${secretKey}`])
  await server.stop()
  const audit = readFileSync(join(server.dataDirectory, 'zookeeper_audit.log'), 'utf8')
  assert.match(
    audit,
    /user=.*super.*reloadConfig\tresult=invoked[^]*change=maxCnxns=50\tresult=success/,
  )
  assert.doesNotMatch(audit + server.log(), /mysterious/)
})

it('keeps the values when a restore rebuilds the server', async () => {
  await using server = await startQuorate({ configuration: administered })
  await apply(server, 'maxClientCnxns', '9')
  const [origin] = await server.program.awaitOutput(/http:\/\/127\.0\.0\.1:\d+/)
  const headers = {
    authorization: `digest ${adminLogin}`,
    'content-type': 'application/octet-stream',
  }
  const body = await (
    await fetch(`${origin}/commands/snapshot?streaming=true`, { headers })
  ).arrayBuffer()
  const restored = await fetch(`${origin}/commands/restore`, { method: 'POST', headers, body })
  assert.equal(restored.status, 200, await restored.text())
  assert.match(await fourLetterWord(server.port, 'conf'), /^maxClientCnxns=9$/m)
  await apply(server, 'maxClientCnxns', '8')
  assert.match(await fourLetterWord(server.port, 'conf'), /^maxClientCnxns=8$/m)
})

for (const [threads, storage] of [
  [true, 'rocksdb'],
  [false, 'memory'],
])
  it(`reaches the data groups with threads=${threads} and ${storage} storage`, async () => {
    await using server = await startQuorate({
      configuration: [
        ...administered,
        'tickTime=200',
        'maxSessionTimeout=120000',
        'snapCount=4',
        'autopurge.purgeInterval=0',
        `quorate.storage=${storage}`,
        'quorate.partitions=/*',
        'quorate.partitions.groups=1',
        'quorate.partitions.balanceIntervalMs=100',
        `quorate.partitions.threads=${threads}`,
      ],
    })
    await createAt(server, '/unit')
    await server.program.awaitOutput(/Group 1: Loaded/)
    await apply(server, 'autopurge.purgeInterval', '100ms')
    await until(() =>
      write(server, 10, 1, '/unit').then(() => /PURGED.*Group 1/.test(server.log())),
    )
    await write(server, 3, 100_000, '/unit')
    await until(async () => (await historyBytes(server)) > 200_000)
    await apply(server, 'quorate.history.maxAge', '1s')
    await until(async () => (await historyBytes(server)) < 100_000)
  })

function tlsSettings() {
  const authority = new CertificateAuthority(scratchDirectory('reload-tls'))
  const { store } = authority.issue('server')
  const stores = ['ssl', 'ssl.quorum'].flatMap((prefix) => [
    `${prefix}.keyStore.location=${store}`,
    `${prefix}.trustStore.location=${authority.cert}`,
  ])
  return {
    lines: [...stores, 'sslQuorum=true', 'client.portUnification=true', 'admin.forceHttps=true'],
    args: ['--tls-ca', authority.cert, '--tls-cert', store],
  }
}

for (const engine of ['zab', 'raft', 'paxos'])
  it(`reports on each member with ${engine}, after a reconfiguration and without a quorum`, async () => {
    const { lines, args } = engine === 'raft' ? tlsSettings() : { lines: [], args: [] }
    const configuration = [
      ...administered,
      ...lines,
      `quorate.consensus=${engine}`,
      'reconfigEnabled=true',
      'skipACL=yes',
    ]
    await using ensemble = await Ensemble.create({ ...threeServers, configuration })
    const [first, second, third] = ensemble.members
    first.configure('clientPort', `${first.port}`)
    await ensemble.startInOrder([1, 2, 3])
    const { id, quorumPort, electionPort, clientPort } = (
      (await ensemble.awaitLeader()) === third ? second : third
    ).settings
    {
      await using session = await openLongSession(first)
      assert.equal(
        await session.reconfigure(
          `server.${id}=127.0.0.1:${quorumPort}:${electionPort}:observer;127.0.0.1:${clientPort}`,
        ),
        0,
      )
    }
    for (const { configurationFile } of ensemble.members)
      await until(() => {
        const path =
          /^dynamicConfigFile=(.*)/m.exec(readFileSync(configurationFile, 'utf8'))?.[1] ?? ''
        return existsSync(path) && readFileSync(path, 'utf8').includes('observer')
      })
    for (const member of ensemble.members) {
      member.configure('quorate.backup.dir', join(ensemble.directory, 'backups'))
      member.configure('quorate.backup.interval', '3s')
    }
    const applied = 'quorate.backup.dir quorate.backup.interval'
    second.configure('snapCount', '500')
    third.configure('quorate.logLevel', 'loud')
    assert.deepEqual(await reload(first, ...args), [
      applied,
      `${applied} !snapCount`,
      'CONFIG_VALUE_INVALID',
    ])
    await until(() => /BACKUP_SAVED/.test(first.log() + second.log()))
    await first.kill()
    await until(async () => (await second.state()) === undefined)
    third.configure('quorate.logLevel', 'info')
    assert.deepEqual(await reload(second, ...args), ['RELOAD_UNANSWERED', '!snapCount', applied])
  })

it('finds no change in a joined cluster whose servers have no file', async () => {
  await using cluster = new JoinedCluster({ configuration: administered })
  await (await cluster.add()).awaitServing()
  await (await cluster.add()).awaitServing()
  assert.deepEqual(await reload(cluster.members[0]), ['', ''])
})
