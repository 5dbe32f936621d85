/** `quorate reload` after a change of a password, JAAS or secret file, against processes of the built command. */
import assert from 'node:assert/strict'
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { digestId } from '@quorate/protocol/client/digest-auth'
import { Ensemble, threeServers } from '../../../../harness/ensemble.ts'
import { JoinedCluster } from '../../../../harness/joined-cluster.ts'
import { quorate, startQuorate } from '../../../../harness/quorate-server.ts'
import { scratchDirectory } from '../../../../harness/scratch.ts'
import type { ServerProcess } from '../../../../harness/server-process.ts'
import { until } from '../../../../harness/wait.ts'
import { run } from '../../src/maintenance/reload-command.ts'
import { runTool } from '../tool-run.ts'

const pathOf = ({ dataDirectory }: ServerProcess) => join(dataDirectory, 'admin-password')
const first = 'first-walnut-password'
const second = 'second-walnut-password'
const http = ['admin.enableServer=true', 'admin.serverPort=0']
const partitioned = [
  'quorate.partitions=/*',
  'quorate.partitions.groups=1',
  'quorate.partitions.balanceIntervalMs=100',
]

function fileWith(text: string): string {
  const path = join(scratchDirectory('secrets'), 'file')
  writeFileSync(path, text, { mode: 0o600 })
  return path
}

function section(name: string, options: string): string {
  return `${name} { a.DigestLoginModule required ${options}; };\n`
}

function secrets(jaasText: string) {
  const password = fileWith(`${first}\n`)
  const jaas = fileWith(jaasText)
  const lines = [
    ...http,
    `quorate.adminPasswordFile=${password}`,
    `java.security.auth.login.config=${jaas}`,
  ]
  return { password, jaas, lines }
}

/** @returns the exit code and all output. Without a password, it reloads locally. */
async function reload({ address, pid }: ServerProcess, password?: string): Promise<string> {
  const { code, output, notices } = await runTool(
    run,
    password === undefined
      ? ['--pid', `${pid}`]
      : [
          '--server',
          address,
          '--digest-user',
          'admin',
          '--digest-password-file',
          fileWith(password),
        ],
  )
  const text = [code, output, ...notices].join(' ')
  assert.doesNotMatch(text, /walnut/)
  return text
}

async function request(server: ServerProcess, password: string, path: string, body?: object) {
  const [origin] = await server.program.awaitOutput(/http:\/\/127\.0\.0\.1:\d+/)
  const headers = { authorization: `digest admin:${password}`, 'content-type': 'application/json' }
  return await fetch(origin + path, {
    headers,
    ...(body && { method: 'POST', body: JSON.stringify(body) }),
  })
}

async function statuses(server: ServerProcess, path = '/v1/access'): Promise<number[]> {
  const replies = [await request(server, first, path), await request(server, second, path)]
  await Promise.all(replies.map((reply) => reply.text()))
  return replies.map(({ status }) => status)
}

async function connect(t: TestContext, server: ServerProcess, username: string, password: string) {
  const options = username === 'admin' ? {} : { sasl: { username, password } }
  const zk = new ZooKeeper(server.address, { ...options, timeout: 30_000, deadlineMs: 60_000 })
  t.after(() => zk.close({ deadlineMs: 0 }))
  if (username === 'admin') await zk.addAuth('digest', `admin:${password}`)
  await zk.exists('/')
  const client = { zk, isInterrupted: false }
  zk.on('state', () => (client.isInterrupted = true))
  return client
}

for (const [mode, modeLines] of Object.entries({ plain: [], partitioned })) {
  test(`replaces the administrator's password on all ports of a ${mode} server`, async (t) => {
    const { password, lines } = secrets(section('Server', 'user_app=walnut'))
    await using server = await startQuorate({
      configuration: [...lines, ...modeLines, 'audit.enable=true'],
    })
    const admin = await connect(t, server, 'admin', first)
    const app = await connect(t, server, 'app', 'walnut')
    const acl = [{ perms: 31, id: { scheme: 'sasl', id: 'app' } }]
    await admin.zk.create('/private', '', { acl })
    assert.deepEqual(await statuses(server, '/v1/node?path=/private'), [200, 403])
    const stream = await request(server, first, '/v1/changes?path=/private')
    assert.equal(stream.status, 200)
    const streamEnded = assert.rejects(stream.text())
    writeFileSync(password, `${second}\n`)
    assert.match(await reload(server, first), /^0 [^]*applied +quorate.adminPasswordFile/)
    await streamEnded
    await until(() => admin.isInterrupted)
    await assert.rejects(admin.zk.get('/private'), { code: 'NoAuth' })
    await (await connect(t, server, 'admin', second)).zk.get('/private')
    assert.deepEqual(await statuses(server, '/v1/node?path=/private'), [403, 200])
    assert.match(await reload(server, second), /no changes/)
    assert.equal(app.isInterrupted, false)
    await server.stop()
    const logs =
      server.log() + readFileSync(join(server.dataDirectory, 'zookeeper_audit.log'), 'utf8')
    for (const secret of ['walnut', digestId(`admin:${first}`), digestId(`admin:${second}`)])
      assert.ok(!logs.includes(secret))
  })

  test(`closes only the connections of changed JAAS users on a ${mode} server`, async (t) => {
    const names = ['changed', 'removed', 'mapped@REALM', 'kept', 'stored']
    const { jaas, lines } = secrets(
      section('Server', names.map((name) => `"user_${name}"=${first}`).join(' ')),
    )
    const mapping = ['security.auth_to_local=RULE:[1:$1]', 'kerberos.removeRealmFromPrincipal=true']
    await using server = await startQuorate({
      configuration: [...lines, ...modeLines, ...mapping, 'superUser=removed'],
    })
    assert.ok(
      (await request(server, first, '/v1/access/users', { name: 'stored', password: first })).ok,
    )
    const clients = await Promise.all(
      [...names, 'admin'].map((name) => connect(t, server, name, first)),
    )
    writeFileSync(
      jaas,
      section('Server', `user_changed=${second} user_kept=${first} user_added=${second}`),
    )
    assert.match(await reload(server), /applied +java.security.auth.login.config.*section Server/)
    await until(() => clients.slice(0, 3).every(({ isInterrupted }) => isInterrupted))
    for (const name of ['changed', 'added']) await connect(t, server, name, second)
    for (const name of ['changed', 'removed'])
      await assert.rejects(connect(t, server, name, first), { code: 'AuthFailed' })
    assert.ok(!clients.slice(3).some(({ isInterrupted }) => isInterrupted))
  })
}

test('changes nothing if any file is unusable', async (t) => {
  const users = section('Server', 'user_app=walnut')
  const { password, jaas, lines } = secrets(users)
  await using server = await startQuorate({ configuration: lines })
  for (const [path, text, problem] of [
    [password, undefined, /does not exist/],
    [password, '', /first line/],
    [password, 'sec', /half-written/],
    [password, '\0'.repeat(33), /not only spaces or NULs/],
    [password, 'sec'.padEnd(33, '\0'), /half-written/],
    [jaas, undefined, /does not exist/],
    [jaas, '', /no section "Server"/],
    [jaas, users.slice(0, -6), /line 1/],
    [jaas, section('Server', ''), /no users/],
  ] as const) {
    writeFileSync(password, second)
    writeFileSync(jaas, section('Server', 'user_other=walnut'))
    if (text === undefined) rmSync(path)
    else writeFileSync(path, text)
    const answer = await reload(server, first)
    assert.match(answer, problem)
    assert.ok(answer.startsWith('1') && answer.includes(path))
  }
  await connect(t, server, 'app', 'walnut')
  assert.deepEqual(await statuses(server), [200, 403])
})

test('lists the changes that need a restart at every reload', async () => {
  const { jaas, lines } = secrets(section('Server', 'user_app=walnut'))
  const secret = fileWith(first)
  await using server = await startQuorate({
    configuration: [...lines, `quorate.sessionSecretFile=${secret}`],
  })
  writeFileSync(secret, `${first}\r\n`)
  assert.match(await reload(server), /no changes/)
  writeFileSync(secret, second)
  writeFileSync(jaas, 'Server { a.Krb5LoginModule required useKeyTab=true; };')
  for (let round = 0; round < 2; round++)
    assert.match(
      await reload(server),
      /restart +java.security.*\s+needs a restart +quorate.sessionSecretFile/,
    )
})

test('warns about a doubtful password file at the start, in a check and at a reload', async () => {
  await using server = await startQuorate({
    configuration: [`quorate.adminPasswordFile=${fileWith(`# Ansible\n${first}\n`)}`],
  })
  const warnings = /several lines[^]*fewer than 12/
  await server.program.awaitOutput(warnings)
  assert.match(await reload(server), warnings)
  await server.stop()
  assert.match(
    (await quorate.run(['server', '--check', server.configurationFile])).output,
    warnings,
  )
})

test("replaces the administrator's and the peers' passwords on all members at once", async () => {
  const peers = (password: string) =>
    section('QuorumServer', `user_peer=${password}`) +
    section('QuorumLearner', `username=peer password=${password}`)
  const { password, jaas, lines } = secrets(peers(first))
  const sasl = ['enable', 'learnerRequire', 'serverRequire'].map(
    (it) => `quorum.auth.${it}Sasl=true`,
  )
  await using ensemble = await Ensemble.create({
    ...threeServers,
    configuration: [...lines, ...sasl],
  })
  await ensemble.startInOrder([1, 2, 3])
  writeFileSync(password, second)
  writeFileSync(jaas, peers(second) + section('Server', 'user_app=walnut'))
  const answer = await reload(ensemble.members[0], first)
  assert.deepEqual(
    [/applied/g, /needs a restart/g].map((it) => answer.match(it)?.length),
    [9, 3],
  )
  for (const member of ensemble.members) assert.deepEqual(await statuses(member), [403, 200])
  // The restarted member knows only the new password, and the others must both accept and send it.
  await ensemble.members[2].kill()
  await ensemble.members[2].restart()
  for (const member of ensemble.members.slice(1)) assert.match(await reload(member, second), /^0/)
})

test('guides an operator who has lost the previous password, and passes the new one to a joining server', async () => {
  await using cluster = new JoinedCluster({ configuration: http })
  for (let count = 0; count < 2; count++) await (await cluster.add()).awaitServing()
  for (const member of cluster.members) writeFileSync(pathOf(member), `${second}\n`)
  const [member] = cluster.members
  assert.match(await reload(member, second), /^1 .*previous password.*--pid/)
  await reload(member)
  assert.match(await reload(member, second), /^0 .*no changes[^]*applied/)
  const joiner = await cluster.add()
  await joiner.awaitServing()
  assert.equal(readFileSync(pathOf(joiner), 'utf8'), `${second}\n`)
})
