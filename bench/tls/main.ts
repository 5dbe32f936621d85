/** Compares Quorate with Apache ZooKeeper when clients and peers use mutual TLS. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { DevelopmentCa } from '@quorate/server'
import { freePort } from '../../harness/ports.ts'
import type { ServerProcess } from '../../harness/server-process.ts'
import { compareLoads, unmixedLoads } from '../load/standard-loads.ts'
import { parseOptions, positive } from '../runner/options.ts'
import { record } from '../runner/record.ts'
import { scratchDirectory } from '../runner/scratch.ts'
import { warmOptions } from '../runner/warm-comparison.ts'
import { javaOptions, quorate, type System, zooKeeper } from '../servers/systems.ts'
import { renderTlsTable } from './tls-report.ts'

const options = parseOptions({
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

const systems = [
  overTls(quorate('Quorate', { settings })),
  overTls(zooKeeper(options, { settings })),
  quorate('Quorate without TLS'),
]
await record(options, { folder: 'tls', render: renderTlsTable }, (reporter) =>
  compareLoads(options, { systems, loads: unmixedLoads }, reporter),
)
