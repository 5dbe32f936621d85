/** `/commands/snapshot` and `/commands/restore`. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { get, type IncomingMessage } from 'node:http'
import { describe, it } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { startEnsemble } from '@quorate/testkit'
import {
  administrator,
  administratorSettings,
  type Answer,
  send,
  startAdminServer,
} from './admin-fixture.ts'

const limits = { timeout: 60_000 }
const unlimited = { 'admin.rateLimiterIntervalInMS': 0 }
const headers = administrator

async function download(url: string | undefined): Promise<Buffer> {
  const response = await fetch(`${url}/commands/snapshot`, { headers })
  const bytes = Buffer.from(await response.arrayBuffer())
  assert.equal(response.headers.get('content-type'), 'application/octet-stream')
  assert.equal(response.headers.get('snapshot_size'), String(bytes.length))
  assert.match(response.headers.get('last_zxid') ?? '', /^0x[0-9a-f]+$/)
  return bytes
}

function upload(url: string | undefined, body: Uint8Array): Promise<Answer> {
  const type = { 'content-type': 'application/octet-stream' }
  return send(`${url}/commands/restore`, { method: 'POST', headers: { ...headers, ...type }, body })
}

describe('the snapshot commands', () => {
  it(
    'need an administrator although the root ACL is open, and are rate-limited',
    limits,
    async () => {
      await using server = await startAdminServer()
      const url = `${server.adminUrl}/commands`
      for (const [name, method] of [
        ['snapshot', 'GET'],
        ['restore', 'GET'],
        ['restore', 'POST'],
      ]) {
        const { status, json } = await send(`${url}/${name}`, { method })
        assert.deepEqual(
          [status, json['command'], json['error']],
          [401, name, 'Auth info is missing for the command'],
        )
        const user = await send(`${url}/${name}`, {
          method,
          headers: { authorization: 'digest any:one' },
        })
        assert.deepEqual([user.status, user.json['error']], [403, 'Not authorized'])
      }
      assert.equal((await send(`${url}/rest`, { headers })).status, 405)
      const taken = await send(`${url}/snap?streaming=false`, { headers })
      assert.deepEqual(taken.json, { command: 'snapshot', error: null })
      assert.ok(Number(taken.headers['snapshot_size']) > 0)
      const again = await send(`${url}/snapshot`, { headers })
      assert.equal(again.status, 429)
      assert.ok(Number(again.headers['retry-after']) > 200)
    },
  )

  it('can be disabled', limits, async () => {
    await using server = await startAdminServer({
      'admin.snapshot.enabled': 'false',
      'admin.restore.enabled': 'false',
    })
    assert.equal((await send(`${server.adminUrl}/commands/snapshot`, { headers })).status, 503)
    assert.equal((await upload(server.adminUrl, Buffer.of(1))).status, 503)
  })

  it('allow only the snapshot in read-only mode', limits, async () => {
    await using server = await startAdminServer({ 'quorate.admin.readOnly': 'true' })
    const answer = await upload(server.adminUrl, await download(server.adminUrl))
    assert.equal(answer.json['code'], 'ADMIN_READ_ONLY')
  })

  it('keep writes and further snapshots going while a download is stalled', limits, async () => {
    await using server = await startAdminServer(unlimited)
    await using zk = new ZooKeeper(server.connectString)
    for (let i = 0; i < 16; i++) await zk.create(`/large${i}`, 'x'.repeat(1_000_000))
    const request = get(`${server.adminUrl}/commands/snapshot`, { headers, agent: false })
    const [stalled] = (await once(request, 'response')) as [IncomingMessage]
    await zk.create('/later', '')
    assert.ok((await download(server.adminUrl)).includes('/later'))
    const first = Buffer.concat(await stalled.toArray())
    assert.equal(String(first.length), stalled.headers['snapshot_size'])
    assert.ok(!first.includes('/later'))
  })

  it('restore a standalone server durably, and refuse a damaged upload', limits, async () => {
    await using server = await startAdminServer()
    await using old = new ZooKeeper(server.connectString)
    await old.create('/saved', 'x'.repeat(500_000))
    await old.create('/lock', '', { ephemeral: true })
    const snapshot = await download(server.adminUrl)
    await old.create('/mistake', '')
    for (const bytes of [
      Buffer.alloc(0),
      snapshot.subarray(0, 300),
      Buffer.from(snapshot).fill(1, 999, 1_000),
    ])
      assert.equal((await upload(server.adminUrl, bytes)).json['code'], 'UPLOAD_UNUSABLE')
    assert.notEqual(await old.exists('/mistake'), null)
    const { json } = await upload(server.adminUrl, snapshot)
    assert.ok(Number(json['last_zxid']) > old.lastZxid)
    await assert.rejects(old.exists('/lock'), { code: 'SessionExpired' })
    assert.equal((await upload(server.adminUrl, snapshot)).status, 429)
    await using zk = new ZooKeeper(server.connectString)
    await zk.create('/after', '')
    await server.restart()
    assert.deepEqual((await zk.children('/')).toSorted(), ['after', 'saved', 'zookeeper'])
  })

  it('refuse to restore a member, and offer no snapshot without a leader', limits, async () => {
    const settings = { ...administratorSettings, ...unlimited, 'readonlymode.enabled': 'true' }
    await using ensemble = await startEnsemble(3, { admin: true, settings })
    const [member, ...others] = ensemble.members
    const answer = await upload(member.adminUrl, await download(member.adminUrl))
    assert.deepEqual([answer.status, answer.json['code']], [409, 'RESTORE_OFFLINE_ONLY'])
    for (const other of others) await other.stop()
    await using reader = new ZooKeeper(member.connectString, { readOnly: true })
    await reader.exists('/')
    assert.ok(reader.isReadOnly)
    const { json } = await send(`${member.adminUrl}/commands/snapshot`, { headers })
    assert.equal(json['code'], 'SNAPSHOT_UNAVAILABLE')
  })
})
