/** Every command that takes `--server`, through one address for three members. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer, request } from 'node:http'
import { type AddressInfo, connect } from 'node:net'
import { join } from 'node:path'
import { after, it } from 'node:test'
import { createServer as createTlsServer } from 'node:tls'
import { startEnsemble } from '@quorate/testkit'
import { adminLogin, adminSettings } from '../../../../harness/admin-api.ts'
import { CertificateAuthority } from '../../../../harness/certificates.ts'
import { Ensemble, threeServers } from '../../../../harness/ensemble.ts'
import { JoinedCluster, promptAutopilot } from '../../../../harness/joined-cluster.ts'
import { quorate as program } from '../../../../harness/quorate-server.ts'
import type { ServerProcess } from '../../../../harness/server-process.ts'
import { TcpProxy } from '../../../../harness/tcp-proxy.ts'
import { until } from '../../../../harness/wait.ts'
import type { Command } from '../../src/arguments/command.ts'
import { quorate } from '../../src/commands.ts'
import { scratchFolder } from '../scratch-folder.ts'
import { runTool } from '../tool-run.ts'

const scratch = scratchFolder()
const [user, password] = adminLogin.split(':')
const environment = { QUORATE_DIGEST_USER: user, QUORATE_DIGEST_PASSWORD: password }
const adminLines = Object.entries(adminSettings).map((entry) => entry.join('='))

/** @returns the exit code and all that the command has printed */
async function outcome(line: string, server: string): Promise<string> {
  const options = { environment: { ...environment, QUORATE_SERVERS: server } }
  const { status, output, errors } = await program.run(line.split(' '), options)
  return `${status} ${output}${errors}`
}

function inTurn(ports: readonly number[]): () => number {
  let turn = 0
  return () => ports[turn++ % ports.length]
}

function atRandom(ports: readonly number[]): () => number {
  let seed = 1
  return () => ports[(seed = (seed * 48_271) % 0x7fff_ffff) % ports.length]
}

const portsOf = (members: readonly { port: number }[]) => members.map(({ port }) => port)

async function adminPortOf(member: ServerProcess): Promise<number> {
  return Number((await member.program.awaitOutput(/http:\/\/127\.0\.0\.1:(\d+)/))[1])
}

async function drainingIds(ports: readonly number[]): Promise<number[]> {
  const ids = ports.map(async (port) => {
    const response = await fetch(`http://127.0.0.1:${port}/v1/drain`)
    const { state, serverId } = (await response.json()) as { state: string; serverId: number }
    return state === 'active' ? [] : [serverId]
  })
  return (await Promise.all(ids)).flat()
}

async function rolesAt(...args: readonly string[]): Promise<unknown[]> {
  const { output } = await runTool(quorate, ['status', ...args, '--json', '--timeout=30s'])
  return (JSON.parse(output) as { members: { role: unknown }[] }).members.map(({ role }) => role)
}

/** Drains a member, and runs the undo command that this prints. */
async function drainAndUndo(server: string, ports: readonly number[], id?: number): Promise<void> {
  const text = await outcome(`drain --force${id ? ` --id ${id}` : ''}`, server)
  const [, named, undo] =
    /^0 .*Server (\d) .* is drained.*"quorate (.*)"/s.exec(text) ?? assert.fail(text)
  assert.deepEqual(await drainingIds(ports), [id ?? Number(named)])
  assert.match(await outcome(undo, server), new RegExp(`^0 Server ${named} `))
  assert.deepEqual(await drainingIds(ports), [])
}

const cluster = new JoinedCluster({ configuration: [...promptAutopilot, ...adminLines] })
after(() => cluster.dispose())
for (let count = 0; count < 3; count++) await (await cluster.add()).awaitServing()
await cluster.awaitVoters()
const adminPorts = await Promise.all(cluster.members.map(adminPortOf))
const clients = await TcpProxy.start(inTurn(portsOf(cluster.members)))
const admins = await TcpProxy.start(inTurn(adminPorts))
after(() => [clients, admins].forEach((proxy) => proxy.close()))

/** A command line, the kind of port that it needs, and what it prints. Rows run in order. */
type Row = readonly [string, 'client' | 'admin', RegExp?]

const rows: readonly Row[] = [
  ['status --timeout 30s', 'client', /Healthy: 3 of 3/],
  [`debug --timeout 30s --output ${scratch}/debug.tar.gz`, 'client', /debug\.tar\.gz/],
  ['create /a one', 'client'],
  ['set /a two', 'client'],
  ['get /a', 'client', /two/],
  ['ls /', 'client', /\ba\n/],
  ['stat /a', 'client'],
  ['history /a', 'client', /one/],
  [`export /a --output ${scratch}/a.json`, 'client'],
  [`import ${scratch}/a.json --to /b`, 'client'],
  [`apply ${scratch}/a.json /b --check`, 'client'],
  ['delete /b', 'client'],
  ['undo /b --deleted --yes', 'client'],
  ['shell get /a', 'client', /two/],
  ['lock /lock -- echo held', 'client', /held/],
  ['elect /election me -- echo leading', 'client', /leading/],
  ['register /services/web --port 8080 -- echo serving', 'client', /serving/],
  ['lock /job --every 1h -- echo fired', 'client', /fired/],
  ['jobs /job', 'client', /succeeded/],
  ['bench load --connections 6 --keys 20 --seconds 1 --reads 50', 'client'],
  [
    `shadow --data-dir ${scratch}/shadow --for 4s --join-secret-file ${cluster.secretFile}`,
    'client',
  ],
  ['top --once', 'admin'],
  ['sessions --state ended', 'admin', /SESSION +STATE.*\n0x/],
  ['locks', 'admin', /No held lock/],
  ['du', 'admin', /\/b\b/],
  ['limits set --path /a --requests 9', 'admin'],
  ['limits list', 'admin', /\/a/],
  ['limits remove --path /a', 'admin'],
  ['users add app', 'admin'],
  ['users rotate app', 'admin'],
  ['users roles app readers', 'admin'],
  ['users list', 'admin', /app +readers/],
  ['grants add app /a --allow read', 'admin'],
  ['grants list', 'admin', /app/],
  ['grants mode report', 'admin'],
  ['grants report', 'admin'],
  ['grants remove app /a', 'admin'],
  ['users revoke app', 'admin'],
  ['users restore app', 'admin'],
  ['users remove app', 'admin'],
  [`backup ${scratch}/backup`, 'admin'],
  ['reload', 'admin', /Server 1 .*Server 2 .*Server 3 /s],
  ['transfer-leader --to 1', 'admin'],
  ['transfer-leader --to 2', 'admin', /Server 2 .* is the leader/],
  ['drain --id 3 --force', 'admin', /Server 3 .* is drained/],
  ['drain --undo', 'admin', /Server 3 .* no longer/],
]
const partitionRows: readonly Row[] = [
  ['create /t', 'client'],
  ['create /t/a', 'client'],
  ['partitions move /t/a 1', 'client', /group 1/],
  ['partitions list', 'client', /\/t\/a +1/],
  [`partitions merge ${scratch}/merged`, 'admin', /Writes are stopped/],
  ['partitions merge --cancel', 'admin'],
]
const commandsWithOwnTest = ['watch', 'leave']

async function runRows(table: readonly Row[], client: TcpProxy, admin: TcpProxy): Promise<void> {
  for (const [line, port, expected = /^/] of table) {
    const text = await outcome(line, port === 'client' ? client.address : `http://${admin.address}`)
    assert.ok(text.startsWith('0 ') && expected.test(text), `${line}: ${text}`)
  }
}

it('has a row for every command that takes --server', async () => {
  const lines = [...[...rows, ...partitionRows].map(([line]) => line), ...commandsWithOwnTest]
  const check = async ({ syntax }: Command): Promise<void> => {
    if ('commands' in syntax)
      for (const entry of Object.values(syntax.commands)) await check((await entry.load()).run)
    else if ('server' in syntax.options)
      assert.ok(
        lines.some((line) => `${line} `.startsWith(`${syntax.name} `)),
        `Add a row for ${syntax.name}.`,
      )
  }
  await check(quorate)
})

it('runs each command', () => runRows(rows, clients, admins))

it('runs the commands for partitions', async () => {
  const settings = {
    ...adminSettings,
    'quorate.partitions': '/t/*',
    'quorate.partitions.groups': 1,
  }
  await using ensemble = await startEnsemble(3, { admin: true, settings })
  const ports = ensemble.members.map(({ adminUrl }) => Number(new URL(adminUrl).port))
  await using client = await TcpProxy.start(inTurn(portsOf(ensemble.members)))
  await using admin = await TcpProxy.start(inTurn(ports))
  await runRows(partitionRows, client, admin)
})

it('continues a watch on another member', async () => {
  await outcome('create /watched before', clients.address)
  await using watch = await program.start([
    'watch',
    '/watched',
    '--initial',
    '--server',
    clients.address,
  ])
  await watch.awaitOutput(/before/)
  clients.cut()
  await outcome('set /watched later', clients.address)
  await watch.awaitOutput(/later/)
})

for (const policy of [inTurn, atRandom]) {
  it(`drains and restores the member that it names (${policy.name})`, async () => {
    await using admin = await TcpProxy.start(policy(adminPorts))
    const url = `http://${admin.address}`
    assert.match(await outcome('drain --force', url), /^2 .*Several members.*--id/)
    for (const id of [1, 3]) await drainAndUndo(url, adminPorts, id)
    for (const line of ['drain --undo', 'drain --id 9'])
      assert.match(await outcome(line, url), /^1 .*Nothing has changed/)
  })

  // The server lines lack the TLS ports, so the balancer is the only way to the members.
  it(`shows each role without the members' addresses, also if one is down (${policy.name})`, async () => {
    const settings = { '4lw.commands.whitelist': 'srvr' }
    await using ensemble = await startEnsemble(3, { tls: true, consensus: 'raft', settings })
    const flags = Object.entries(await ensemble.certificate()).flatMap(([name, pem]) => {
      writeFileSync(join(scratch, name), pem as string)
      return [`--tls-${name}`, join(scratch, name)]
    })
    await using client = await TcpProxy.start(policy(portsOf(ensemble.members)))
    for (let run = 0; run < 6; run++) {
      if (run === 3) await ensemble.members.find(({ mode }) => mode === 'follower')!.kill()
      const roles = ensemble.members.map(({ mode }) => mode ?? null)
      assert.deepEqual(await rolesAt(client.address, ...flags), roles)
    }
  })
}

it('drains through a proxy that chooses a member for each HTTP request', async () => {
  const next = inTurn(adminPorts)
  await using proxy = createServer((incoming, response) => {
    const { method, headers, url: path } = incoming
    const options = { host: '127.0.0.1', port: next(), method, headers, path }
    incoming.pipe(request(options, (answer) => answer.pipe(response.writeHead(answer.statusCode!))))
  })
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  await drainAndUndo(`http://127.0.0.1:${(proxy.address() as AddressInfo).port}`, adminPorts, 1)
})

it('uses the own address of a member that the balancer does not offer', async () => {
  await using admin = await TcpProxy.start(inTurn(adminPorts.slice(1)))
  await drainAndUndo(`http://${admin.address}`, adminPorts, 1)
})

it('does not go from an HTTPS proxy to the plain HTTP port of a member', async () => {
  const authority = new CertificateAuthority(scratch)
  const pem = readFileSync(authority.issue('proxy').store)
  await using proxy = createTlsServer({ key: pem, cert: pem }, (client) => {
    const member = connect(adminPorts[1], '127.0.0.1').on('error', () => client.destroy())
    client.on('error', () => member.destroy())
    client.pipe(member).pipe(client)
  })
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  const url = `https://127.0.0.1:${(proxy.address() as AddressInfo).port}`
  const { errors } = await program.run(['drain', '--undo', '--id=1', `--server=${url}`], {
    environment: { ...environment, NODE_EXTRA_CA_CERTS: authority.cert },
  })
  assert.match(errors, /Nothing has changed/)
})

const transfer = (id: number) => outcome(`transfer-leader --to ${id}`, `http://${admins.address}`)

it('shows one leader if the leader changes while it examines a tunnel', async () => {
  await transfer(3)
  let count = 0
  let change = Promise.resolve<unknown>(undefined)
  await using tunnel = await TcpProxy.start(cluster.members[2].port, {
    forward(client, dial) {
      if (++count === 12) change = transfer(2).then(() => cluster.awaitVoters())
      void change.then(() => client.pipe(dial()).pipe(client))
    },
  })
  assert.deepEqual(await rolesAt(tunnel.address), ['follower', 'leader', 'follower'])
})

it('finds the members if the first that answers does not serve', async () => {
  let count = 0
  await using client = await TcpProxy.start(inTurn(portsOf(cluster.members)), {
    forward(socket, dial) {
      if (count++ > 0) socket.pipe(dial()).pipe(socket)
      else socket.resume().end('This ZooKeeper instance is not currently serving requests\n')
    },
  })
  assert.match(await outcome('status --timeout 30s', client.address), /Healthy: 3 of 3/)
})

it('takes a tunnel for the one member behind it', async () => {
  await using client = await TcpProxy.start(cluster.members[2].port)
  await using admin = await TcpProxy.start(adminPorts[2])
  assert.match(
    await outcome('status --timeout 30s', client.address),
    new RegExp(`\n3 +${client.address} `),
  )
  assert.match(await outcome('drain --undo', `http://${admin.address}`), /^0 Server 3 /)
  await drainAndUndo(`http://${admin.address}`, adminPorts)
  await drainAndUndo(`localhost:${cluster.members[2].port}`, adminPorts)
  assert.match(await outcome('drain --id 1', `http://${admin.address}`), /^1 .*Nothing has changed/)
  const leave = `leave --dry-run --secret-file ${cluster.secretFile}`
  assert.match(await outcome(leave, client.address), /Server 3 /)
})

it('removes only a member that --id names', async () => {
  const leave = `leave --secret-file ${cluster.secretFile}`
  assert.match(await outcome(leave, clients.address), /^2 .*Several members.*--id/)
  await until(async () =>
    (await outcome(`${leave} --id 3 --dry-run`, clients.address)).startsWith('0'),
  )
  assert.match(await outcome(`${leave} --id 3`, clients.address), /^0 .*Server 3 .* has left/s)
  assert.equal((await cluster.members[2].program.exited).code, 0)
})

it('answers a change that waits for a silent member for longer than admin.idleTimeout', async () => {
  const configuration = [...adminLines, 'admin.idleTimeout=1500']
  await using ensemble = await Ensemble.start({ ...threeServers, configuration })
  const { address } = ensemble.member(3)
  await until(async () => (await outcome('users list', address)).startsWith('0'))
  await ensemble.member(1).program.suspend()
  assert.match(await outcome('users add app', address), /^0 .*Added the user app/s)
})
