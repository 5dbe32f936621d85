/** What `status` and `restore` say about access, and what the holder of an old password can read. */
import assert from 'node:assert/strict'
import { readFileSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { Perms, ZooKeeper } from '@quorate/client'
import { toolDisk } from '@quorate/data-tools/files/tool-disk'
import { listSnapshots, versionDirectory } from '@quorate/log/disk/data-directories'
import { digestId } from '@quorate/protocol/client/digest-auth'
import { resolveConfig } from '@quorate/config/server-config'
import type { OpenRisk } from '@quorate/server/monitoring/open-risks'
import { startEnsemble } from '@quorate/testkit'
import { adminLogin, adminSettings } from '../../../../harness/admin-api.ts'
import { JoinedCluster } from '../../../../harness/joined-cluster.ts'
import { scratchDirectory } from '../../../../harness/scratch.ts'
import { until } from '../../../../harness/wait.ts'
import { openRisks } from '../../../admin/src/v1/access/open-risks.ts'
import { readSubtreePage } from '../../../client/src/changes/undo-calls.ts'
import { thisMachine } from '../../../server/src/machine.ts'
import { placed } from '../../../server/test/partitions/placed-units.ts'
import { AdminPort } from '../../../testkit/src/server/admin-port.ts'
import { quorate } from '../../src/commands.ts'
import { backupsIn, untilArchived } from '../restore/archive.ts'
import { assertSameFromBucket } from '../restore/disk-bucket.ts'
import { runTool } from '../tool-run.ts'

const effects = (notices: readonly string[]) =>
  notices.flatMap((it) => /The restore (.*)/.exec(it)?.[1] ?? [])
const directory = scratchDirectory('risks')
const adminLines = Object.entries(adminSettings).map((it) => it.join('='))
const administered = {
  admin: true,
  settings: { 'DigestAuthenticationProvider.superDigest': digestId(adminLogin) },
}
const linesByMode = {
  memory: '',
  rocksdb: 'quorate.storage=rocksdb',
  partitions: 'quorate.partitions=/t/*\nquorate.partitions.groups=1',
}

function fileWith(text: string): string {
  const path = join(directory, encodeURIComponent(text))
  writeFileSync(path, text)
  return path
}

async function run(line: string) {
  const result = await runTool(quorate, line.split(' '))
  assert.equal(result.code, 0, `${line}: ${result.notices.join()}`)
  return result
}

const administer = (port: number, line: string) =>
  run(
    `${line} --server 127.0.0.1:${port} --digest-user super --digest-password-file ${fileWith('harness')}`,
  )

const restoreOld = async (line: string) =>
  effects((await run(`restore ${line} --old-access`)).notices)
const keeps = /^keeps the later users and grants of .* pass --old-access\.$/
const assertKeeps = async (line: string) => {
  const { notices } = await run(`restore ${line}`)
  assert.match(effects(notices).join(), keeps, line)
}

async function risksAt(port: number): Promise<string[] | undefined> {
  const { output } = await runTool(quorate, ['status', '--json', `127.0.0.1:${port}`])
  const status = JSON.parse(output) as { openRisks: OpenRisk[] | null }
  return status.openRisks?.map(({ code, serverIds }) => `${code} ${serverIds.join()}`)
}

async function start(t: TestContext, lines: string, dataDir = scratchDirectory('risks')) {
  const text = `dataDir=${dataDir}\nclientPort=0\nclientPortAddress=127.0.0.1\nforceSync=no\npreAllocSize=16\nquorate.admin.requestsPerSecond=0\nadmin.rateLimiterIntervalInMS=0\n${adminLines.join('\n')}\n${lines}`
  const admin = new AdminPort()
  const resolved = resolveConfig({ file: { path: join(directory, 'zoo.cfg'), text } })
  const server = await admin.startServer({ ...resolved, machine: thisMachine, log: { write() {} } })
  const stop = () => admin.close().then(() => server.stop())
  t.after(stop)
  const command = (line: string) => administer(server.port, line)
  return { server, admin, dataDir, stop, command }
}

test('status lists the risks of each member while grants are enforced, and keeps its exit code', async () => {
  await using ensemble = await startEnsemble(3, administered)
  const [{ port }, , third] = ensemble.members
  assert.equal(await risksAt(port), undefined)
  await administer(port, 'grants mode enforce')
  assert.match((await run(`status 127.0.0.1:${port}`)).output, /^Open risk: On servers 1, 2, 3, /m)
  await third.kill()
  await ensemble.settled()
  assert.deepEqual(await risksAt(port), [
    'PEERS_UNAUTHENTICATED 1,2',
    'SESSION_PASSWORDS_GUESSABLE 1,2',
    'LOGINS_PLAINTEXT 1,2',
    'PEERS_PLAINTEXT 1,2',
    'MEMBERS_UNCHECKED 3',
  ])
})

test('a joined ensemble lacks only encryption', async (t) => {
  const cluster = new JoinedCluster({ configuration: adminLines })
  t.after(() => cluster.dispose())
  await cluster.add()
  const { port } = await cluster.awaitLeader()
  await administer(port, 'grants mode enforce')
  assert.deepEqual(await risksAt(port), ['LOGINS_PLAINTEXT 1', 'PEERS_PLAINTEXT 1'])
})

test('the admin server has the list in any mode, and a standalone server has no peers', async (t) => {
  const risks = await openRisks((await start(t, '')).server.parts!)
  assert.deepEqual(
    risks.map(({ code }) => code),
    ['LOGINS_PLAINTEXT'],
  )
})

const entry = (scheme: string, id: string) => ({ perms: Perms.all, id: { scheme, id } })
const [first, second] = ['a:first', 'a:second'].map((it) => entry('digest', digestId(it)))

for (const consensus of ['zab', 'raft'] as const)
  test(`${consensus}: an old password's auth ACL lacks the new hash on every member`, async () => {
    await using ensemble = await startEnsemble(2, { ...administered, consensus })
    for (const [verb, text] of [
      ['add', 'first'],
      ['rotate --keep-old 1h', 'second'],
    ])
      await administer(
        ensemble.members[0].port,
        `users ${verb} a --password-file ${fileWith(text)}`,
      )
    for (const { id, connectString } of ensemble.members) {
      await using zk = new ZooKeeper(connectString)
      await zk.addAuth('digest', 'a:first')
      await zk.create(`/${id}`, '', { acl: [entry('auth', '')] })
      await zk.addAuth('digest', adminLogin)
      assert.deepEqual((await zk.getAcl(`/${id}`)).acl, [first])
    }
  })

for (const [mode, lines] of Object.entries(linesByMode)) {
  test(`${mode}: the old password shares all nodes with the new one, but never sees its hash`, async (t) => {
    const { server, command } = await start(t, lines)
    const address = `127.0.0.1:${server.port}`
    const login = async (text: string) => {
      const zk = new ZooKeeper(address)
      await zk.addAuth('digest', text)
      return zk
    }
    await command(`users add a --password-file ${fileWith('first')}`)
    await using early = await login('a:first')
    await early.create('/t/u', '', { createParents: true })
    const [group] = mode === 'partitions' ? await placed(server, ['/t/u']) : [0]
    await command(`users rotate a --keep-old 1h --password-file ${fileWith('second')}`)
    await using late = await login('a:first')
    await using renewed = await login('a:second')
    await using sasl = new ZooKeeper(address, { sasl: { username: 'a', password: 'first' } })
    for (const old of [early, late]) {
      await old.create('/t/u/old', '', { acl: [entry('auth', '')] })
      await renewed.sync('/t/u')
      assert.deepEqual((await renewed.getAcl('/t/u/old')).acl, [first])
      await renewed.setAcl('/t/u/old', [entry('auth', '')])
      await old.sync('/t/u')
      assert.deepEqual((await old.getAcl('/t/u/old')).acl, [first])
      await old.delete('/t/u/old')
    }
    await renewed.create('/t/u/new', '')
    for (const old of [early, late, sasl]) {
      await renewed.setAcl('/t/u/new', [second, entry('world', 'anyone')])
      assert.deepEqual((await renewed.getAcl('/t/u/new')).acl[0], second)
      await old.sync('/t/u')
      const { acl } = await old.getAcl('/t/u/new')
      assert.deepEqual(acl[0], first)
      await old.setAcl('/t/u/new', acl)
      const { records } = await readSubtreePage(old, {
        path: '/t/u',
        before: null,
        group,
        sinceMs: -1,
      })
      const ids = new Set(records.flatMap((it) => it.acl.map(({ id }) => id.id)))
      assert.deepEqual(ids, new Set([first.id.id, 'anyone']))
      await old.setAcl('/t/u/new', acl.slice(0, 1))
    }
    await renewed.set('/t/u/new', 'still allowed')
    // A wrong guess looks like the right one.
    await late.setAcl('/t/u/new', [entry('digest', 'a:guess'), entry('world', 'anyone')])
    assert.deepEqual((await late.getAcl('/t/u/new')).acl[0], first)
  })

  test(`${mode}: every restore keeps the latest rules, or names what --old-access undoes`, async (t) => {
    const root = scratchDirectory('risks')
    const backups = join(root, 'backups')
    const file = join(root, 'backup.snap')
    const { server, dataDir, stop, command } = await start(
      t,
      `${lines}\nquorate.backup.dir=${backups}\nquorate.backup.interval=6s\nquorate.backup.retainCount=100`,
    )
    const commands = async (text: string) => {
      for (const line of text.split('; ')) await command(line)
    }
    await commands(
      'users add gone; users add kept --role old; grants add gone /g --allow read; grants add kept /old --allow read; users revoke sasl:back',
    )
    await command(`backup ${file}`)
    await untilArchived(backups)
    const earlier = backupsIn(backups).at(-1)!.path
    const timeMs = Date.now()
    await until(() => Date.now() > timeMs + 1)
    await commands(
      'users remove gone; users rotate kept; users roles kept --none; users add new --role r; users revoke x509:CN=a; users restore sasl:back; grants remove kept /old',
    )
    await server.parts!.views.backups.schedule!.takeNow()
    await commands('grants add new /n --allow write; grants mode enforce')
    await untilArchived(backups)
    const listed = async (ask: typeof command) => [
      (await ask('users')).output,
      (await ask('grants')).output,
    ]
    const latest = await listed(command)
    await stop()
    const expected = [
      'brings back the removed user gone: quorate users remove gone',
      'brings back an ended password of kept: quorate users rotate kept --password-file kept.password',
      'changes the roles of kept: quorate users roles kept --none',
      'drops the user new: quorate users add new --password-file new.password',
      'changes the roles of new: quorate users roles new r',
      'lifts the revocation of x509:CN=a: quorate users revoke x509:CN=a',
      'revokes sasl:back again: quorate users restore sasl:back',
      'brings back a removed grant: quorate grants remove user:kept /old',
      'drops a grant: quorate grants add user:new /n --allow write',
      'turns grants off: quorate grants mode enforce',
    ]
    const empty = `${join(root, 'empty')} --dry-run`
    const point = `${empty} --to-time ${new Date(timeMs).toISOString()}`
    for (const line of [
      `${backups} ${point}`,
      `${file} ${point} --logs ${dataDir}`,
      `${file} ${dataDir} --replace --dry-run`,
    ]) {
      assert.deepEqual(await restoreOld(line), expected, line)
      await assertKeeps(line)
    }
    const config = join(root, 'zoo.cfg')
    writeFileSync(config, `dataDir=${dataDir}\nclientPort=0\n`)
    await assertKeeps(`${file} ${config} --output ${join(root, 'output')} --dry-run`)
    const rewound = join(root, 'rewound')
    await assertKeeps(`${backups} ${rewound} --to-time ${new Date(timeMs).toISOString()}`)
    const kept = await start(t, lines, rewound)
    assert.deepEqual(await listed(kept.command), latest)
    await kept.stop()
    await assertSameFromBucket(backups, point.split(' '))
    await assertSameFromBucket(earlier, empty.split(' '))
    assert.match(
      (await restoreOld(`${file} ${empty}`)).join(),
      /to off .*gone, kept.*No later rules/,
    )
    assert.deepEqual(await restoreOld(`${backups} ${dataDir} --replace --dry-run`), [])
    if (mode === 'memory') {
      assert.deepEqual(await restoreOld(`${dataDir} ${point}`), expected)
      await assertKeeps(`${listSnapshots(toolDisk, versionDirectory(dataDir))[0].path} ${empty}`)
      assert.equal(
        (await restoreOld(`${listSnapshots(toolDisk, earlier)[0].path} ${empty}`)).at(-1),
        expected.at(-1),
      )
    }
    for (const { path } of listSnapshots(toolDisk, versionDirectory(dataDir))) truncateSync(path, 5)
    assert.deepEqual(await restoreOld(`${file} ${dataDir} --replace`), expected)

    const restored = await start(t, lines, dataDir)
    for (const line of expected)
      await restored.command(
        line.split(': quorate ')[1].replace(/\w+\.password/, fileWith('second')),
      )
    assert.deepEqual(await listed(restored.command), latest)
    if (mode === 'partitions') return
    const rules = () => restored.server.parts!.core.inspection.access.policy.rules
    const before = rules()
    assert.match((await upload(restored.admin, file)).join(), /^keeps .* pass oldAccess=true/)
    assert.deepEqual(rules(), before)
    assert.deepEqual(await upload(restored.admin, file, '?oldAccess=true'), expected)
    assert.deepEqual(
      rules().users.map(({ name }) => name),
      ['gone', 'kept'],
    )
  })

  test(`${mode}: a backup from before the first user gets the latest rules`, async (t) => {
    const file = join(scratchDirectory('risks'), 'backup.snap')
    const { dataDir, stop, command } = await start(t, lines)
    await command(`backup ${file}`)
    await command(`users add a --password-file ${fileWith('first')}`)
    await command('grants add a /a --allow write')
    await command('grants mode enforce')
    await stop()
    await run(`restore ${file} ${dataDir} --replace`)
    const { server } = await start(t, lines, dataDir)
    await using zk = new ZooKeeper(`127.0.0.1:${server.port}`)
    await assert.rejects(zk.create('/a', ''), { code: 'NoAuth' })
    await zk.addAuth('digest', 'a:first')
    await zk.create('/a', '')
  })
}

test('a restore neither applies earlier rules nor ends the enforcement of its backup', async (t) => {
  const file = join(scratchDirectory('risks'), 'backup.snap')
  const other = await start(t, '')
  await other.command('users add stale')
  await other.stop()
  const { dataDir, stop, command } = await start(t, '')
  for (const line of ['users add a', 'grants add a /a --allow read', 'grants mode enforce'])
    await command(line)
  await command(`backup ${file}`)
  for (const line of ['users remove a', 'grants mode off']) await command(line)
  await stop()
  const restore = async (target: string) =>
    (await run(`restore ${file} ${target} --replace`)).notices
  assert.match((await restore(other.dataDir)).join(), /older or of another ensemble/)
  assert.equal(effects(await restore(dataDir))[1], 'enforces grants: quorate grants mode off')
})

async function upload(admin: AdminPort, file: string, query = ''): Promise<string[]> {
  const response = await fetch(`${admin.url}/commands/restore${query}`, {
    method: 'POST',
    headers: { authorization: `digest ${adminLogin}` },
    body: readFileSync(file),
  })
  return effects(((await response.json()) as { warnings: string[] }).warnings)
}
