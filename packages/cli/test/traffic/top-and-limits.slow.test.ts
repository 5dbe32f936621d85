/** `quorate top` and `quorate limits`, with their routes, against one ensemble. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, it } from 'node:test'
import type { LimitList, Traffic } from '@quorate/admin/v1/contract/traffic'
import { Perms, ZooKeeper } from '@quorate/client'
import { digestId } from '@quorate/protocol/client/digest-auth'
import { startEnsemble, startServer } from '@quorate/testkit'
import { scratchDirectory } from '../../../../harness/scratch.ts'
import { eventually } from '../../../../harness/wait.ts'
import { run as limits } from '../../src/traffic/limits-command.ts'
import { run as top } from '../../src/traffic/top-command.ts'
import { runTool } from '../tool-run.ts'

const settings = {
  'DigestAuthenticationProvider.superDigest': digestId('admin:secret'),
  'quorate.admin.requestsPerSecond': 0,
  '4lw.commands.whitelist': 'srvr',
}
const directory = scratchDirectory('limits')
const passwordFile = join(directory, 'password')
writeFileSync(passwordFile, 'secret', { mode: 0o600 })
const ensemble = await startEnsemble(3, { admin: true, settings })
const [asked, other] = ensemble.members
const anonymous = ['--server', asked.connectString]
const login = ['--digest-user', 'admin', '--digest-password-file', passwordFile]
const administrator = [...anonymous, ...login]

const zk = new ZooKeeper(other.connectString, { name: 'bill\u202Eing' })
after(async () => {
  await zk.close()
  await ensemble[Symbol.asyncDispose]()
})
await zk.addAuth('digest', 'alice:secret')
const acl = [{ perms: Perms.all, id: { scheme: 'digest', id: digestId('alice:secret') } }]
await zk.create('/private', '', { acl })
await zk.create('/private/hot', '', { acl })

/** Sends requests until the command's output matches. */
function underLoad(command: typeof top, args: readonly string[], pattern: RegExp): Promise<string> {
  return eventually({ what: `output that matches ${pattern}`, timeoutMs: 20_000 }, async () => {
    await Promise.allSettled(
      Array.from({ length: 200 }, () => zk.set('/private/hot', 'x'.repeat(2_000))),
    )
    const { output, notices } = await runTool(command, args)
    assert.deepEqual(notices, [])
    return pattern.test(output) ? output : undefined
  })
}

async function outcome(...args: string[]): Promise<string> {
  const { code, output, notices } = await runTool(limits, args)
  return `${code} ${output}${notices.join('\n')}`
}

it('names the busiest client of another member, and its path', async () => {
  const output = await underLoad(top, ['--once', ...administrator], /% +\/private\/hot$/m)
  const row = String.raw`SESSION\n.* 127\.0\.0\.1:\d+ +/private/hot +bill\\u202eing +digest:alice +0 +[\d.]+ +${other.id} +0x`
  assert.match(output, new RegExp(row, 'i'))
  assert.ok(!output.includes('\u001B'))
})

it('sets, replaces, lists and removes a limit, which another member applies', async () => {
  assert.equal(await outcome(...administrator), '0 No limits are set.\n')
  const subject = ['--identity', 'digest:alice', ...administrator]
  assert.match(
    await outcome('set', '--requests', '5', '--report-only', ...subject),
    /^0 .*5 requests\/s\. It only reports/,
  )
  assert.match(
    await outcome('set', '--value-size', '1KB', ...subject),
    /^0 .*replaces the earlier limit, and ends its 5 requests\/s\./s,
  )
  await underLoad(
    limits,
    administrator,
    /^KIND.*\nidentity +digest:alice +1KB\/value +enforce +[\d.]+ +0 +[1-9][\d.]*\n$/,
  )
  await assert.rejects(zk.set('/private/hot', 'x'.repeat(2_000)), { code: 'QuotaExceeded' })
  await underLoad(top, ['--once', ...administrator], /identity digest:alice/)
  await assert.rejects(zk.set('/zookeeper/cluster/limits', ''), { code: 'NoAuth' })
})

it('hides identities and unreadable paths from other users', async () => {
  const output = await underLoad(top, ['--once', '--json', ...anonymous], /"limit":"identity"/)
  const { clients, paths } = JSON.parse(output) as Traffic
  assert.deepEqual([clients[0].path, paths[0].path], ['/private', '/private'])
  assert.doesNotMatch(output, /alice|hot/)
  assert.match(await outcome(...anonymous), /^1 .*AUTHENTICATION_REQUIRED/)
  await assert.rejects(zk.get('/zookeeper/cluster/limits'), { code: 'NoAuth' })
  assert.deepEqual(await zk.children('/zookeeper/cluster'), [])
})

it('removes a limit once', async () => {
  const subject = ['--identity', 'digest:alice', ...administrator]
  assert.equal(
    await outcome('remove', ...subject),
    '0 Removed the limit of identity digest:alice.\n',
  )
  assert.match(await outcome('remove', ...subject), /^1 .*NO_LIMIT/)
})

it('keeps every limit that is set concurrently through different members', async () => {
  const results = await Promise.all(
    ensemble.members.map(({ id, connectString }) =>
      outcome('set', '--path', `/${id}`, '--watches', '0', '--server', connectString, ...login),
    ),
  )
  for (const result of results) assert.match(result, /^0 /)
  const { output } = await runTool(limits, ['list', '--json', ...administrator])
  assert.deepEqual((JSON.parse(output) as LimitList).limits.map((one) => one.subject).toSorted(), [
    '/1',
    '/2',
    '/3',
  ])
})

it('refuses invalid limits, and changes by other users', async () => {
  const rate = ['--requests', '1']
  assert.match(
    await outcome('set', '--path', '/private ', ...rate, ...administrator),
    /^1 .*\/private‹SPACE› does not exist.*LIMIT_INVALID/,
  )
  assert.match(
    await outcome('set', '--path', '/a', ...rate, ...anonymous),
    /^1 .*--digest-user.*AUTHENTICATION_REQUIRED/,
  )
  assert.match(
    await outcome('remove', '--path', '/1', ...anonymous),
    /^1 .*AUTHENTICATION_REQUIRED/,
  )
  assert.match(
    await outcome('set', '--address', 'host', ...rate, ...administrator),
    /^1 .*LIMIT_INVALID/,
  )
  assert.match(await outcome('set', '--path', '/a'), /^2 .*at least one of/)
  assert.match(await outcome('set', ...rate), /^2 .*exactly one of/)
  assert.match(await outcome('set', '--path', '/a', '--bytes', 'much'), /^2 .*expected a size/)
  assert.match(await outcome('set', '--identity', 'digest:a:b', ...rate), /^2 .*without a password/)
})

it('sets and removes a limit within a chroot, and says where paths are full ones', async () => {
  const target = ['--server', `${asked.connectString}/private`, ...login]
  for (const [path, full] of [
    ['/hot', '/private/hot'],
    ['/', '/private'],
  ]) {
    assert.match(await outcome('set', '--path', path, '--watches', '9', ...target), /clients\.\n$/)
    assert.match(await outcome(...target), new RegExp(`path +${full} .*chroot /private`, 's'))
    assert.match(await outcome('remove', '--path', path, ...target), /^0 /)
  }
  assert.match(await outcome('set', '--path', 'hot', '--watches', '9', ...target), /LIMIT_INVALID/)
  assert.match((await runTool(top, ['--once', ...target])).notices.join(), /chroot \/private/)
})

it('refuses a pattern, and warns of other subjects that may match nothing', async () => {
  await zk.create('/star*', '')
  for (const [flag, subject, expected] of [
    ['--path', '/private/*/x', /^1 .*Set one on \/private,.*LIMIT_INVALID/],
    ['--path', '/star*', /^0 .*clients\.\n$/],
    ['--path', '/{a,b}', /^0 .*does not exist/s],
    ['--identity', 'digest:*', /without wildcards/],
    ['--identity', 'digest:admin', /exempt/],
    ['--identity', 'x509:CN=a, O=b', /in the form/],
    ['--identity', 'x509:CN=a\\, b,O=c', /the scheme x509/],
    ['--address', '10.1.0.0', /single address/],
    ['--address', '10.1.0.0/16', /^0 .*clients\.\n$/],
  ] as const)
    assert.match(await outcome('set', flag, subject, '--watches', '9', ...administrator), expected)
})

it('names a member that does not answer', async () => {
  const lost = ensemble.members.findLast((one) => one.mode !== 'leader')!
  const server = ensemble.members.find((one) => one !== lost)!.connectString
  await zk.close()
  await lost.kill()
  await eventually({ what: 'the missing member', timeoutMs: 20_000 }, async () => {
    const { output } = await runTool(top, ['--once', '--server', server, ...login])
    return output.includes(`Server ${lost.id} did not answer`) || undefined
  })
})

it('lets an administrator set a limit on a server that admits only SASL clients', async () => {
  const jaasFile = join(directory, 'jaas.conf')
  writeFileSync(
    jaasFile,
    'Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_bob="secret"; };',
  )
  const enforced = {
    'authProvider.1': 'org.apache.zookeeper.server.auth.SASLAuthenticationProvider',
    'java.security.auth.login.config': jaasFile,
    'enforce.auth.enabled': 'true',
    'enforce.auth.schemes': 'sasl',
  }
  await using server = await startServer({ admin: true, settings: { ...settings, ...enforced } })
  const target = ['--server', server.adminUrl, ...login]
  assert.match(await outcome('set', '--path', '/a', '--sessions', '1', ...target), /^0 /)
  assert.match(await outcome(...target), /path +\/a +1 session /)
})

it('changes no limit in read-only mode', async () => {
  await using server = await startServer({
    admin: true,
    settings: { ...settings, 'quorate.admin.readOnly': 'true' },
  })
  const args = ['--path', '/a', '--server', server.connectString, ...login]
  assert.match(await outcome('set', '--sessions', '1', ...args), /^1 .*ADMIN_READ_ONLY/)
  assert.match(await outcome('remove', ...args), /^1 .*ADMIN_READ_ONLY/)
})
