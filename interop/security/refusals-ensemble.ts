/**
 * An ensemble that requires TLS and SASL on every port. Servers 1 and 2 run in this process. Server 3, at 127.0.0.1, is left for the
 * test to play.
 */
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { resolveConfig } from '@quorate/config/server-config'
import { DevelopmentCa, type IssuedCertificate } from '@quorate/security/development-ca'
import type { RunningServer } from '@quorate/server/lifecycle/running-server'
import { startServer } from '@quorate/server/lifecycle/start-server'
import type { LogLine } from '@quorate/server/logging/server-log'
import { eventually } from '../../harness/wait.ts'
import { freePorts } from '../../harness/ports.ts'

export type PortName = 'client' | 'election' | 'quorum'

/** One CA, with a certificate that its CRL revokes. */
export interface Trust {
  readonly ca: DevelopmentCa
  readonly revoked: IssuedCertificate
  /** Undefined: revocation is not checked. */
  readonly crl: string | undefined
}

export const users = {
  client: { username: 'app', password: 'password of the application' },
  peer: { username: 'peer', password: 'password of the servers' },
}

const digestModule = 'org.apache.zookeeper.server.auth.DigestLoginModule required'
const jaas = `
Server { ${digestModule} user_app="${users.client.password}"; };
QuorumServer { ${digestModule} user_peer="${users.peer.password}"; };
QuorumLearner { ${digestModule} username="peer" password="${users.peer.password}"; };
`
const hosts = ['127.0.0.2', '127.0.0.3', '127.0.0.1']

export async function newTrust(name: string): Promise<Trust> {
  const ca = await DevelopmentCa.create({ name })
  const revoked = await ca.issue({ name: 'app', hosts: ['127.0.0.1'] })
  return { ca, revoked, crl: await ca.crl([revoked]) }
}

/** The leader's address, ports and log. */
export interface Target {
  readonly host: string
  readonly ports: Readonly<Record<PortName, number>>
  readonly lines: readonly LogLine[]
  /** The election port of server 3. */
  readonly vacantElectionPort: number
}

export async function withSecuredEnsemble(
  root: string,
  trusts: Readonly<Record<'client' | 'peer', Trust>>,
  use: (target: Target) => Promise<void>,
): Promise<void> {
  const folder = mkdtempSync(join(root, 'ensemble-'))
  const file = (name: string, text: string): string => {
    writeFileSync(join(folder, name), text)
    return join(folder, name)
  }
  const stores = async (id: number, prefix: string, { ca, crl }: Trust): Promise<string[]> => {
    // On the loopback interface, a server's connections come from 127.0.0.1.
    const { key, cert } = await ca.issue({ name: `zk${id}`, hosts: [hosts[id - 1]!, '127.0.0.1'] })
    return [
      `${prefix}keyStore.location=${file(`${prefix}${id}.pem`, key + cert)}`,
      `${prefix}trustStore.location=${file(`${prefix}ca.pem`, ca.cert)}`,
      crl === undefined ? '' : `quorate.${prefix}crlFile=${file(`${prefix}crl.pem`, crl)}`,
      `${prefix}enabledProtocols=TLSv1.3`,
    ]
  }
  const ports = await freePorts(9)
  const portsOf = (id: number): Target['ports'] => {
    const [client, quorum, election] = ports.slice(3 * id - 3)
    return { client: client!, quorum: quorum!, election: election! }
  }
  const common = [
    ...hosts.map(
      (host, i) => `server.${i + 1}=${host}:${portsOf(i + 1).quorum}:${portsOf(i + 1).election}`,
    ),
    'tickTime=2000\ninitLimit=10\nsyncLimit=10\nforceSync=no',
    `java.security.auth.login.config=${file('jaas.conf', jaas)}`,
    'sessionRequireClientSASLAuth=true\nssl.clientHostnameVerification=true\nsslQuorum=true',
    ...['enableSasl', 'learnerRequireSasl', 'serverRequireSasl'].map(
      (key) => `quorum.auth.${key}=true`,
    ),
  ]
  const servers: RunningServer[] = []
  const logs: LogLine[][] = [[], []]
  try {
    for (const id of [1, 2]) {
      mkdirSync(join(folder, `data${id}`))
      file(`data${id}/myid`, String(id))
      const text = [
        ...common,
        ...(await stores(id, 'ssl.', trusts.client)),
        ...(await stores(id, 'ssl.quorum.', trusts.peer)),
        `dataDir=${join(folder, `data${id}`)}`,
        `secureClientPort=${portsOf(id).client}\nsecureClientPortAddress=${hosts[id - 1]}`,
      ].join('\n')
      const { config } = resolveConfig({ file: { path: file(`zoo${id}.cfg`, text), text } })
      servers.push(
        await startServer({ config, log: { write: (line) => logs[id - 1]!.push(line) } }),
      )
    }
    const explain = (): string => JSON.stringify(logs, undefined, 1)
    const wait = { what: 'a leader with the shared secret', timeoutMs: 30_000, explain }
    const index = await eventually(wait, () => readyLeaderAmong(servers))
    await use({
      host: hosts[index]!,
      ports: portsOf(index + 1),
      lines: logs[index]!,
      vacantElectionPort: portsOf(3).election,
    })
  } finally {
    for (const server of servers) await server.stop()
  }
}

/** Until its secret is settled, a server takes a wrong session password for one that it cannot check yet. */
function readyLeaderAmong(servers: readonly RunningServer[]): number | undefined {
  const modes = servers.map(({ mode }) => mode)
  if (!modes.includes('follower') || !modes.includes('leader')) return undefined
  const index = modes.indexOf('leader')
  return servers[index]!.parts!.core.security.sessionKeys!.secret.isSettled ? index : undefined
}
