import assert from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { describe, it } from 'node:test'
import { connect } from 'node:tls'
import { resolveConfig } from '@quorate/config/server-config'
import { startEnsemble, startServer } from '@quorate/testkit'
import { startAdmin } from '../../src/start-admin.ts'
import { seriesSchema } from '../../src/v1/contract/series.ts'
import { send, startAdminServer } from '../admin-fixture.ts'
import { eventually } from '../../../../harness/wait.ts'

/** Values by name and labels, as the scrape spells them. */
async function scrape(url: string | undefined): Promise<Map<string, number>> {
  const { status, text, headers } = await send(new URL('/metrics', url).href)
  assert.equal(status, 200, text)
  assert.match(headers['content-type']!, /^text\/plain; version=0\.0\.4/)
  const samples = text.matchAll(/^([a-z]\S*) (\S+)$/gm)
  return new Map(Array.from(samples, ([, name, value]) => [name, Number(value)]))
}

function poll<T>(probe: () => Promise<T>, isDone: (found: T) => boolean): Promise<T> {
  return eventually({ what: String(isDone), timeoutMs: 30_000 }, async () => {
    const found = await probe()
    return isDone(found) ? found : undefined
  })
}

describe('a standalone server', () => {
  it('counts requests, and leaves out what it does not measure', async () => {
    await using server = await startAdminServer()
    const zk = await server.client()
    await zk.create('/secret-path', 'value')
    await zk.get('/secret-path')
    const before = await scrape(server.adminUrl)
    await zk.create('/other', 'value', { ephemeral: true })
    for (let i = 0; i < 3; i++) await zk.get('/other')
    const now = await scrape(server.adminUrl)
    const growth = (name: string): number => now.get(name)! - before.get(name)!
    assert.equal(growth('quorate_request_duration_seconds_count{kind="read"}'), 3)
    assert.equal(growth('quorate_request_duration_seconds_bucket{kind="write",le="+Inf"}'), 1)
    assert.equal(growth('updatelatency_count'), 1)
    assert.equal(growth('znode_count'), 1)
    assert.equal(now.get('ephemerals_count'), 1)
    assert.equal(now.get('global_sessions'), 1)
    assert.equal(now.get('quorate_role{role="standalone"}'), 1)
    assert.equal(now.get('quorate_has_quorum'), 1)
    assert.equal(now.get('quorate_fsync_duration_seconds_count'), now.get('fsynctime_count') ?? -1)
    const unmeasured = /quorum_size|learners|follower_|epoch|certificate|secret/
    assert.doesNotMatch([...now.keys()].join('\n'), unmeasured)
  })

  it('reports when the certificate that it presents expires', async () => {
    await using server = await startServer({ admin: true, tls: true })
    const socket = connect({
      host: '127.0.0.1',
      port: server.port,
      ...(await server.certificate()),
    })
    await once(socket, 'secureConnect')
    const { validTo } = new X509Certificate(socket.getPeerCertificate().raw)
    socket.destroy()
    const found = await scrape(server.adminUrl)
    const expiry = found.get('quorate_certificate_expiry_timestamp_seconds{port="client"}')
    assert.equal(expiry, Date.parse(validTo) / 1_000)
  })

  it('records the chart series, and returns only newer samples on request', async () => {
    await using server = await startAdminServer()
    const zk = await server.client()
    const series = async (query = '') =>
      seriesSchema.parse((await send(`${server.adminUrl}/v1/series${query}`)).json).samples
    const samples = await poll(
      () => zk.set('/', 'value').then(() => series()),
      (found) => found.some(({ writesPerSecond }) => writesPerSecond > 0),
    )
    const { time, sessions, latencyP50Ms, latencyP99Ms } = samples.findLast(
      ({ writesPerSecond }) => writesPerSecond > 0,
    )!
    assert.equal(sessions, 1)
    assert.ok(latencyP50Ms! >= 1 && latencyP99Ms! >= latencyP50Ms!)
    assert.equal((await series(`?since=${time - 1}`))[0]?.time, time)
    assert.ok((await series(`?since=${time}`)).every((sample) => sample.time > time))
    assert.equal((await send(`${server.adminUrl}/v1/series?since=soon`)).status, 400)
  })
})

for (const consensus of ['zab', 'raft', 'paxos'] as const) {
  it(`${consensus} reports follower lag on the leader, and the loss of the quorum`, async () => {
    const settings = { 'quorate.admin.requestsPerSecond': 0 }
    await using ensemble = await startEnsemble(3, { admin: true, consensus, settings })
    const zk = await ensemble.client()
    await zk.create('/node', 'value')
    await zk.close()
    const leader = await ensemble.leader()
    const followers = ensemble.members.filter((member) => member !== leader)
    const lags = followers.map(({ id }) => `quorate_follower_lag_transactions{follower="${id}"}`)
    const leading = await poll(
      () => scrape(leader.adminUrl),
      (found) => lags.every((name) => found.get(name) === 0),
    )
    assert.equal(leading.get('synced_followers'), 2)
    const contact = `quorate_follower_last_contact_seconds{follower="${followers[0].id}"}`
    assert.ok(leading.get(contact)! < 30)
    assert.doesNotMatch([...(await scrape(followers[0].adminUrl)).keys()].join(), /follower_/)
    for (const follower of followers) await follower.stop()
    const alone = await poll(
      () => scrape(leader.adminUrl),
      (found) => found.get('quorate_has_quorum') === 0,
    )
    assert.equal(alone.get('quorate_role{role="looking"}'), 1)
    assert.ok(alone.get('commit_count')! > 0)
    assert.doesNotMatch([...alone.keys()].join(), /znode_count|follower_|synced_followers/)
  })
}

function resolve(...lines: string[]) {
  const text = ['dataDir=data', 'clientPort=0', 'admin.enableServer=false', ...lines].join('\r\n')
  return resolveConfig({ file: { path: 'zoo.cfg', text } })
}

describe('the metrics port', () => {
  const provider =
    'metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider'
  const start = (port: number | string) => {
    const address = ['metricsProvider.httpHost=127.0.0.1', `metricsProvider.httpPort=${port}`]
    return startAdmin({ config: resolve(`${provider} `, ...address).config, log: { write() {} } })
  }

  it('has the defaults of Apache ZooKeeper, and warns of settings that open no port', () => {
    assert.deepEqual(resolve(provider).config.metricsPort, { address: '0.0.0.0', port: 7_000 })
    for (const line of ['metricsProvider.httpPort=7001', 'metricsProvider.className=my.Provider']) {
      const { config, notices } = resolve(line)
      assert.equal(config.metricsPort, undefined)
      assert.equal(notices.filter(({ code }) => code === 'CONFIG_KEY_INERT').length, 1)
    }
  })

  it('serves only metrics, also while data is loading, and fails if it is taken', async (t) => {
    const admin = await start(0)
    t.after(() => admin.stop())
    assert.equal(admin.url, undefined)
    const found = await poll(
      () => scrape(admin.metricsUrl),
      (values) => values.get('quorate_event_loop_delay_seconds_count')! > 0,
    )
    assert.equal(found.get('quorate_role{role="starting"}'), 1)
    assert.equal(found.get('quorate_has_quorum'), 0)
    assert.equal(found.has('commit_count'), false)
    const other = new URL('/commands/ruok', admin.metricsUrl)
    assert.equal((await send(other.href)).status, 404)
    await assert.rejects(start(other.port), { code: 'ADMIN_PORT_UNAVAILABLE' })
  })
})
