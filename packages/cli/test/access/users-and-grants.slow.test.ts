/** `quorate users` and `quorate grants` against one ensemble. The applications use other members than the commands. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import { after, it } from 'node:test'
import { Perms, ZooKeeper } from '@quorate/client'
import { shellWord } from '@quorate/log/tools/printable-text'
import { digestId } from '@quorate/protocol/client/digest-auth'
import { startEnsemble } from '@quorate/testkit'
import { ChildProgram } from '../../../../harness/child-program.ts'
import { quorateFromSource } from '../../../../harness/quorate-server.ts'
import { scratchDirectory } from '../../../../harness/scratch.ts'
import { until } from '../../../../harness/wait.ts'
import { quorate } from '../../src/commands.ts'
import { runCommand } from '../command-run.ts'
import { runTool } from '../tool-run.ts'

const directory = scratchDirectory('access')
const settings = {
  'DigestAuthenticationProvider.superDigest': digestId('admin:secret'),
  'quorate.admin.requestsPerSecond': 0,
}
const ensemble = await startEnsemble(3, { admin: true, settings })
const [asked, second, third] = ensemble.members
const administrator = [
  '--server',
  asked.connectString,
  '--digest-user',
  'admin',
  '--digest-password-file',
  fileWith('admin', 'secret'),
]
const clients: ZooKeeper[] = []
after(async () => {
  await Promise.all(clients.map((zk) => zk.close({ deadlineMs: 0 })))
  await ensemble[Symbol.asyncDispose]()
})

function fileWith(name: string, text: string): string {
  writeFileSync(join(directory, name), text, { mode: 0o600 })
  return join(directory, name)
}

async function outcome(line: string, ...more: string[]): Promise<string> {
  const { code, output, notices } = await runTool(quorate, [
    ...line.split(' '),
    ...more,
    ...administrator,
  ])
  return `${code} ${output}${notices.join('\n')}`
}

async function login(digest: string, member = second): Promise<ZooKeeper> {
  const zk = new ZooKeeper(member.connectString, { onExpired: 'end' })
  clients.push(zk)
  await zk.addAuth('digest', digest)
  return zk
}

it('adds a user from a Windows file, and rotates its password without breaking its ACLs', async () => {
  assert.equal(await outcome('users'), '0 There are no users.\n')
  assert.match(
    await outcome('users add app --role a --password-file', fileWith('app', '\uFEFFfïrst\r\n')),
    /^0 Added/,
  )
  const acl = [{ perms: Perms.all, id: { scheme: 'digest', id: digestId('app:fïrst') } }]
  await (await login('app:fïrst')).create('/app', 'value', { acl })
  assert.match(await outcome('users rotate app --keep-old 1h'), /^0 .*valid until/s)
  await login('app:fïrst')
  assert.match(await outcome('users roles app b c'), /^0 /)
  assert.match(await outcome('users'), /^app +b,c +\d{4}-/m)
  const { output } = await runTool(quorate, ['users', 'rotate', 'app', ...administrator])
  assert.match(output, /^\w{32}\n$/)
  await assert.rejects(login('app:fïrst'), { code: 'AuthFailed' })
  await (await login(`app:${output.trim()}`)).get('/app')
  assert.match(await outcome('limits set --identity user:app --requests 900'), /^0 Set.*\n$/)
})

it('removes all roles of a user only with --none', async () => {
  await outcome('users add staff --role a')
  assert.match(await outcome('users roles staff'), /^2 .*Give a ROLE, or --none/)
  assert.match(await outcome('users roles staff b --none'), /^2 .*not both/)
  assert.match(await outcome('users'), /^staff +a /m)
  assert.match(await outcome('users roles staff --none'), /^0 /)
  assert.match(await outcome('users'), /^staff +- /m)
})

it("merges the members' refusals into commands that are safe to paste", async () => {
  assert.match(await outcome('grants mode report'), /^0 /)
  for (const member of [second, third]) {
    const zk = await login('shop:x', member)
    await Promise.all([zk.exists(`/it's $x/${member.id}`), zk.children('/')])
  }
  await (await login('\u001B[2J\nb:x')).exists('/b')
  const { output: report } = await runTool(quorate, ['grants', 'report', ...administrator])
  assert.match(report, /^digest:shop +\/ +read +2 /m)
  assert.match(report, /^# quorate grants add user:shop \/ --allow read$/m)
  assert.deepEqual(report.slice(report.indexOf('# Proposed')).match(/^[^#\n].*/gm), [
    'quorate users add shop --password-file shop.password',
    String.raw`quorate grants add user:shop '/it'\''s $x' --allow read`,
  ])
  assert.ok(!report.includes('\u001B'))
})

it('enforces a grant on every member as soon as the command returns', async () => {
  await outcome('users add jobs --password-file', fileWith('jobs', 'x'))
  const zk = await login('jobs:x', third)
  assert.match(await outcome('grants mode enforce'), /^0 .*requests that now fail/s)
  assert.equal(await outcome('grants mode --json'), '0 {"mode":"enforce"}\n')
  await outcome('grants add jobs /jobs --allow write')
  await zk.create('/jobs', '')
  assert.match(await outcome('grants'), /^user:jobs +\/jobs +write$/m)
  await outcome('grants remove jobs /jobs')
  await assert.rejects(zk.get('/jobs'), { code: 'NoAuth' })
})

it('removes a user with its grants, and ends its sessions on all members', async () => {
  await outcome('grants add jobs /jobs --allow write')
  for (const member of ensemble.members)
    await (await login('jobs:x', member)).create(`/jobs/${member.id}`, '', { ephemeral: true })
  assert.match(await outcome('users remove jobs --end-sessions'), /^0 .*Ended 4 sessions/)
  assert.deepEqual(await (await login('admin:secret', asked)).children('/jobs'), [])
  assert.match(await outcome('grants'), /no grants/)
  assert.match(await outcome('users'), /REVOKED\nuser:jobs/)
  assert.match(await outcome('users restore jobs'), /^0 .*accepts any password/s)
})

it('says that a read grant replaces a write grant', async () => {
  assert.doesNotMatch(await outcome('grants add everyone /open --allow write'), /replaces/)
  assert.match(await outcome('grants add everyone /open --allow read'), /^0 .*replaces the write/s)
  assert.match(await outcome('grants remove everyone /open'), /^0 /)
})

it('grants a name that ends in a space only if a node has it, and shows the space', async () => {
  const add = () => outcome('grants add --allow read everyone', '/spaced /new')
  assert.match(await add(), /^1 .*\/spaced‹SPACE› does not exist.*ACCESS_INVALID/)
  await (await login('admin:secret', asked)).create('/spaced ', '')
  assert.match(await add(), /^0 /)
  assert.match(await outcome('grants'), /everyone +\/spaced‹SPACE›\/new +read/)
  assert.match(await outcome('grants remove everyone', '/spaced /new'), /^0 /)
})

it('explains mistakes', async () => {
  assert.match(await outcome('users revoke', 'x509:CN=a, O=b'), /^0 .*matched literally/s)
  assert.match(await outcome('users add app'), /^1 quorate users add: .*USER_EXISTS/)
  assert.match(
    await outcome('users add a --password-file', fileWith('empty', '\n')),
    /^2 .*is empty/,
  )
  assert.match(await outcome('grants add app'), /^2 .*PATH is missing/)
  assert.match(await outcome('grants add app /a'), /^2 .*--allow read/)
  assert.match(await outcome('grants mode on'), /^2 .*off, report or enforce/)
})

it("explains a stored user's wrong password", async () => {
  const wrong = administrator.with(3, 'app')
  const overClientPort = await runTool(quorate, ['ls', '/', ...wrong])
  assert.match(overClientPort.notices.join(), /"app": the password is wrong.*LOGIN_FAILED/)
  const overHttp = await runTool(quorate, ['users', ...wrong])
  assert.match(overHttp.notices.join(), /password is wrong.*AUTHENTICATION_FAILED/)
})

it('runs no shell command after a rejected login', async () => {
  await outcome('grants mode off')
  const { code, stdout, stderr } = await runCommand([
    'shell',
    ...administrator.with(3, 'app'),
    'ls',
    '/',
  ])
  assert.deepEqual([code, stdout], [1, ''])
  assert.match(stderr, /"app": the password is wrong/)
})

it('names the clients that a new user cuts off, and asks first on a terminal', async () => {
  const zk = await login('mail:present')
  await zk.create('/mail', '', { ephemeral: true })
  const named = /127\.0\.0\.1:\d+ +2 +digest:mail +cannot log in +1 +0 +\/mail.*users rotate mail/s
  assert.match(await outcome('users add mail --dry-run'), named)
  const present = fileWith('mail', 'present')
  assert.match(
    await outcome('users add mail --dry-run --password-file', present),
    /No live session.*fewer than 12/s,
  )
  const { command, args } = quorateFromSource.commandLine([
    'users',
    'add',
    'mail',
    ...administrator,
  ])
  const answering = async (text: string) => {
    const line = [command, ...args].map(shellWord).join(' ')
    const terminal = await ChildProgram.start({
      command: 'script',
      args: ['-qfec', line, '/dev/null'],
    })
    await terminal.awaitOutput(/\[y\/N]/)
    assert.match(terminal.output, named)
    terminal.write(text)
    return (await terminal.exited).code
  }
  assert.equal(await answering('\n'), 1)
  assert.doesNotMatch(await outcome('users'), /mail/)
  assert.equal(await answering('y\n'), 0)
  await assert.rejects(login('mail:present'), { code: 'AuthFailed' })
})

it('names the clients that a new user has cut off without a terminal', async () => {
  await login('orders:present')
  assert.match(
    await outcome('users add orders'),
    /^0 .*127\.0\.0\.1:\d+ +2 +digest:orders +cannot log in/s,
  )
})

it('names the whole subject when only its common name is revoked', async () => {
  await outcome('grants add x509:CN=orders,O=Example /orders --allow write')
  assert.match(
    await outcome('users revoke x509:CN=orders'),
    /matches no grant.*Did you mean x509:CN=orders,O=Example\?/,
  )
})

it('proposes a grant for a standby that has only held a watch since before the report', async (t) => {
  t.after(() => outcome('grants mode off'))
  await outcome('users add standby --password-file', fileWith('standby', 'x'))
  const active = await login('admin:secret')
  const lock = await active.create('/election/lock', '', { ephemeral: true, createParents: true })
  const standby = await login('standby:x')
  let isNotified = false
  await standby.get(lock, { watch: () => void (isNotified = true) })

  await outcome('grants mode report')
  const report = await outcome('grants report')
  const [, proposal] = /^quorate (grants add user:standby .*)/m.exec(report) ?? assert.fail(report)
  assert.match(await outcome(proposal), /^0 /)
  assert.match(await outcome('grants mode enforce'), /^0 /)
  await active.close()
  await until(() => isNotified)
})

it('saves a generated password privately, and never replaces or leaves a wrong file', async () => {
  const file = join(directory, 'saved')
  const other = join(directory, 'unused')
  assert.match(await outcome('users add web --save-password', file), /^0 Added the user web/)
  assert.equal(statSync(file).mode & 0o777, 0o600)
  assert.match(await outcome('users rotate web --save-password', file), /OUTPUT_EXISTS/)
  assert.match(await outcome('users add web --save-password', other), /USER_EXISTS/)
  assert.match(await outcome('users rotate web --dry-run --save-password', other), /^0 Dry run/)
  assert.ok(!existsSync(other))
  await login(`web:${readFileSync(file, 'utf8').trim()}`)
})

it('prints a generated password although the reply is lost', async () => {
  let body: unknown
  await using server = createServer((request) => {
    void json(request)
      .then((sent) => (body = sent))
      .finally(() => request.socket.destroy())
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const { code, output, notices } = await runTool(quorate, ['users', 'add', 'a', '--server', url])
  assert.deepEqual([code, body], [1, { name: 'a', password: output.trim(), roles: [] }])
  assert.match(notices[0], /may have been set/)
  assert.match(notices[1], /may have been made.*\(OUTCOME_UNKNOWN\)$/)
})
