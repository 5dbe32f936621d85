/** The administrator with a password file, on real servers in this process. */
import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { existsSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { digestId } from '@quorate/protocol/client/digest-auth'
import { until } from '../../../../harness/wait.ts'
import type { RunningServer } from '../../src/lifecycle/running-server.ts'
import { Administrator } from '../../src/secrets/administrator.ts'
import { JoinedServers, type Keys } from '../join/joined-servers.ts'

const bootstrap = { 'quorate.bootstrap': true }
const standalone = { 'quorate.advertise': undefined, 'quorate.joinSecretFile': undefined }
const fileKey = 'quorate.adminPasswordFile'
const digestKey = 'DigestAuthenticationProvider.superDigest'

function storedPath(servers: JoinedServers, slot: number): string {
  return join(servers.dataDir(slot), 'admin-password')
}

function storedPassword(servers: JoinedServers, slot: number): string {
  return readFileSync(storedPath(servers, slot), 'utf8').trimEnd()
}

/** Whether the user can read a node that only another user may read. */
async function bypassesAcls(server: RunningServer, login: string): Promise<boolean> {
  await using zk = new ZooKeeper(`127.0.0.1:${server.port}`, { deadlineMs: 60_000 })
  await zk.addAuth('digest', login)
  const acl = [{ perms: 31, id: { scheme: 'digest', id: digestId('other:user') } }]
  const path = `/t/unit/${randomUUID()}`
  await zk.create(path, '', { createParents: true })
  await zk.setAcl(path, acl)
  return await zk.get(path).then(
    () => true,
    (error: unknown) => {
      assert.equal((error as { code: string }).code, 'NoAuth')
      return false
    },
  )
}

describe('the administrator', { concurrency: true, timeout: 60_000 }, () => {
  test('is created with the ensemble, and reaches a server that joins through another member', async (t) => {
    const servers = await JoinedServers.create(t)
    await servers.start(0, bootstrap)
    await servers.start(1, { 'quorate.join': servers.address(0) })
    const last = await servers.start(2, { 'quorate.join': servers.address(1) })
    const password = storedPassword(servers, 0)
    assert.match(password, /^[\da-f]{32}$/)
    assert.equal(storedPassword(servers, 2), password)
    assert.equal(statSync(storedPath(servers, 2)).mode & 0o777, 0o600)
    assert.equal(await bypassesAcls(last, `admin:${password}`), true)
    assert.equal(await bypassesAcls(last, 'admin:wrong'), false)
    const { message } = servers.logs[2].lines.find(({ code }) => code === 'ADMINISTRATOR_READY')!
    assert.ok(message.includes(storedPath(servers, 2)))
    const logged = JSON.stringify(servers.logs.map(({ lines }) => lines))
    assert.ok(!logged.includes(password) && !logged.includes(digestId(`admin:${password}`)))
  })

  test('is added to an existing ensemble, and replaced by writing the file, which later members receive', async (t) => {
    const servers = await JoinedServers.create(t)
    await (await servers.start(0, bootstrap)).stop()
    // The data directory is now as an earlier release leaves it.
    rmSync(storedPath(servers, 0))
    const upgraded = await servers.start(0, bootstrap)
    await until(() => existsSync(storedPath(servers, 0)))
    assert.equal(await bypassesAcls(upgraded, `admin:${storedPassword(servers, 0)}`), true)
    await upgraded.stop()
    writeFileSync(storedPath(servers, 0), '\ufeffwalnüt\r\n# changed in May\r\n')
    await servers.start(0, bootstrap)
    const joiner = await servers.start(1, { 'quorate.join': servers.address(0) })
    assert.equal(await bypassesAcls(joiner, 'admin:walnüt'), true)
  })

  test('keeps a password that was put into the directory before the ensemble is created', async (t) => {
    const servers = await JoinedServers.create(t)
    const config = servers.config(0, bootstrap)
    writeFileSync(storedPath(servers, 0), 'walnut\n')
    new Administrator(config).create()
    assert.equal(storedPassword(servers, 0), 'walnut')
  })

  test('is neither created, used nor passed on if the configuration has another one', async (t) => {
    const servers = await JoinedServers.create(t)
    const file = { [fileKey]: servers.file('own', 'hazel\n') }
    const base = servers.config(0, bootstrap)
    const configWith = (keys: Keys) => servers.config(0, { ...bootstrap, ...keys })
    const cases = [
      [configWith({ [digestKey]: digestId('root:pecan'), ...file }), digestId('root:pecan')],
      [configWith(file), digestId('admin:hazel'), Buffer.from('hazel').toString('hex')],
      [configWith({ 'DigestAuthenticationProvider.enabled': false, ...file })],
      [{ ...base, x509SuperUser: 'CN=admin' }],
    ] as const
    for (const [config, superDigest, passwordHex] of cases) {
      new Administrator(config).create()
      new Administrator(config).store('61')
      assert.ok(!existsSync(storedPath(servers, 0)))
      writeFileSync(storedPath(servers, 0), 'walnut\n')
      const found = new Administrator(config)
      assert.deepEqual([found.superDigest, found.passwordHex], [superDigest, passwordHex])
      rmSync(storedPath(servers, 0))
    }
  })

  test('works on a partitioned standalone server with another digest algorithm', async (t) => {
    const servers = await JoinedServers.create(t, standalone)
    const server = await servers.start(0, {
      [fileKey]: servers.file('own', 'hazel'),
      'DigestAuthenticationProvider.digestAlg': 'SHA-256',
      'quorate.partitions': '/t/*',
      'quorate.partitions.groups': 1,
    })
    assert.equal(await bypassesAcls(server, 'admin:hazel'), true)
  })

  test('a missing, empty or unreadable password file stops the start', async (t) => {
    const servers = await JoinedServers.create(t, standalone)
    const cases = [
      [join(servers.directory, 'missing'), /does not exist/],
      [servers.file('empty', '\nhazel'), /first line/],
      [servers.file('zeros', '\0'.repeat(33)), /first line/],
      [servers.file('long', 'x'.repeat(257)), /first line/],
      [servers.directory, /cannot be read/],
    ] as const
    for (const [file, message] of cases)
      await assert.rejects(servers.start(0, { [fileKey]: file }), {
        code: 'SECURITY_UNUSABLE',
        message,
      })
  })
})
