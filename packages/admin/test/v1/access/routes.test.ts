/** `/v1/access` on a partitioned server with another digest algorithm, a small jute.maxbuffer and an audit log. */
import assert from 'node:assert/strict'
import { hash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, it } from 'node:test'
import { openAcl, readAcl } from '@quorate/client'
import { accessAcl, accessPath } from '@quorate/replica/access/access-rules'
import { startServer } from '@quorate/testkit'
import { scratchDirectory } from '../../../../../harness/scratch.ts'
import { send } from '../../admin-fixture.ts'

const auditFile = join(scratchDirectory('access'), 'audit.log')
const logged: string[] = []
const server = await startServer({
  admin: true,
  log: { write: (line) => void logged.push(JSON.stringify(line)) },
  settings: {
    'DigestAuthenticationProvider.digestAlg': 'SHA-256',
    'DigestAuthenticationProvider.superDigest': `root:${hash('sha256', 'root:hush', 'base64')}`,
    'quorate.admin.requestsPerSecond': 0,
    'quorate.partitions': '/t/*',
    'quorate.partitions.groups': 1,
    'jute.maxbuffer': 4_096,
    'audit.enable': 'true',
    'quorate.audit.file': auditFile,
    tickTime: 200,
  },
})
after(() => server[Symbol.asyncDispose]())

function call(method: string, path: string, body?: unknown) {
  const headers = {
    authorization: 'digest root:hush',
    ...(body !== undefined && { 'content-type': 'application/json' }),
  }
  return send(`${server.adminUrl}/v1/access${path}`, { method, body, headers })
}

async function login(digest: string) {
  const zk = await server.client()
  await zk.addAuth('digest', digest)
  return zk
}

it('refuses bad input without storing or repeating it', async () => {
  const grant = { subject: 'everyone', path: '/a', allow: 'read' }
  for (const [code, method, path, body] of [
    ['ACCESS_INVALID', 'POST', '/users', { name: 'root' }],
    ['ACCESS_INVALID', 'POST', '/users', { name: 'a:hush' }],
    ['ACCESS_INVALID', 'POST', '/users', { name: 'user:a:hush' }],
    ['INVALID_REQUEST', 'POST', '/users', '{"password":hush}'],
    ['NO_USER', 'PATCH', '/users', { name: 'a:hush', roles: [] }],
    ['ACCESS_INVALID', 'PUT', '/revocations', { subject: 'root' }],
    ['ACCESS_INVALID', 'PUT', '/revocations', { subject: 'everyone' }],
    ['NO_USER', 'PUT', '/grants', { ...grant, subject: 'nobody' }],
    ['ACCESS_INVALID', 'PUT', '/grants', { ...grant, path: 'a' }],
    ['ACCESS_INVALID', 'DELETE', '/revocations?subject=user:a:hush'],
    ['NO_REVOCATION', 'DELETE', '/revocations?subject=a'],
    ['NO_GRANT', 'DELETE', '/grants?subject=a&path=/a'],
  ] as const) {
    const { json, text } = await call(method, path, body)
    assert.equal(json['code'], code, text)
    assert.doesNotMatch(text, /hush/)
  }
  assert.equal((await send(`${server.adminUrl}/v1/access`)).status, 401)
  assert.equal(await (await login('root:hush')).exists(accessPath), null)
})

it('keeps and records each of several concurrent changes, without secrets', async () => {
  const names = ['a', 'b', 'c', 'd', 'e', 'f']
  const answers = await Promise.all(names.map((name) => call('POST', '/users', { name })))
  const password = answers[0].json['password'] as string
  await login(`a:${password}`)
  assert.equal((await call('POST', '/users', { name: 'a' })).json['code'], 'USER_EXISTS')
  assert.deepEqual((await call('POST', '/users', { name: 'a', password })).json, {
    message: 'Added the user a.',
    warnings: [],
  })
  const users = names.map((name) => ({ name, roles: [], isRevoked: false, oldPasswordUntil: null }))
  assert.deepEqual((await call('GET', '')).json['users'], users)
  const records = logged.join('\n') + readFileSync(auditFile, 'utf8')
  for (const name of names) {
    assert.match(records, new RegExp(`ACCESS_EDITED.*digest:root at 127.*Added the user ${name}`))
    assert.match(
      records,
      new RegExp(`root.*=changeAccess\tchange=Added the user ${name}.\tresult=success`),
    )
  }
  for (const secret of ['hush', password, hash('sha256', `a:${password}`, 'base64')])
    assert.ok(!records.includes(secret))
})

it('restores the ACL of the node', async () => {
  const zk = await login('root:hush')
  await zk.setAcl(accessPath, readAcl)
  await call('PUT', '/mode', { mode: 'report' })
  assert.deepEqual((await zk.getAcl(accessPath)).acl, accessAcl)
})

it("reports and counts the gateway's refusals", async () => {
  await call('POST', '/users', { name: 'app', password: 'hush' })
  assert.match(
    (await call('PUT', '/mode', { mode: 'enforce' })).text,
    /no grants.*session passwords/,
  )
  await assert.rejects((await login('app:hush')).get('/t/a'), { code: 'NoAuth' })
  await assert.rejects(login('app:wrong'), { code: 'AuthFailed' })
  assert.deepEqual((await call('GET', '/report')).json['proposals'], [
    { subject: 'user:app', path: '/t/a', allow: 'read' },
  ])
  const { text } = await send(`${server.adminUrl}/metrics`)
  assert.match(text, /^quorate_admission_denied_requests_total 1$/m)
  assert.match(text, /^quorate_access_failed_logins_total 1$/m)
  assert.match(text, /^quorate_access_mode\{mode="enforce"\} 1$/m)
  assert.equal(
    (await call('DELETE', '/users?name=app&endSessions=true')).json['endedSessionCount'],
    1,
  )
})

it('refuses rules that would exceed jute.maxbuffer', async () => {
  const grant = {
    subject: `x509:CN=${'é'.repeat(900)}`,
    path: `/${'a'.repeat(900)}`,
    allow: 'read',
  }
  assert.match((await call('PUT', '/grants', grant)).text, /ACCESS_INVALID.*jute\.maxbuffer/)
})

async function granted(name: string, path: string, allow = 'write'): Promise<string> {
  return (await call('PUT', '/grants', { subject: `sasl:${name}`, path, allow })).text
}

it("creates the missing parents that two subjects' write grants share", async () => {
  const zk = await login('root:hush')
  await zk.create('/p', '', { acl: readAcl })
  await granted('r', '/p/q/r', 'read')
  await granted('a', '/p/q/a')
  await granted('a', '/p/q/other')
  await granted('r', '/p/q/r', 'read')
  assert.deepEqual(await zk.children('/p'), [])
  assert.match(await granted('b', '/p/q/b/c'), /sasl:b\. Created the shared parent \/p\/q with/)
  assert.deepEqual((await zk.getAcl('/p')).acl, readAcl)
  assert.deepEqual((await zk.getAcl('/p/q')).acl, openAcl)
  assert.deepEqual(await zk.children('/p/q'), [])
  await granted('a', '/t/u/a')
  await granted('b', '/t/u/b')
  assert.deepEqual((await zk.getAcl('/t/u')).acl, openAcl)
})

it('keeps a grant whose shared parent cannot be created, and warns', async () => {
  await (await login('root:hush')).create('/e', '', { ephemeral: true })
  await granted('a', '/e/f/a')
  assert.match(await granted('b', '/e/f/b'), /Granted.*Cannot create the shared parent \/e\/f,/)
})

it('warns of a write grant in /zookeeper', async () => {
  assert.doesNotMatch(await granted('a', '/zookeeper', 'read'), /reconfig/)
  assert.match(await granted('a', '/zookeeper'), /reconfig.*quotas/)
})
