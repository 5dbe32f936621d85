/** The server lacks the faults that SECURITY.md lists for Apache ZooKeeper. The tests for TLS, SASL and the audit log are beside those features. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { creatorAcl, Perms, ZooKeeper } from '@quorate/client'
import {
  authPacket,
  pathWatchRequest,
  setAclRequest,
  setDataRequest,
} from '@quorate/protocol/client/client-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { RawSession } from '../../../harness/raw-session.ts'
import { multiReadRecord } from '../../replica/test/keeper/keeper-fixture.ts'
import { startStandalone, untilClosed } from './server-fixture.ts'

const readOnlyAcl = [{ perms: Perms.read, id: { scheme: 'world', id: 'anyone' } }]

for (const [mode, lines] of Object.entries({
  'in memory': '',
  'on RocksDB': 'quorate.storage=rocksdb',
  'with partitions': 'quorate.partitions=/t/*',
})) {
  test(`CVE-2026-79993: a client cannot send deleteContainer ${mode}`, async (t) => {
    const { port } = await startStandalone(t, lines)
    await using owner = new ZooKeeper(`127.0.0.1:${port}`)
    await owner.addAuth('digest', 'owner:secret')
    await owner.create('/t/a/empty', '', { acl: creatorAcl, createParents: true })
    const other = await RawSession.open(port)
    const { err } = await other.call(OpCode.deleteContainer, pathWatchRequest, {
      path: '/t/a/empty',
      watch: false,
    })
    assert.equal(err, ErrorCode.Unimplemented)
    assert.notEqual(await owner.exists('/t/a/empty'), null)
  })

  test(`CVE-2026-100235: a write that directly follows setACL obeys the new ACL ${mode}`, async (t) => {
    const { port } = await startStandalone(t, lines)
    await using client = await RawSession.open(port)
    for (const path of ['/t', '/t/a']) await client.create(path)
    const node = { path: '/t/a', version: -1 }
    client.send(OpCode.setACL, setAclRequest, { ...node, acl: readOnlyAcl })
    client.send(OpCode.setData, setDataRequest, { ...node, data: null })
    client.sendCreate('/t/a/child')
    client.send(OpCode.setACL, setAclRequest, { ...node, acl: readOnlyAcl })
    for (const expected of [ErrorCode.Ok, ErrorCode.NoAuth, ErrorCode.NoAuth, ErrorCode.NoAuth])
      assert.equal((await client.reply()).err, expected)
  })

  test(`CVE-2026-100302: a multiRead that repeats a large node is refused ${mode}`, async (t) => {
    const { port } = await startStandalone(t, lines)
    await using client = await RawSession.open(port)
    await client.create('/large', new Uint8Array(1_000_000))
    const reads = Array.from({ length: 20_000 }, () => ({ type: OpCode.getData, path: '/large' }))
    const { err } = await client.call(OpCode.multiRead, multiReadRecord, reads)
    assert.equal(err, ErrorCode.SystemError)
    assert.equal((await client.ping()).err, ErrorCode.Ok)
  })

  test(`CVE-2026-100300: the server runs and restarts with malformed quotas ${mode}`, async (t) => {
    const settings = `enforceQuota=true\n${lines}`
    const first = await startStandalone(t, settings)
    const client = await RawSession.open(first.port)
    const values = [null, '', 'count', 'count=x,bytes=y', 'count=99999999999999999999', '=;,']
    for (const [index, value] of values.entries()) {
      const quota = `/zookeeper/quota/q${index}`
      for (const path of [`/q${index}`, quota]) await client.create(path)
      for (const parent of ['/zookeeper/quota', quota])
        for (const name of ['limits', 'stats'])
          await client.create(`${parent}/zookeeper_${name}`, value)
      assert.equal((await client.create(`/q${index}/child`, 'kept')).err, ErrorCode.Ok)
    }
    await client.close()
    await first.server.stop()
    const { port } = await startStandalone(t, settings, { dataDir: first.dataDir })
    await using later = await RawSession.open(port)
    assert.equal(await later.get(`/q${values.length - 1}/child`), 'kept')
  })

  test(`CVE-2026-115448: the server takes a snapshot of a deep chain, and restarts ${mode}`, async (t) => {
    const settings = `snapCount=100\n${lines}`
    const first = await startStandalone(t, settings)
    const client = await RawSession.open(first.port, { timeOut: 40_000 })
    const depth = 3_000
    for (let level = 1; level <= depth; level++) client.sendCreate('/a'.repeat(level), 'kept')
    for (let level = 1; level <= depth; level++) assert.equal((await client.reply()).err, 0)
    const from = first.log.lines.length
    for (let count = 0; count < 200; count++) await client.setData('/a', '')
    // RocksDB has no snapshots, and writes the nodes when the server stops.
    if (mode !== 'on RocksDB') await first.log.until('SNAPSHOT_WRITTEN', { from })
    await client.close()
    await first.server.stop()
    const { port } = await startStandalone(t, settings, { dataDir: first.dataDir })
    await using later = await RawSession.open(port)
    assert.equal(await later.get('/a'.repeat(depth)), 'kept')
  })
}

test('CVE-2026-84501: the log does not quote a wrong ensemble name', async (t) => {
  const provider = 'org.apache.zookeeper.server.auth.EnsembleAuthenticationProvider'
  const { port, log } = await startStandalone(t, `authProvider.1=${provider}\nensembleAuthName=a`)
  const client = await RawSession.open(port)
  const auth = Buffer.from('b\nINFO forged')
  client.send(OpCode.auth, authPacket, { type: 0, scheme: 'ensemble', auth })
  await untilClosed(client)
  await log.until('AUTH_FAILED')
  assert.doesNotMatch(JSON.stringify(log.lines), /forged/)
})
