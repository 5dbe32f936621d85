/** What a caller without a verified login gets from every route, on a server with an ordinary zoo.cfg. A new route needs a rule here. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { type IncomingMessage, request } from 'node:http'
import { join } from 'node:path'
import { it, type TestContext } from 'node:test'
import { creatorAcl, ZooKeeper } from '@quorate/client'
import { resolveConfig } from '@quorate/config/server-config'
import { startServer } from '@quorate/server/lifecycle/start-server'
import { scratchDirectory } from '../../../../harness/scratch.ts'
import { startAdmin } from '../../src/start-admin.ts'
import { send } from '../admin-fixture.ts'
import { deleted, root, rulesByRoute as samplesByRoute, secret } from './route-rules.ts'
import { routesBuiltBy } from './route-table.ts'

/**
 * - `anyone`: it is answered on any address, and shows no node. ZooKeeper answers it too, or it is a probe or a static file.
 * - `loopback`: on loopback it is answered, within the ACLs. On any other address it needs a verified login.
 * - `verified`: it shows the past, so it needs a verified login on any address.
 * - `administrator`: it is refused on any address.
 */
type Rule = 'anyone' | 'loopback' | 'verified' | 'administrator'

const table: readonly (readonly [Rule, prefix: string, names: string])[] = [
  ['anyone', 'GET ', '/ /livez /readyz /metrics /commands'],
  [
    'anyone',
    'GET /commands/',
    `configuration connections dirs environment get_trace_mask hash initial_configuration
    is_read_only last_snapshot leader monitor observer_connection_stat_reset observers ruok
    server_stats stats system_properties voting_view watch_summary zabstate`,
  ],
  [
    'administrator',
    'GET /commands/',
    `dump watches watches_by_path connection_stat_reset stat_reset set_trace_mask snapshot snap
    restore rest merge cancel_merge shed_connections shed`,
  ],
  // The server and its clients.
  [
    'loopback',
    'GET /v1/',
    `openapi.json whoami ensemble servers settings series autopilot drain backups backups/list
    sessions sessions/:id traffic partitions partitions/units`,
  ],
  // The tree.
  ['loopback', 'GET /v1/', 'node acl children child-names locks jobs usage search export'],
  ['loopback', 'POST /v1/', 'watch import node'],
  ['loopback', 'PUT /v1/', 'node acl'],
  ['loopback', 'DELETE /v1/', 'node'],
  // A stream starts at the present, and the timeline leaves deletes out.
  ['loopback', 'GET /v1/', 'changes timeline'],
  ['verified', 'GET /v1/', 'history undo'],
  ['verified', 'POST /v1/', 'undo'],
  // Without partitions it has nothing to move. With them it needs an administrator: see partitions.slow.test.ts.
  ['loopback', 'POST /v1/', 'partitions/moves'],
  ['administrator', 'GET /v1/', 'limits access access/report'],
  ['administrator', 'POST /v1/', 'leader/transfer drain backups reload access/users'],
  ['administrator', 'PUT /v1/', 'limits access/mode access/grants access/revocations'],
  ['administrator', 'PATCH /v1/', 'access/users'],
  [
    'administrator',
    'DELETE /v1/',
    'sessions/:id drain limits access/users access/grants access/revocations',
  ],
]

const ruleByRoute = new Map(
  table.flatMap(([rule, prefix, names]) =>
    names.split(/\s+/).map((name) => [prefix + name, rule] as const),
  ),
)

/** It is in a value, a child's name and a limit that the client port does not show to an anonymous client. */
const hidden = 'veiled'
const password = `${hidden}-password-of-the-administrator`
const administrator = `admin:${password}`
const storedUser = 'ann:the password of ann'

async function scene(t: TestContext, address: string) {
  const directory = scratchDirectory('anonymous-routes')
  const passwordFile = join(directory, 'password')
  writeFileSync(passwordFile, `${password}\n`, { mode: 0o600 })
  const text = `tickTime=2000
dataDir=${directory}/data
clientPort=0
clientPortAddress=127.0.0.1
admin.serverPort=0
admin.serverAddress=${address}
metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider
metricsProvider.httpHost=127.0.0.1
metricsProvider.httpPort=0
quorate.adminPasswordFile=${passwordFile}
quorate.admin.requestsPerSecond=0`
  const { config, settings } = resolveConfig({ file: { path: join(directory, 'zoo.cfg'), text } })
  const log = { write() {} }
  const server = await startServer({ config, log })
  const admin = await startAdmin({ config, settings, log, server })
  const zk = new ZooKeeper(`127.0.0.1:${server.port}`)
  t.after(async () => {
    await zk.close()
    await admin.stop()
    await server.stop()
  })
  const url = admin.url!
  const routes = await routesBuiltBy(() => send(`${url}/v1/whoami`))
  await plant(zk)
  const administer = async (method: string, path: string, body?: object): Promise<void> => {
    const answer = await send(url + path, { method, body, auth: administrator })
    assert.equal(answer.status, 200, answer.text)
  }
  await administer('PUT', '/v1/limits', {
    kind: 'identity',
    subject: `digest:${hidden}`,
    watches: 9,
  })
  await administer('POST', '/v1/access/users', { name: 'ann', password: storedUser.slice(4) })

  /** Sends the route's sample request. */
  function open(route: string, auth?: string): Promise<IncomingMessage> {
    const { query = {}, body } = samplesByRoute[route] ?? {}
    const [method, path] = route.replace(':id', `0x${zk.sessionId!.toString(16)}`).split(' ')
    const isFile = body instanceof Buffer
    const type = isFile ? 'application/octet-stream' : 'application/json'
    const headers = body === undefined ? {} : { 'content-type': type }
    const target = `${url}${path}?${new URLSearchParams(query).toString()}`
    return new Promise((resolve, reject) => {
      request(target, { method, auth, headers, agent: false }, resolve)
        .on('error', reject)
        .end(isFile ? body : JSON.stringify(body))
    })
  }

  /** The status and the body. Of a stream, only the first event is read. */
  async function ask(route: string, auth?: string): Promise<string> {
    const response = await open(route, auth)
    let answer = `${response.statusCode} `
    for await (const chunk of response.setEncoding('utf8'))
      if (/^200 (?:id|data): .*\n\n/s.test((answer += chunk as string))) break
    return answer
  }

  return { url, metricsUrl: admin.metricsUrl!, passwordFile, routes, administer, open, ask }
}

async function plant(zk: ZooKeeper): Promise<void> {
  await zk.addAuth('digest', 'owner:pw')
  await zk.create(`${root}/${secret}`, secret, { createParents: true })
  await zk.set(root, secret)
  await zk.create(`${root}/private`, hidden, { acl: creatorAcl })
  await zk.create(`${root}/private/${hidden}`, hidden, { acl: creatorAcl, ephemeral: true })
  await zk.get(`${root}/private/${hidden}`, { watch() {} })
  await zk.create(deleted.path, secret)
  deleted.toTime = String(Date.now() - 1)
  await zk.delete(deleted.path)
}

for (const [address, isExposed] of [
  ['127.0.0.1', false],
  ['0.0.0.0', true],
] as const)
  it(`applies the rule of every route on ${address}`, { timeout: 180_000 }, async (t) => {
    const { routes, ask, passwordFile, metricsUrl } = await scene(t, address)
    assert.deepEqual(routes, [...ruleByRoute.keys()].toSorted(), 'Every route needs a rule.')
    // Anyone can make up a digest identity.
    for (const auth of [undefined, 'visitor:anything'])
      for (const [route, rule] of ruleByRoute) {
        const answer = await ask(route, auth)
        const message = `${route} as ${auth}: ${answer.slice(0, 600)}`
        if (rule === 'administrator' || (rule !== 'anyone' && isExposed)) {
          const refusal =
            auth === undefined
              ? /^401 .*"AUTHENTICATION_REQUIRED"/s
              : /^(?:401 .*"AUTHENTICATION_FAILED"|403 .*"ADMINISTRATOR_REQUIRED")/s
          assert.match(answer, refusal, message)
          for (const advice of [passwordFile, 'curl -u admin', '--digest-password-file FILE'])
            assert.ok(answer.includes(advice), message)
        } else if (rule === 'verified') assert.match(answer, /^40[13] .*admin-password/s, message)
        else assert.match(answer, admitted(route), message)
        assert.ok(!answer.includes(hidden), message)
        if (rule !== 'loopback' || isExposed) assert.ok(!answer.includes(secret), message)
      }
    assert.doesNotMatch((await send(metricsUrl)).text, new RegExp(`${hidden}|${secret}`))
    for (const path of ['/v1/whoami', '/commands/ruok', '/'])
      assert.equal((await send(new URL(path, metricsUrl).href)).status, 404)
  })

function admitted(route: string): RegExp {
  if (route.includes('/partitions/')) return /^409 .*"PARTITION_NOT_ENABLED"/
  // The sample subtree has a private node.
  return route === 'GET /v1/export' ? /^403 .*"EXPORT_UNREADABLE"/ : /^20[01] /
}

it('admits verified logins beyond loopback, while they last', { timeout: 180_000 }, async (t) => {
  const { url, ask, open, administer } = await scene(t, '0.0.0.0')
  for (const [route, rule] of ruleByRoute)
    if (rule === 'loopback' || rule === 'verified')
      assert.match(await ask(route, storedUser), admitted(route), route)
  assert.match(await ask('GET /v1/export', administrator), new RegExp(`^200 .*${hidden}`, 's'))

  assert.match(await ask('GET /v1/node', 'admin:a guess'), /^401 .*"AUTHENTICATION_FAILED"/)
  assert.equal((await send(`${url}/v1/node?path=${root}`, { method: 'HEAD' })).status, 401)
  for (const path of ['/%761/node', '/v1/%6eode', '//v1/node', '/commands/../v1/node'])
    assert.doesNotMatch((await send(url, { path: `${path}?path=${root}&/v1/` })).text, /hush/)

  const stream = await open('POST /v1/watch', storedUser)
  await administer('DELETE', '/v1/access/users?name=ann')
  assert.match((await stream.toArray()).join(''), /"end","code":"AUTHENTICATION_FAILED"/)
  assert.match(await ask('GET /v1/node', storedUser), /^401 /)
})

it('counts a name that resolves to loopback as loopback', { timeout: 180_000 }, async (t) => {
  const { ask } = await scene(t, 'localhost')
  assert.match(await ask('GET /v1/node'), new RegExp(secret))
})
