import assert from 'node:assert/strict'
import { once } from 'node:events'
import { readFileSync, statSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { join } from 'node:path'
import { it, type TestContext } from 'node:test'
import { serverSettingsSchema } from '@quorate/admin/v1/contract/settings'
import { creatorAcl, digestId, ZooKeeper } from '@quorate/client'
import { parseAdminListing } from '@quorate/server/four-letter-words/admin-word'
import { startEnsemble, startServer } from '@quorate/testkit'
import { freePorts } from '../../../../harness/ports.ts'
import { quorate } from '../../../../harness/quorate-server.ts'
import { TcpProxy } from '../../../../harness/tcp-proxy.ts'
import { eventually } from '../../../../harness/wait.ts'
import { storeRules, verifier } from '../../../admin/test/access/stored-rules.ts'
import { run } from '../../src/debug/debug-command.ts'
import { memberFiles } from '../../src/debug/member-files.ts'
import { scratchFolder } from '../scratch-folder.ts'
import { runTool } from '../tool-run.ts'
import { debug } from './debug-run.ts'

const scratch = scratchFolder()
const settings = { '4lw.commands.whitelist': 'srvr' }

function file(name: string, text: string): string {
  writeFileSync(join(scratch, name), text, { mode: 0o600 })
  return join(scratch, name)
}

function tlsFlags(pems: object): string[] {
  return Object.entries(pems).flatMap(([name, pem]) => [`--tls-${name}`, file(name, pem as string)])
}

function inTurn(ports: readonly number[]): () => number {
  let turn = 0
  return () => ports[turn++ % ports.length]
}

function login(user: string, password: string): string[] {
  return ['--digest-user', user, '--digest-password-file', file('login', password)]
}

for (const consensus of ['zab', 'raft', 'paxos'] as const)
  it(`collects every ${consensus} member from one address, also without a quorum`, async () => {
    await using ensemble = await startEnsemble(2, {
      observers: 1,
      admin: true,
      consensus,
      settings,
    })
    const [first, second, observer] = ensemble.connectString.split(',')
    const healthy = await debug(first)
    assert.doesNotMatch(healthy.summary, /Missing/)
    assert.match(healthy.output, /Healthy: 3 of 3[^]*does have host names/)
    for (const { id, connectString } of ensemble.members)
      assert.match(healthy.read(connectString, 'metrics.txt'), new RegExp(`server_id="${id}"`))

    await ensemble.members[1].kill()
    await ensemble.settled()
    const broken = await debug(first)
    assert.equal(broken.code, 0)
    assert.match(broken.summary, new RegExp(`No quorum[^]*${second}:\n.*connection refused`))
    assert.match(broken.read(observer, 'timeline.json'), /"durationMs": null/)
    assert.match(broken.read(observer, 'settings.json'), /4lw.commands.whitelist/)
    for (const member of [first, observer]) {
      assert.match(broken.read(member, 'effective-settings.json'), /"syncLimit": "\d+"/)
      assert.ok(!broken.namesOf(member).includes('configuration.json'))
    }
    assert.doesNotMatch((await debug(first, '--no-discover')).summary, new RegExp(observer))
    assert.equal((await debug(second)).code, 4)
  })

it('keeps the members apart behind a load balancer', async () => {
  await using ensemble = await startEnsemble(3, { admin: true, settings })
  const { members } = ensemble
  await using admin = await TcpProxy.start(
    inTurn(members.map(({ adminUrl }) => Number(new URL(adminUrl).port))),
  )
  // A real balancer has the members' port numbers. This one changes the ports that they report instead.
  await using client: TcpProxy = await TcpProxy.start(inTurn(members.map(({ port }) => port)), {
    forward(socket, dial) {
      const member = socket.pipe(dial())
      member.on('end', () => socket.end())
      member.on('data', (bytes: Buffer) => {
        const listing = parseAdminListing(String(bytes))
        const ports = { clientPorts: [client.port], admin: { ...listing?.admin, port: admin.port } }
        socket.write(listing ? JSON.stringify({ ...listing, ...ports }) : bytes)
      })
    },
  })
  const { read } = await debug(client.address, '--no-discover')
  const ids = ['metrics.txt', 'ensemble.json', 'timeline.json', 'configuration.json'].map(
    (name) => /(?:serverId|server_id)(?:="|": )(\d)/.exec(read(client.address, name))![1],
  )
  assert.equal(new Set(ids).size, 1)

  const access = { timeoutMs: 20_000 }
  for (const { id, mode } of members) {
    const address = { host: '127.0.0.1', port: client.port }
    const files = await memberFiles(address, access, { serverId: id, isShared: true })
    assert.match(files.get('srvr.txt')!.text!, new RegExp(`Mode: ${mode}`))
    assert.match(files.get('metrics.txt')!.text!, new RegExp(`server_id="${id}"`))
    assert.match(files.get('timeline.json')!.text!, new RegExp(`^{\\s*"serverId": ${id}`))
  }
})

it('has a folder for each member that only a load balancer reaches', async () => {
  // The server lines lack the TLS ports.
  await using ensemble = await startEnsemble(3, { tls: true, settings })
  await using client = await TcpProxy.start(inTurn(ensemble.members.map(({ port }) => port)))
  const { read, namesOf } = await debug(client.address, ...tlsFlags(await ensemble.certificate()))
  for (const { id, mode } of ensemble.members) {
    assert.deepEqual(namesOf(`server ${id}`), ['srvr.txt'])
    assert.match(read(`server ${id}`, 'srvr.txt'), new RegExp(`Mode: ${mode}`))
  }
})

it('has the settings of a server that is waiting to join', async (t) => {
  const [port, adminPort, quorumPort, electionPort, absentPort] = await freePorts(5)
  const server = await quorate.start(
    [
      ['server', '--join', `127.0.0.1:${absentPort}`, '--data-dir', join(scratch, 'joiner')],
      ['--client-address', '127.0.0.1', '--client-port', `${port}`],
      ['--advertise', `127.0.0.1:${quorumPort}:${electionPort}`],
      ['--join-secret-file', file('secret', 'canary of the test cluster\n')],
      ['--set', `admin.serverPort=${adminPort}`, '--set', 'tickTime=1700'],
      ['--set', 'ssl.keyStore.password=canary-store'],
    ].flat(),
  )
  t.after(() => server.kill())
  const address = `127.0.0.1:${port}`
  const { read, everything } = await eventually(
    { what: 'the port', timeoutMs: 60_000 },
    async () => {
      const result = await debug(address)
      return result.code === 0 ? result : undefined
    },
  )
  const found = serverSettingsSchema.parse(JSON.parse(read(address, 'effective-settings.json')))
  assert.equal(found.inEffect['tickTime'], '1700')
  assert.match(found.origins['tickTime'], /--set/)
  assert.equal(found.withoutEffect['ssl.keyStore.password'], '<hidden>')
  assert.doesNotMatch(everything, /canary/)
})

it('falls back on four-letter words without an admin server, and never replaces a file', async () => {
  await using server = await startServer({ settings: { '4lw.commands.whitelist': 'mntr' } })
  const { namesOf, summary, path } = await debug(server.connectString)
  assert.deepEqual(namesOf(server.connectString), ['mntr.txt', 'srvr.txt'])
  assert.match(summary, /timeline.json.*has no admin server.*\n {2}envi.txt, conf.txt: .*whitelist/)
  assert.equal(statSync(path).mode & 0o777, 0o600)
  const before = readFileSync(path)
  const { notices } = await runTool(run, [server.connectString, '--output', path])
  assert.match(notices.join(), /OUTPUT_EXISTS/)
  assert.deepEqual(readFileSync(path), before)
})

it('works over TLS, and records what the user may not read', async () => {
  const superuser = { 'DigestAuthenticationProvider.superDigest': digestId('super:pw') }
  await using server = await startServer({ tls: true, admin: true, settings: superuser })
  const address = server.connectString
  const tls = tlsFlags(await server.certificate())
  const full = await debug(address, ...tls, ...login('super', 'pw'))
  assert.doesNotMatch(full.everything, /Missing|-----BEGIN/)
  const denied = await debug(address, ...tls)
  assert.match(denied.summary, /timeline.json.*HTTP 401.*log in as an administrator/)
  assert.ok(denied.namesOf(address).includes('metrics.txt'))
  assert.match((await debug(address)).summary, /accepts only TLS/)
})

it('logs in with a certificate over HTTPS, and says which members it cannot locate', async () => {
  await using ensemble = await startEnsemble(2, {
    tls: true,
    admin: true,
    settings: { 'admin.forceHttps': 'true' },
  })
  const address = ensemble.members[0].connectString
  const tls = tlsFlags(await ensemble.certificate())
  assert.doesNotMatch((await debug(ensemble.connectString, ...tls)).summary, /Missing/)
  await ensemble.members[1].kill()
  await ensemble.settled()
  assert.match((await debug(address, ...tls)).summary, /server 2:\n.*List every member/)
})

it('holds no secret from nodes, logins, settings, variables, arguments or events', async (t) => {
  const [port, adminPort, unusedPort] = await freePorts(3)
  const address = `127.0.0.1:${port}`
  const lines = `dataDir=${scratch}/data
    clientPort=${port}
    clientPortAddress=127.0.0.1
    admin.serverPort=${adminPort}
    4lw.commands.whitelist=*
    # canary-comment
    unknown.key=canary-unknown
    canary-line
    ssl.keyStore.password=canary-store
    ssl.keyStore.pin=canary-family
    metricsProvider.token=canary-token
    DigestAuthenticationProvider.superDigest=${digestId('super:canary-super')}
    quorate.traces.endpoint=http://127.0.0.1:${unusedPort}/canary-endpoint
    serverCnxnFactory=https://canary-user:canary/url@127.0.0.1/?sig=canary-query
    audit.impl.class=Audit token=canary-joined`
  const args = ['server', file('zoo.cfg', lines), '--set', 'ssl.trustStore.password=canary-flag']
  const JVMFLAGS = '-Dzookeeper.ssl.quorum.keyStore.password=canary-jvm -Dother=canary-property'
  const server = await quorate.start(args, { environment: { JVMFLAGS, TOKEN: 'canary-variable' } })
  t.after(() => server.stop())
  await server.awaitOutput(/SERVER_SERVING/)
  await using zk = new ZooKeeper(address, { timeout: 40_000 })
  await zk.addAuth('digest', 'super:canary-super')
  await storeRules(zk, ['app'], {})
  await zk.create('/app', 'canary-value', { acl: creatorAcl })
  const paths = Array.from({ length: 120 }, (_, at) => `/app/${at}`)
  await Promise.all(paths.map((path) => zk.create(path, 'canary-deleted')))
  await Promise.all(paths.map((path) => zk.delete(path)))

  const wrong = await debug(address, ...login('app', 'canary-wrong'))
  assert.match(wrong.summary, /the password is wrong/)
  const user = await debug(address, ...login('app', 'pw'))
  assert.doesNotMatch(user.read(address, 'timeline.json'), /"\/app"/)
  const full = await eventually({ what: 'the delete', timeoutMs: 30_000 }, async () => {
    const result = await debug(address, ...login('super', 'canary-super'))
    return result.read(address, 'timeline.json').includes('"/app"') ? result : undefined
  })
  assert.match(full.read(address, 'zoo-cfg.json'), /ssl.keyStore.password=<hidden>/)
  const hashes = ['super:canary-super', 'app:pw'].map((one) => digestId(one).split(':')[1])
  const bytes = [Buffer.from('canary'), Buffer.from(zk.sessionPassword!)]
  const encoded = bytes.flatMap((one) => [one.toString('hex'), one.toString('base64')])
  const ids = [zk.sessionId!.toString(16), zk.sessionId!.toString()]
  const secrets = ['canary', verifier, ...hashes, ...encoded, ...ids]
  const all = [wrong, user, full].flatMap(({ everything }) => everything.split('\n'))
  assert.deepEqual(
    all.filter((line) => secrets.some((one) => line.includes(one))),
    [],
  )
})

/** A member whose client port is also its admin port. It never finishes an answer over HTTP. */
async function tricklingMember(t: TestContext): Promise<string> {
  const server = createServer((socket) => {
    socket.on('error', () => {})
    socket.once('data', (request) => {
      const admin = { address: '127.0.0.1', port, acceptsHttp: true, commandUrl: '/commands' }
      if (String(request) === 'admn') socket.end(JSON.stringify({ clientPorts: [port], admin }))
      else if (request.length === 4)
        socket.end('This ZooKeeper instance is not currently serving requests\n')
      else {
        socket.write('HTTP/1.1 200 OK\r\n\r\n')
        const timer = setInterval(() => socket.write(' '), 50)
        socket.once('close', () => clearInterval(timer))
      }
    })
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => server.close())
  const { port } = server.address() as AddressInfo
  return `127.0.0.1:${port}`
}

it('gives up on an answer that never ends', async (t) => {
  const { summary } = await debug(await tricklingMember(t), '--timeout', '2s')
  assert.match(summary, /metrics.txt.*no answer within 6000 ms[^]*any other members/)
})
