import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { addWatchRequest, pathWatchRequest } from '@quorate/protocol/client/client-records'
import { OpCode, Xid } from '@quorate/protocol/client/op-code'
import { formatSessionId } from '@quorate/protocol/txn/zxid'
import { startServer, type TestServer } from '@quorate/testkit'
import { LineLog } from '../../../../harness/line-log.ts'
import { sessionDetailSchema, sessionPageSchema } from '../../src/v1/contract/sessions.ts'
import { administrator, administratorSettings, send, startAdminServer } from '../admin-fixture.ts'
import { endedSession, endSession, fetchUntil } from './diagnosis-api.ts'
import { RawSession } from '../../../../harness/raw-session.ts'
import { noBody } from '../../../server/test/server-fixture.ts'

describe('/v1/sessions on a standalone server', { timeout: 60_000 }, () => {
  const log = new LineLog()
  let server: TestServer
  before(async () => {
    const settings = {
      ...administratorSettings,
      'quorate.admin.requestsPerSecond': 0,
      '4lw.commands.whitelist': 'srvr',
    }
    server = await startServer({ admin: true, log, settings })
  })
  after(() => server.close())

  async function open(timeOut: number) {
    const client = await RawSession.open(server.port, { timeOut })
    return { client, id: client.sessionId, text: formatSessionId(client.sessionId) }
  }

  async function idsOf(query: string): Promise<string[]> {
    const ids: string[] = []
    for (let cursor: string | null = ''; cursor !== null;) {
      const path: string = `/v1/sessions?limit=2&${query}${cursor && `&after=${cursor}`}`
      const page = await fetchUntil(server, path, sessionPageSchema)
      ids.push(...page.sessions.map(({ id }) => id))
      cursor = page.next
      if (cursor === null) assert.equal(page.total, ids.length)
    }
    return ids
  }

  it('explains a silent client, in the API and in the log', async () => {
    const { client, id, text } = await open(500)
    await client.create('/silent', '', 1)
    const { state, end, lastContactAt, ephemeralCount } = await endedSession(server, id)
    assert.deepEqual([state, end?.cause, ephemeralCount], ['expired', 'client-silent', 1])
    assert.ok(end!.at - lastContactAt! >= 500)
    const { fields } = await log.until('SESSION_EXPIRY_CAUSE')
    assert.deepEqual([fields?.['sessionId'], fields?.['cause']], [text, 'client-silent'])
  })

  it('tells a lost connection from one that the server closed', async () => {
    const lost = await open(500)
    const dropped = await open(500)
    lost.client.abandon()
    dropped.client.send(9_999 as OpCode, noBody, undefined)
    assert.equal((await endedSession(server, lost.id)).end?.cause, 'connection-lost')
    const { end } = await endedSession(server, dropped.id)
    assert.equal(end?.cause, 'disconnected-by-server')
    assert.match(end.explanation, /UNKNOWN_OP/)
  })

  it('forgets a lost connection when the session is resumed', async () => {
    const first = await RawSession.open(server.port)
    const { sessionId, password } = first
    first.abandon()
    await RawSession.open(server.port, { sessionId, password, timeOut: 200 })
    assert.equal((await endedSession(server, sessionId)).end?.cause, 'client-silent')
  })

  it('explains a session that its client closed', async () => {
    const { client, id } = await open(60_000)
    client.send(OpCode.closeSession, noBody, undefined)
    const { state, end } = await endedSession(server, id)
    assert.deepEqual([state, end?.cause], ['closed', 'closed-by-client'])
  })

  it('explains a heartbeat that arrives after the decision to expire', async () => {
    const { client, id, text } = await open(1_000)
    server.slowDisk(300)
    await log.until('SESSION_EXPIRED', { where: ({ fields }) => fields?.['sessionId'] === text })
    client.client.sendRequest(Xid.ping, OpCode.ping)
    const { end } = await endedSession(server, id)
    server.slowDisk(0)
    assert.equal(end?.cause, 'contact-too-late')
  })

  it('lets only an administrator end a session, although its client stays in contact', async () => {
    const { client, id, text } = await open(60_000)
    await client.create('/owned', '', 1)
    const wrong = { authorization: 'digest super:wrong' }
    assert.equal((await endSession(server, id, {})).status, 401)
    assert.equal((await endSession(server, id, wrong)).status, 403)
    const pings = setInterval(() => client.client.sendRequest(Xid.ping, OpCode.ping), 2)
    const { status } = await endSession(server, id).finally(() => clearInterval(pings))
    assert.equal(status, 204)
    const { state, end, ephemeralCount } = await endedSession(server, id)
    assert.deepEqual([state, end?.cause, ephemeralCount], ['expired', 'ended-by-administrator', 1])
    assert.match(
      (await log.until('MAINTENANCE_REQUESTED')).message,
      new RegExp(`127.0.0.1 .*${text}`),
    )
    assert.equal((await endSession(server, id)).json['code'], 'NO_SESSION')
  })

  it('pages through live and through ended sessions', async () => {
    const opened = [await open(60_000), await open(60_000), await open(60_000)]
    const texts = opened.map(({ text }) => text)
    assert.deepEqual(await idsOf('state=live'), texts)
    for (const { client, id } of opened) {
      client.send(OpCode.closeSession, noBody, undefined)
      await endedSession(server, id)
    }
    assert.deepEqual((await idsOf('state=ended')).slice(0, 3), texts.toReversed())
    assert.ok(!(await idsOf('state=expired')).includes(texts[0]))
  })

  it('shows a user only the paths that can be found by browsing', async () => {
    const zk = await server.client()
    await zk.create('/secret', '')
    await zk.create('/secret/open', '')
    const { client, text } = await open(60_000)
    for (const path of ['/public', '/secret/open/node']) await client.create(path, '', 1)
    for (const path of ['/public', '/secret/open', '/missing']) {
      client.send(OpCode.exists, pathWatchRequest, { path, watch: true })
      await client.reply()
    }
    await zk.setAcl('/secret', [{ perms: 31, id: { scheme: 'digest', id: 'owner:x' } }])
    const url = `${server.adminUrl}/v1/sessions/${text}`
    const seen = sessionDetailSchema.parse((await send(url)).json)
    assert.deepEqual([seen.state, seen.ephemeralCount, seen.watchCount], ['connected', 2, 3])
    assert.deepEqual(seen.ephemerals, ['/public'])
    assert.deepEqual(seen.watches, [{ path: '/public', kind: 'data' }])
    const all = sessionDetailSchema.parse((await send(url, { headers: administrator })).json)
    assert.deepEqual([all.ephemerals.length, all.watches.length], [2, 3])
    await zk.close()
  })

  it('refuses bad input with a code', async () => {
    for (const [path, code] of [
      ['/0x1', 'NO_SESSION'],
      ['/seven', 'INVALID_REQUEST'],
      ['?limit=1001', 'INVALID_REQUEST'],
      ['?after=x', 'INVALID_REQUEST'],
    ])
      assert.equal((await send(`${server.adminUrl}/v1/sessions${path}`)).json['code'], code)
  })

  it('explains a session that was not resumed after a restart', async () => {
    const { id } = await open(800)
    await server.restart()
    assert.equal((await endedSession(server, id)).end?.cause, 'not-resumed')
  })
})

for (const [name, more] of Object.entries({
  'a plain': {},
  'a partitioned': { 'quorate.partitions': '/t/*', 'quorate.partitions.groups': 1 },
}))
  it(`counts each of more than 1,000 watches once on ${name} server`, async () => {
    await using server = await startAdminServer(more)
    const zk = await server.client()
    await zk.create('/t/a', '', { createParents: true })
    const client = await RawSession.open(server.port, { timeOut: 60_000 })
    const paths = Array.from({ length: 1_001 }, (_, at) => `/t/a/${at}`)
    for (const path of [...paths, '/t']) {
      client.send(OpCode.addWatch, addWatchRequest, { path, mode: path === '/t' ? 1 : 0 })
      await client.reply()
    }
    const url = `/v1/sessions/${formatSessionId(client.sessionId)}`
    assert.equal((await fetchUntil(server, url, sessionDetailSchema)).watchCount, 1_002)
  })
