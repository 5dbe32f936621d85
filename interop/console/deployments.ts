/** The ways in which operators deploy three servers and reach their console. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { CertificateAuthority } from '../../harness/certificates.ts'
import { ChildProgram } from '../../harness/child-program.ts'
import type { EnsembleMember, KindName } from '../../harness/ensemble-member.ts'
import { Ensemble } from '../../harness/ensemble.ts'
import { freePort, freePorts } from '../../harness/ports.ts'
import { scratchDirectory } from '../../harness/scratch.ts'
import { until } from '../../harness/wait.ts'
import type { OpenOptions } from './harness.ts'

export const password = 'the right password'

export interface Deployment extends AsyncDisposable {
  readonly ensemble: Ensemble
  /** The address of the console, with a trailing slash. */
  readonly url: string
  /** The admin ports of servers 1, 2 and 3. */
  readonly ports: readonly number[]
  readonly browser: OpenOptions
}

interface Layout {
  readonly voters?: readonly KindName[]
  readonly configuration?: readonly string[]
  /** The keys of zoo.cfg that differ between members. */
  readonly settingsOf?: (member: EnsembleMember) => Promise<Record<string, string>>
}

/** Server 3 leads, and the console is that of server 1. */
export async function startThreeServers(layout: Layout = {}): Promise<Deployment> {
  const { voters = ['quorate', 'quorate', 'quorate'], configuration = [], settingsOf } = layout
  const file = join(scratchDirectory('console-modes'), 'password')
  writeFileSync(file, password, { mode: 0o600 })
  const ensemble = await Ensemble.create({
    voters,
    configuration: [
      `quorate.adminPasswordFile=${file}`,
      '4lw.commands.whitelist=srvr,mntr',
      ...configuration,
    ],
  })
  try {
    const ports = await freePorts(3)
    for (const member of ensemble.members.filter(({ kind }) => kind !== 'apache')) {
      const admin = { 'admin.enableServer': 'true', 'admin.serverPort': `${ports[member.id - 1]}` }
      for (const [key, value] of Object.entries({ ...admin, ...(await settingsOf?.(member)) }))
        member.configure(key, value)
    }
    await ensemble.startInOrder([2, 3])
    const url = `http://127.0.0.1:${ports[0]}/`
    return { ensemble, ports, url, browser: {}, [Symbol.asyncDispose]: () => ensemble.dispose() }
  } catch (error) {
    await ensemble.dispose()
    throw error
  }
}

/** The admin port refuses a connection without a client certificate, and the members use TLS with each other. */
export async function overHttps(): Promise<Deployment> {
  const authority = new CertificateAuthority(scratchDirectory('console-modes'))
  const server = authority.issue('server')
  const user = authority.issue('ann')
  const deployment = await startThreeServers({
    configuration: [
      'admin.forceHttps=true',
      'admin.needClientAuth=true',
      'sslQuorum=true',
      ...['ssl', 'ssl.quorum'].flatMap((prefix) => [
        `${prefix}.keyStore.location=${server.store}`,
        `${prefix}.trustStore.location=${authority.cert}`,
      ]),
    ],
    settingsOf: async () => ({
      secureClientPort: String(await freePort()),
      secureClientPortAddress: '127.0.0.1',
    }),
  })
  const origin = `https://127.0.0.1:${deployment.ports[0]}`
  const certificate = { origin, cert: readFileSync(user.cert), key: readFileSync(user.key) }
  const browser = { ignoreHTTPSErrors: true, clientCertificates: [certificate] }
  return { ...deployment, url: `${origin}/`, browser }
}

/** HAProxy serves the console below a prefix, and sends each request to the next member. */
export async function behindProxy(): Promise<Deployment> {
  await using stack = new AsyncDisposableStack()
  const deployment = stack.use(await startThreeServers())
  const port = await freePort()
  const file = join(deployment.ensemble.directory, 'haproxy.cfg')
  const servers = deployment.ports.map((it) => `  server ${it} 127.0.0.1:${it}\n`)
  writeFileSync(
    file,
    `listen console
  bind 127.0.0.1:${port}
  mode http
  balance roundrobin
  timeout connect 30s
  timeout client 1m
  timeout server 1m
  http-request return status 404 unless { path_beg /ops/quorate/ }
  http-request replace-path /ops/quorate(/.*) \\1
${servers.join('')}`,
  )
  const environment = { PATH: `${process.env['PATH']}:/usr/sbin` }
  const args = ['-db', '-f', file]
  const proxy = stack.use(await ChildProgram.start({ command: 'haproxy', args, environment }))
  const url = `http://127.0.0.1:${port}/ops/quorate/`
  const isReady = async (): Promise<boolean> =>
    (await fetch(`${url}readyz`, { method: 'HEAD' }).catch(() => undefined))?.ok === true
  await until(isReady, { explain: () => proxy.logTail() })
  const owned = stack.move()
  return { ...deployment, url, [Symbol.asyncDispose]: () => owned.disposeAsync() }
}

/** Each child of `/apps` is a unit in one of two groups. */
export function withPartitions(): Promise<Deployment> {
  return startThreeServers({
    configuration: ['quorate.partitions=/apps/*', 'quorate.partitions.groups=2'],
  })
}

export function withApacheLeader(): Promise<Deployment> {
  return startThreeServers({ voters: ['quorate', 'quorate', 'apache'] })
}
