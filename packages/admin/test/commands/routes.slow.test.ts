import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { startEnsemble, startServer, type TestServer } from '@quorate/testkit'
import { administrator, administratorSettings, send, startAdminServer } from '../admin-fixture.ts'

const aliases = {
  configuration: 'conf config',
  connection_stat_reset: 'crst',
  connections: 'cons',
  dirs: '',
  dump: '',
  environment: 'env envi',
  get_trace_mask: 'gtmk',
  hash: '',
  initial_configuration: 'icfg',
  is_read_only: 'isro',
  last_snapshot: 'lsnp',
  leader: 'lead',
  monitor: 'mntr',
  observer_connection_stat_reset: 'orst',
  observers: 'obsr',
  ruok: '',
  server_stats: 'srvr',
  set_trace_mask: 'stmk',
  stat_reset: 'srst',
  stats: 'stat',
  system_properties: 'sysp',
  voting_view: '',
  watch_summary: 'wchs',
  watches: 'wchc',
  watches_by_path: 'wchp',
  zabstate: '',
}
const changing = ['crst', 'orst', 'srst', 'stmk?traceMask=1']

describe('admin commands with the default whitelist', () => {
  let server: TestServer
  const get = (path: string) =>
    send(`${server.adminUrl}/commands${path}`, { headers: administrator })
  before(async () => {
    server = await startAdminServer({
      '4lw.commands.whitelist': 'srvr',
      'ssl.keyStore.password': 'hunter2',
    })
  })
  after(() => server.close())

  it('lists all commands, and answers each alias under the primary name', async () => {
    const links = [...Object.keys(aliases), 'restore', 'shed_connections', 'snapshot']
      .toSorted()
      .map((name) => `<a href="/commands/${name}">${name}</a>\n<br/>\n`)
    for (const path of ['', '/']) assert.equal((await get(path)).text, links.join(''))
    for (const [name, others] of Object.entries(aliases))
      for (const alias of others.match(/\w+/g) ?? [])
        assert.equal((await get(`/${alias}`)).json['command'], name)
  })

  it("uses Apache's layout, and writes session ids exactly", async () => {
    assert.equal((await get('/ruok')).text, '{\n  "command" : "ruok",\n  "error" : null\n}')
    const zk = await server.client()
    await zk.create('/e', '', { ephemeral: true })
    await zk.get('/e', { watch: true })
    assert.ok((await get('/cons')).text.includes(`"session_id" : ${zk.sessionId},`))
    assert.ok((await get('/wchp')).text.includes(`"/e" : [ ${zk.sessionId} ]`))
    assert.ok((await get('/dump')).text.includes(`"${zk.sessionId}" : [ "/e" ]`))
  })

  it('reports the digest of every 128th transaction', async () => {
    const zk = await server.client()
    await Promise.all(Array.from({ length: 128 }, () => zk.set('/', '')))
    const { text } = await get('/hash')
    assert.match(text, /"zxid" : 128,\n +"digest" : -?\d+,\n +"digest_version" : 2\n/)
  })

  it('reveals paths and changes state only for an administrator', async () => {
    for (const name of ['dump', 'wchc', 'wchp', 'crst', 'srst', 'stmk?traceMask=1']) {
      const url = `${server.adminUrl}/commands/${name}`
      const anonymous = await send(url)
      assert.deepEqual([anonymous.status, anonymous.json['code']], [401, 'AUTHENTICATION_REQUIRED'])
      assert.equal((await send(url, { headers: { authorization: 'digest a:b' } })).status, 403)
    }
  })

  it('changes nothing for a page of another site', async () => {
    for (const name of changing) {
      const headers = { 'sec-fetch-site': 'cross-site' }
      const { status, json } = await send(`${server.adminUrl}/commands/${name}`, { headers })
      assert.deepEqual([status, json['code']], [403, 'CROSS_SITE_REQUEST'])
    }
    assert.equal((await get('/gtmk')).json['tracemask'], 306)
  })

  it('answers only the health commands under an unknown host name or for another site', async () => {
    for (const headers of [{ host: 'zk-0.zk-hs' }, { referer: 'http://other.example/' }]) {
      const open: string[] = []
      for (const name of ['', 'unknown', 'snapshot', ...Object.keys(aliases)]) {
        const { status } = await send(`${server.adminUrl}/commands/${name}`, { headers })
        if (status === 200) open.push(name)
        else assert.equal(status, 403, name)
      }
      assert.deepEqual(open, ['is_read_only', 'monitor', 'ruok', 'server_stats'])
    }
  })

  it('accepts exactly the trace masks that fit in a Java long', async () => {
    const { text } = await get('/stmk?traceMask=-9223372036854775808')
    assert.ok(text.includes('"tracemask" : -9223372036854775808,'))
    for (const mask of ['9223372036854775808', '', '1.0', '0x1'])
      assert.match(String((await get(`/stmk?traceMask=${mask}`)).json['error']), /requires long/)
    await get('/stmk?traceMask=306')
  })

  it('hides secrets', async () => {
    const digest = String(administratorSettings['DigestAuthenticationProvider.superDigest'])
    for (const name of Object.keys(aliases)) {
      const { text } = await get(`/${name}`)
      assert.ok(!text.includes('hunter2') && !text.includes(digest.split(':')[1]), name)
    }
    assert.equal((await get('/sysp')).json['zookeeper.ssl.keyStore.password'], '<hidden>')
    const file = String((await get('/icfg')).json['initial_configuration'])
    assert.match(file, /^dataDir=\/data\ntickTime=100\n[^]*superDigest=<hidden>\n/)
  })

  it('refuses POST, and treats names of object properties as unknown commands', async () => {
    const posted = await send(`${server.adminUrl}/commands/ruok`, { method: 'POST', body: {} })
    assert.deepEqual([posted.status, posted.headers.allow], [405, 'GET, HEAD'])
    assert.equal((await get('/__proto__')).json['error'], 'Unknown command: __proto__')
  })
})

it('changes nothing in read-only mode, under another command URL', async (t) => {
  const server = await startAdminServer({
    'quorate.admin.readOnly': 'true',
    'admin.commandURL': '/zk',
  })
  t.after(() => server.close())
  for (const name of changing) {
    const { status, json } = await send(`${server.adminUrl}/zk/${name}`, { headers: administrator })
    assert.deepEqual([status, json['code']], [403, 'ADMIN_READ_ONLY'])
  }
  assert.match((await send(`${server.adminUrl}/zk`)).text, /href="\/zk\/ruok"/)
})

it('answers only the health commands without a login if the server enforces one', async (t) => {
  const server = await startAdminServer({
    'enforce.auth.enabled': 'true',
    'enforce.auth.schemes': 'digest',
  })
  t.after(() => server.close())
  const open: string[] = []
  for (const name of Object.keys(aliases))
    if ((await send(`${server.adminUrl}/commands/${name}`)).status !== 401) open.push(name)
  assert.deepEqual(open, ['is_read_only', 'monitor', 'ruok', 'server_stats'])
})

it('lists connections of the secure port separately', async (t) => {
  const server = await startServer({
    admin: true,
    tls: true,
    settings: administratorSettings,
  })
  t.after(() => server.close())
  await server.client()
  const { json } = await send(`${server.adminUrl}/commands/cons`, { headers: administrator })
  assert.deepEqual([json['connections'], (json['secure_connections'] as []).length], [[], 1])
})

for (const consensus of ['zab', 'raft'] as const)
  it(`shows an observer of a ${consensus} ensemble`, async (t) => {
    const ensemble = await startEnsemble(2, { admin: true, observers: 1, consensus })
    t.after(() => ensemble.close())
    const leader = await ensemble.leader()
    const observer = ensemble.members[2]
    const ask = async (name: string, { adminUrl } = observer) =>
      (await send(`${adminUrl}/commands/${name}`)).json
    assert.deepEqual((await ask('observers', leader))['observers'], [{ sid: 3 }])
    assert.equal((await ask('leader'))['leader_id'], leader.id)
    assert.equal((await ask('monitor'))['server_state'], 'observer')
    assert.deepEqual(Object.keys((await ask('voting_view'))['current_config'] as object), [
      '1',
      '2',
    ])
    const { myid, voting, zabstate } = await ask('zabstate')
    assert.deepEqual([myid, voting, zabstate], [3, false, 'broadcast'])
  })

it('counts local and global sessions separately', async () => {
  const settings = { localSessionsEnabled: 'true', localSessionsUpgradingEnabled: 'true' }
  await using ensemble = await startEnsemble(2, { admin: true, settings })
  const leader = await ensemble.leader()
  const counts = async () => {
    const { json } = await send(`${leader.adminUrl}/commands/monitor`)
    return [json['local_sessions'], json['global_sessions']]
  }
  const zk = await leader.client()
  await zk.exists('/')
  assert.deepEqual(await counts(), [1, 0])
  await zk.create('/upgraded', '', { ephemeral: true })
  assert.deepEqual(await counts(), [0, 1])
})
