import assert from 'node:assert/strict'
import { hash } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http2'
import type { AddressInfo } from 'node:net'
import { hostname } from 'node:os'
import { test, type TestContext } from 'node:test'
import * as sdk from '@opentelemetry/sdk-trace'
import { traceCalls, ZooKeeper } from '@quorate/client'
import { CertificateAuthority } from '../../../../../harness/certificates.ts'
import { fourLetterWord } from '../../../../../harness/four-letter-words.ts'
import { type Span, startOtlpReceiver } from '../../../../../harness/otlp-receiver.ts'
import { RawSession } from '../../../../../harness/raw-session.ts'
import { TcpProxy } from '../../../../../harness/tcp-proxy.ts'
import { until } from '../../../../../harness/wait.ts'
import { startStandalone, temporaryDirectory } from '../../server-fixture.ts'

async function start(t: TestContext, url: string, variables: object = {}, lines = '') {
  const traceEnvironment = { OTEL_TRACES_SAMPLER: 'always_on', ...variables }
  const settings = `quorate.traces.endpoint=${url}\n${lines}`
  const started = await startStandalone(t, settings, { traceEnvironment })
  return { ...started, client: await RawSession.open(started.port, { timeOut: 40_000 }) }
}

/** The names of each trace's spans. An fsync queue appears only on a busy machine. */
function outlines(spans: readonly Span[]): string[] {
  const always = spans.filter(({ name }) => !['fsync queue', 'commit'].includes(name))
  const traces = [...Map.groupBy(always, (it) => it.traceId).values()]
  return traces
    .map((it) =>
      it
        .map(({ name }) => name)
        .toSorted()
        .join(' '),
    )
    .toSorted((a, b) => a.localeCompare(b))
}

test('each request has its own trace, without paths, values or credentials', async (t) => {
  await using receiver = await startOtlpReceiver()
  const { client, port } = await start(t, receiver.url)
  await client.create('/hunter2', 'hunter2')
  const moved = await client.moveTo(port)
  // This fails, and repeats the xid.
  await moved.create('/hunter2', 'hunter2')
  await moved.ping()
  await moved.get('/hunter2')
  await moved.sync('/')
  await moved.close()
  await until(() => outlines(receiver.spans).some((it) => /closeSession fsync/.test(it)))
  assert.deepEqual(
    outlines(receiver.spans).map((it) => it.replace(/(close.*) reply/, '$1')),
    [
      'admission apply closeSession fsync quorum',
      'admission apply create fsync quorum reply',
      'admission apply create fsync quorum reply',
      'admission getData reply',
      'admission reply sync',
    ],
  )
  assert.ok(receiver.requests.every(({ body }) => !body.includes('hunter2')))
})

for (const lines of ['', 'quorate.partitions=/t/*'])
  test(`the address and port identify a client, and no span has its session ID ${lines}`, async (t) => {
    await using receiver = await startOtlpReceiver()
    const { port } = await start(t, receiver.url, {}, lines)
    await using zk = new ZooKeeper(`127.0.0.1:${port}`)
    await zk.create('/a', '', { ephemeral: true })
    await zk.get('/a')
    const roots = () =>
      receiver.spans.filter(({ name }) => ['create', 'getData'].includes(name.replace(/2$/, '')))
    await until(() => roots().length === 2)
    const session = zk.sessionId!.toString(16)
    const [, client] = new RegExp(`/(\\S+)\\[.*sid=0x${session}`).exec(
      await fourLetterWord(port, 'cons'),
    )!
    for (const { attributes } of roots())
      assert.equal(`${attributes['client.address']}:${attributes['client.port']}`, client)
    for (const { body } of receiver.requests)
      assert.ok(!body.includes(session) && !body.includes(String(zk.sessionId)))
  })

for (const lines of ['', 'quorate.partitions=/t/*'])
  test(`a root span has the error of its request ${lines}`, async (t) => {
    await using receiver = await startOtlpReceiver()
    const { port } = await start(t, receiver.url, {}, lines)
    await using zk = new ZooKeeper(`127.0.0.1:${port}`)
    await assert.rejects(zk.get('/missing'))
    await assert.rejects(zk.delete('/missing'))
    await assert.rejects(zk.transaction().check('/', -1).check('/', 7).check('/', -1).commit())
    await zk.exists('/missing')
    await zk.set('/', '')
    const names = ['getData', 'delete', 'multi', 'exists', 'setData']
    const roots = () => names.map((name) => receiver.spans.find((it) => it.name === name))
    await until(() => roots().every(Boolean))
    const errors = ['NoNode', 'NoNode', 'BadVersion', undefined, undefined]
    assert.deepEqual(
      roots().map((it) => [it!.attributes['error.type'], it!.error]),
      errors.map((error) => [error, error]),
    )
  })

test('the resource names the host and the ensemble', async (t) => {
  await using receiver = await startOtlpReceiver()
  const provider = 'org.apache.zookeeper.server.auth.EnsembleAuthenticationProvider'
  const lines = `authProvider.1=${provider}\nensembleAuthName=shop`
  await (await start(t, receiver.url, {}, lines)).client.get('/')
  await until(() => receiver.spans.length > 0)
  const { attributes } = receiver.spans[0]
  assert.deepEqual([attributes['host.name'], attributes['quorate.ensemble']], [hostname(), 'shop'])
})

test("a traced call's IDs come from a random xid and the hour", async (t) => {
  await using receiver = await startOtlpReceiver()
  const { port } = await start(t, receiver.url)
  t.after(traceCalls({ trace: new sdk.TracerProvider() }))
  for (let i = 0; i < 2; i++) {
    await using zk = new ZooKeeper(`127.0.0.1:${port}`)
    await zk.get('/')
  }
  const roots = () => receiver.spans.filter(({ name }) => name === 'getData')
  await until(() => roots().length === 2)
  assert.notEqual(roots()[0].traceId, roots()[1].traceId)
  for (const { traceId, id, attributes, startMs } of roots()) {
    const key = `call/${attributes['zookeeper.xid']}/${Math.floor(startMs / 3_600_000)}`
    assert.equal(traceId + id, hash('sha256', key).slice(0, 48))
  }
})

for (const lines of ['', 'quorate.partitions=/t/*'])
  test(`the spans of Quorate's client link to the root spans ${lines}`, async (t) => {
    await using receiver = await startOtlpReceiver()
    const { port } = await start(t, receiver.url, {}, lines)
    const exporter = new sdk.InMemorySpanExporter()
    const spanProcessors = [new sdk.SimpleSpanProcessor({ exporter })]
    await using zk = new ZooKeeper(`127.0.0.1:${port}`)
    t.after(traceCalls({ trace: new sdk.TracerProvider({ spanProcessors }) }))
    await zk.create('/a', '')
    await Promise.all([zk.get('/a'), zk.get('/a'), zk.get('/a')])
    await until(() => exporter.getFinishedSpans().length >= 4)
    for (const { links } of exporter.getFinishedSpans()) {
      const { traceId, spanId } = links[0].context
      await until(() => receiver.spans.some((it) => it.traceId === traceId && it.id === spanId))
    }
  })

for (const lines of ['', 'quorate.partitions=/t/*'])
  test(`writes are applied once if a client starts tracing before a connection loss ${lines}`, async (t) => {
    const { port } = await startStandalone(t, lines)
    await using proxy = await TcpProxy.start(port)
    await using zk = new ZooKeeper(`127.0.0.1:${proxy.port}`)
    const witness = await RawSession.open(port)
    await zk.create('/t', '')
    proxy.dropReplies()
    const writes = [zk.create('/t/a', '')]
    t.after(traceCalls({ trace: new sdk.TracerProvider() }))
    writes.push(zk.create('/t/b', 'b'))
    await until(async () => (await witness.get('/t/b')) === 'b')
    proxy.dropRequests()
    writes.push(zk.create('/t/c', ''))
    await witness.ping()
    proxy.cut()
    await Promise.all(writes)
    assert.equal(await witness.get('/t/c'), '')
  })

test('the standard variables set the headers, the CA and the resource', async (t) => {
  const authority = new CertificateAuthority(temporaryDirectory())
  const own = authority.issue('collector')
  const tls = { key: readFileSync(own.key), cert: readFileSync(own.cert) }
  await using receiver = await startOtlpReceiver(tls)
  const { client } = await start(t, `${receiver.url.replace('//', '//u:p%40@')}?k=v`, {
    OTEL_EXPORTER_OTLP_CERTIFICATE: authority.cert,
    OTEL_EXPORTER_OTLP_HEADERS: 'x-key=1',
    OTEL_SERVICE_NAME: 'locks',
    OTEL_RESOURCE_ATTRIBUTES: 'zone=a',
  })
  await client.get('/')
  await until(() => receiver.spans.length > 0)
  const { url, headers } = receiver.requests[0]
  const { attributes } = receiver.spans[0]
  assert.deepEqual(
    [url, headers.authorization, headers['x-key'], attributes['service.name'], attributes['zone']],
    ['/v1/traces?k=v', `Basic ${btoa('u:p@')}`, '1', 'locks', 'a'],
  )
})

test("an embedded server ignores its application's variables", async (t) => {
  await using receiver = await startOtlpReceiver()
  const variables = { OTEL_EXPORTER_OTLP_ENDPOINT: receiver.url, OTEL_SERVICE_NAME: 'shop' }
  Object.assign(process.env, variables)
  t.after(() => Object.keys(variables).forEach((name) => delete process.env[name]))
  const { log } = await startStandalone(t)
  assert.ok(!log.lines.some(({ code }) => code.startsWith('TRACE')))
  await (await start(t, receiver.url)).client.get('/')
  await until(() => receiver.spans.length > 0)
  assert.equal(receiver.spans[0].attributes['service.name'], 'quorate')
  assert.ok(!(Symbol.for('opentelemetry.js.api.1') in globalThis))
})

for (const status of [401, 503, 0])
  test(`a collector that fails with status ${status} costs one warning, and is used again`, async (t) => {
    await using receiver = await startOtlpReceiver()
    receiver.status = status
    const url = receiver.url.replace('//', '//u:hunter2@')
    const { client, log, port } = await start(t, url, { OTEL_EXPORTER_OTLP_TIMEOUT: '500' })
    const codes = (): string[] =>
      log.lines.flatMap(({ code }) => /(?<=^TRACE_EXPORT_).*/.exec(code) ?? [])
    await until(() => client.get('/').then(() => receiver.requests.length >= 3))
    receiver.status = 200
    await until(() => client.get('/').then(() => codes().length >= 3))
    assert.deepEqual(codes(), ['STARTED', 'FAILED', 'STARTED'])
    assert.doesNotMatch(JSON.stringify([log.lines, await fourLetterWord(port, 'conf')]), /hunter2/)
  })

test("the warning explains an endpoint that is the collector's gRPC port", async (t) => {
  await using collector = createServer().listen(0, '127.0.0.1')
  await once(collector, 'listening')
  const { port } = collector.address() as AddressInfo
  const { client, log } = await start(t, `http://127.0.0.1:${port}`)
  await client.get('/')
  await until(() => log.lines.some(({ code }) => code === 'TRACE_EXPORT_FAILED'))
  assert.match(JSON.stringify(log.lines), /gRPC.*4318/)
})

test('a collector that hangs does not hold up a stop', { timeout: 25_000 }, async (t) => {
  await using receiver = await startOtlpReceiver()
  receiver.status = 0
  const { client, server } = await start(t, receiver.url, { OTEL_EXPORTER_OTLP_TIMEOUT: '600000' })
  await client.close()
  await until(() => receiver.requests.length > 0)
  await server.stop()
})
