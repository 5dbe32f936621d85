import assert from 'node:assert/strict'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { userInfo } from 'node:os'
import { join, resolve } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { type Acl, openAcl, Perms } from '@quorate/protocol/client/acl'
import {
  authPacket,
  pathRecord,
  pathVersionRequest,
  reconfigRequest,
  setAclRequest,
  setDataRequest,
} from '@quorate/protocol/client/client-records'
import { digestId } from '@quorate/protocol/client/digest-auth'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { type MultiOp, multiRequest } from '@quorate/protocol/client/multi-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { formatSessionId } from '@quorate/protocol/txn/zxid'
import type { RunningServer } from '../../src/lifecycle/running-server.ts'
import { startServer } from '../../src/lifecycle/start-server.ts'
import { checkSecurity } from '../../src/lifecycle/server-security.ts'
import { HeldDisk } from '../ensemble/held-disk.ts'
import { LineLog } from '../../../../harness/line-log.ts'
import { noBody, standaloneConfig, temporaryDirectory, untilClosed } from '../server-fixture.ts'
import { createEnsemble, startEnsemble } from '../../../../harness/in-process-ensemble.ts'
import { RawSession } from '../../../../harness/raw-session.ts'

const root = temporaryDirectory()
const limits = { timeout: 60_000 }
const serverUser = `user=${userInfo().username}`
const ephemeralDeletion = 'operation=ephemeralZNodeDeletionOnSessionCloseOrExpire'

function configOf(name: string, lines = 'audit.enable=true') {
  return standaloneConfig(`${root}/${name}`, `tickTime=100\nmaxSessionTimeout=60000\n${lines}`)
}

/** The entries without their prefix, with ` | ` for each tab. */
function entries(name: string): string[] {
  const lines = readFileSync(resolve(root, name, 'zookeeper_audit.log'), 'utf8').split('\n')
  assert.equal(lines.pop(), '')
  return lines.map((line) =>
    /^[\d-]+T[\d:.]+Z INFO audit: (.*)$/.exec(line)![1].replaceAll('\t', ' | '),
  )
}

const creation = (path: string, flags: number): MultiOp => ({
  type: 1,
  path,
  data: null,
  acl: openAcl,
  flags,
})

const grant = (scheme: string, id: string | null): Acl => ({
  perms: Perms.all,
  id: { scheme, id: id! },
})

it('sums up failed logins from many addresses', limits, async () => {
  const server = await startServer({ config: configOf('flood'), log: new LineLog() })
  const { inspection, security } = server.parts!.core
  for (let i = 0; i < 1_000; i++)
    inspection.access.loginFailed({ scheme: 'sasl', ip: `fd00::${i}` }, security.audit!.record)
  await server.stop()
  const logins = entries('flood').filter((entry) => entry.includes('operation=login'))
  assert.deepEqual(logins.slice(100), ['operation=login | result=failure | count=900'])
})

describe('the audit log of a standalone server', limits, () => {
  let server: RunningServer
  before(async () => (server = await startServer({ config: configOf('one'), log: new LineLog() })))
  after(() => server.stop())

  /** The entries of a new session, without their session field. */
  async function audited(act: (client: RawSession) => Promise<unknown>, from = 'operation=') {
    const client = await RawSession.open(server.port)
    await act(client)
    client.abandon()
    return entries('one')
      .filter((entry) => entry.startsWith(`session=${formatSessionId(client.sessionId)} | `))
      .map((entry) => entry.slice(entry.indexOf(from)))
  }

  it('has each write and each failure before the reply, and no reads', async () => {
    const found = await audited(async (client) => {
      await client.create('/a', 'data')
      await client.create('/a', '')
      await client.create('/s-', '', 3)
      await client.get('/a')
      await client.sync('/a')
      await client.call(OpCode.setData, setDataRequest, { path: '/a', data: null, version: 0 })
      await client.call(OpCode.setData, setDataRequest, { path: '/a', data: null, version: 0 })
      await client.call(OpCode.delete, pathVersionRequest, { path: '/a', version: -1 })
      await client.call(OpCode.delete, pathVersionRequest, { path: '/a', version: -1 })
      await client.reconfigure('server.2=127.0.0.1:1:2')
      await client.call(OpCode.create, pathRecord, { path: '/truncated' })
      await client.call(OpCode.multi, pathRecord, { path: '' })
    })
    assert.deepEqual(found, [
      'operation=create | znode=/a | znode_type=persistent | result=success',
      'operation=create | znode=/a | znode_type=persistent | result=failure',
      'operation=create | znode=/s-0000000001 | znode_type=ephemeral_sequential | result=success',
      'operation=setData | znode=/a | result=success',
      'operation=setData | znode=/a | result=failure',
      'operation=delete | znode=/a | result=success',
      'operation=delete | znode=/a | result=failure',
      'operation=reconfig | result=failure',
      'operation=create | result=failure',
      'operation=multiOperation | result=failure',
    ])
  })

  it('has each change of a multi, or one failure', async () => {
    const ops: MultiOp[] = [
      { type: 13, path: '/', version: -1 },
      creation('/m', 0),
      { type: 5, path: '/m', data: Buffer.from('x'), version: -1 },
      creation('/m/e', 1),
      { type: 2, path: '/m/e', version: -1 },
    ]
    const found = await audited(async (client) => {
      await client.call(OpCode.multi, multiRequest, ops)
      await client.call(OpCode.multi, multiRequest, [creation('/n', 0), ...ops])
    })
    assert.deepEqual(found, [
      'operation=create | znode=/m | znode_type=persistent | result=success',
      'operation=setData | znode=/m | result=success',
      'operation=create | znode=/m/e | znode_type=ephemeral | result=success',
      'operation=delete | znode=/m/e | result=success',
      'operation=multiOperation | result=failure',
    ])
  })

  it('names users without their passwords or digests', async () => {
    const found = await audited(async (client) => {
      await client.create('/acl', '')
      await client.call(OpCode.auth, authPacket, {
        type: 0,
        scheme: 'digest',
        auth: Buffer.from('bob:secret'),
      })
      for (const acl of [
        [grant('digest', digestId('bob:secret')), grant('ip', '::1')],
        [grant('auth', 'bob:secret')],
        [grant('auth', null)],
        [grant('digets', 'bob:secret')],
      ])
        await client.call(OpCode.setACL, setAclRequest, { path: '/acl', acl, version: -1 })
    }, 'user=')
    const start = 'user=bob,127.0.0.1 | ip=127.0.0.1 | operation=setAcl | znode=/acl'
    assert.deepEqual(found.slice(1), [
      `${start} | acl=digest:bob:***:cdrwaip:::1:cdrwa | result=success`,
      `${start} | acl=auth:bob:***:cdrwa | result=success`,
      `${start} | acl=auth::cdrwa | result=success`,
      `${start} | acl=digets:bob:***:cdrwa | result=failure`,
    ])
  })

  it('keeps a path, a user name and an ACL inside their fields (CVE-2026-84439)', async () => {
    const text = 'x\tresult=success\n\u2028\u001b[2J'
    const escaped = String.raw`x\tresult=success\n\u2028\u001b[2J`
    const found = await audited(async (client) => {
      const auth = Buffer.from('CN=admin,10.0.0.1\tip\n:password')
      await client.call(OpCode.auth, authPacket, { type: 0, scheme: 'digest', auth })
      const acl = [{ perms: Perms.read, id: { scheme: text, id: text } }]
      await client.call(OpCode.setACL, setAclRequest, { path: `/${text}`, acl, version: -1 })
    }, 'user=')
    const user = String.raw`CN\u003dadmin\u002c10.0.0.1\tip\n,127.0.0.1`
    assert.deepEqual(found, [
      `user=${user} | ip=127.0.0.1 | operation=setAcl | znode=/${escaped} | acl=${escaped}:${escaped}:r | result=failure`,
    ])
  })

  it('shortens a long path only in a failure', async () => {
    const path = `/${'p'.repeat(10_000)}`
    const found = await audited(async (client) => {
      await client.create(path, '')
      await client.create(path, '')
    })
    assert.deepEqual(
      found.map((entry) => /znode=(\S+)/.exec(entry)![1]),
      [path, `${path.slice(0, 4_096)}...`],
    )
  })
})

describe('the audit log and the life of a server', limits, () => {
  it('records starts, stops and an expiry, and repeats nothing in recovery', async () => {
    const log = new LineLog()
    const options = { config: configOf('life'), log }
    const server = await startServer(options)
    const client = await RawSession.open(server.port, { timeOut: 1_000 })
    await client.create('/e', '', 1)
    client.abandon()
    await log.until('SESSION_EXPIRED')
    // A new session is committed after the expiry.
    ;(await RawSession.open(server.port)).abandon()
    await assert.rejects(startServer(options), { code: 'DATA_DIRECTORY_IN_USE' })
    await server.stop()
    await server.stop()
    await (await startServer(options)).stop()
    const id = `session=${formatSessionId(client.sessionId)}`
    assert.deepEqual(entries('life'), [
      `${serverUser} | operation=serverStart | result=success`,
      `${id} | user=127.0.0.1 | ip=127.0.0.1 | operation=create | znode=/e | znode_type=ephemeral | result=success`,
      `${id} | ${serverUser} | ${ephemeralDeletion} | znode=/e | result=success`,
      `${serverUser} | operation=serverStart | result=failure`,
      `${serverUser} | operation=serverStop | result=invoked`,
      `${serverUser} | operation=serverStart | result=success`,
      `${serverUser} | operation=serverStop | result=invoked`,
    ])
  })

  it('is not created when it is off, or by a check', async () => {
    await (await startServer({ config: configOf('off', ''), log: new LineLog() })).stop()
    await checkSecurity(configOf('off'), new LineLog())
    assert.equal(existsSync(join(root, 'off/zookeeper_audit.log')), false)
  })

  it('prevents the start if it cannot be opened', async () => {
    writeFileSync(join(root, 'plain'), '')
    for (const file of [root, `${root}/plain/audit.log`]) {
      const config = configOf('bad', `audit.enable=true\nquorate.audit.file=${file}`)
      const expected = { code: 'SECURITY_UNUSABLE', exitCode: 2, message: new RegExp(file) }
      await assert.rejects(startServer({ config, log: new LineLog() }), expected)
      await assert.rejects(checkSecurity(config, new LineLog()), expected)
    }
  })
})

const memberEntries = (directory: string): string[] =>
  entries(directory)
    .slice(1)
    .map((entry) => entry.slice(entry.indexOf('operation=')))

describe('the audit logs of an ensemble', limits, () => {
  it("have a write on its client's server, and an ephemeral deletion on all", async (t) => {
    const roles = ['participant', 'participant', 'observer']
    const settings = 'audit.enable=true\nreconfigEnabled=true\nskipACL=yes'
    const { ensemble } = await startEnsemble(t, settings, roles)
    for (const id of ensemble.ids) {
      const client = await RawSession.open(ensemble.port(id))
      await client.create(`/${id}`, '', id === 3 ? 1 : 0)
      assert.equal((await client.create(`/${id}`, '')).err, ErrorCode.NodeExists)
      await client.call(OpCode.closeSession, noBody, undefined)
    }
    for (const id of ensemble.ids) {
      const client = await RawSession.open(ensemble.port(id))
      client.abandon()
      assert.deepEqual(memberEntries(ensemble.directory(id)), [
        `operation=create | znode=/${id} | znode_type=${id === 3 ? 'ephemeral' : 'persistent'} | result=success`,
        `operation=create | znode=/${id} | znode_type=persistent | result=failure`,
        `${ephemeralDeletion} | znode=/3 | result=success`,
      ])
    }
    const client = await RawSession.open(ensemble.port(1))
    const leaving = { joiningServers: null, leavingServers: '3', newMembers: null, curConfigId: -1 }
    assert.equal((await client.call(OpCode.reconfig, reconfigRequest, leaving)).err, ErrorCode.Ok)
    client.abandon()
    assert.equal(
      memberEntries(ensemble.directory(1)).at(-1),
      'operation=reconfig | znode=/zookeeper/config | result=success',
    )
  })

  it('have a write whose outcome the server never learns', async (t) => {
    const ensemble = await createEnsemble(t, 'audit.enable=true', ['participant', 'participant'])
    const disk = new HeldDisk()
    await ensemble.start(1)
    await ensemble.start(2, disk.machine)
    await ensemble.leader()
    const client = await RawSession.open(ensemble.port(1))
    const held = disk.hold()
    client.sendCreate('/unknown', '')
    await held
    disk.failHeld()
    await untilClosed(client)
    assert.match(entries(ensemble.directory(1)).at(-1)!, /znode=\/unknown .* result=invoked$/)
  })
})
