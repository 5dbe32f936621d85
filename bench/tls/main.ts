/** Compares Quorate with Apache ZooKeeper when clients and peers use mutual TLS, and its reads with a bare Node TLS server. */
import { writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { DevelopmentCa } from '@quorate/security/development-ca'
import { freePort } from '../../harness/ports.ts'
import { serverKind, ServerProcess } from '../../harness/server-process.ts'
import { figuresOf, unmixedLoads } from '../load/standard-loads.ts'
import { startAll, workloadOf } from '../load/zkbench.ts'
import { renderBuildTables } from '../peers/peer-report.ts'
import { parseOptions, positive } from '../runner/options.ts'
import { record } from '../runner/record.ts'
import { scratchDirectory } from '../runner/scratch.ts'
import { compareWarm, type Contender, warmOptions } from '../runner/warm-comparison.ts'
import { type Cluster, withClusters } from '../servers/cluster.ts'
import { javaOptions, quorate, type System, zooKeeper } from '../servers/systems.ts'
import { echoName, renderTlsTable } from './tls-report.ts'

const options = parseOptions({
  other: '',
  ...warmOptions,
  seconds: positive(2),
  ...javaOptions,
})

using stores = scratchDirectory(options)
const keyStore = join(stores.path, 'key-store.pem')
const trustStore = join(stores.path, 'ca.pem')
const ca = await DevelopmentCa.create()
const { key, cert } = await ca.issue({ name: 'bench', hosts: ['127.0.0.1', 'localhost'] })
writeFileSync(keyStore, key + cert)
writeFileSync(trustStore, ca.cert)

const settings = [
  'secureClientPortAddress=127.0.0.1',
  'serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory',
  'sslQuorum=true',
  ...['ssl.', 'ssl.quorum.'].flatMap((prefix) => [
    `${prefix}keyStore.location=${keyStore}`,
    `${prefix}trustStore.location=${trustStore}`,
  ]),
]

/** The load goes to a secure port. The plaintext client port stays open for the four-letter words. */
function overTls(system: System): System {
  const securePortByServer = new Map<ServerProcess, number>()
  return {
    ...system,
    name: `${system.name} with TLS`,
    async create(size, directory, conditions) {
      const servers = await system.create(size, directory, conditions)
      for (const server of servers) {
        securePortByServer.set(server, await freePort())
        server.configure('secureClientPort', String(securePortByServer.get(server)))
      }
      return servers
    },
    zkbenchOptions: (servers) => ({
      hosts: servers.map((server) => `127.0.0.1:${securePortByServer.get(server)}`).join(','),
      'key-store': keyStore,
      'trust-store': trustStore,
    }),
    version: async (server) => `(${await system.version(server)})`,
  }
}

const echo: System = {
  name: echoName,
  async create(size, directory) {
    const program = join(import.meta.dirname, 'echo-server.ts')
    const ports = await Promise.all(Array.from({ length: size }, () => freePort()))
    return ports.map((port) => {
      const kind = serverKind(echoName, [
        process.execPath,
        program,
        `${port}`,
        keyStore,
        trustStore,
      ])
      return new ServerProcess(kind, { port }, { directory: join(directory, `${port}`) })
    })
  },
  zkbenchOptions: () => ({ 'key-store': keyStore, 'trust-store': trustStore }),
  isLeader: async () => false,
  version: async () => process.versions.node,
}

/** The echo server has no keys to create, and no disk or peers that would make it a limit for writes. */
function contenderOf(cluster: Cluster): Contender {
  const isEcho = cluster.system === echo
  const loads = unmixedLoads.filter(({ reads }) => !isEcho || reads === 100)
  return cluster.contender(
    loads.map((load, i) => {
      const setup = isEcho || i > 0 ? { nosetup: 1 } : undefined
      return workloadOf(cluster, { ...load, ...setup, size: 1_024 }, figuresOf)
    }),
  )
}

const comparesBuilds = options.other !== ''
const others = comparesBuilds
  ? [overTls(quorate('Other build', { settings, checkout: resolve(options.other) }))]
  : [overTls(zooKeeper(options, { settings })), quorate('Quorate without TLS'), echo]
const systems = [overTls(quorate('Quorate', { settings })), ...others]
const render = comparesBuilds ? renderBuildTables : renderTlsTable
await record({ ...options, save: !comparesBuilds }, { folder: 'tls', render }, (reporter) =>
  withClusters(options, systems, 3, async (clusters) => {
    await startAll(clusters, reporter)
    await compareWarm(options, clusters.map(contenderOf), reporter)
  }),
)
