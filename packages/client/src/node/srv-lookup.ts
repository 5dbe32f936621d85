/**
 * Looks up the servers in DNS SRV records. Priorities and weights are ignored, as in Apache ZooKeeper's client.
 *
 * Compatibility: Apache ZooKeeper's client also tries the name in the system's search domains. Node.js has no such SRV query.
 */
import dns, { type SrvRecord } from 'node:dns'
import { describeServer, type ServerAddress, type World } from '../world.ts'

export const lookupSrv: NonNullable<World['lookupSrv']> = (name) => {
  // Only a separate resolver can be cancelled. It must use the name servers that the application chose with `dns.setServers`.
  const resolver = new dns.promises.Resolver({ timeout: 1_000, tries: 3 })
  const lookUp = async (): Promise<readonly ServerAddress[]> => {
    const nameServers = dns.getServers()
    // `getServers` omits the interface of a link-local address, so an equal list is not set again.
    if (String(nameServers) !== String(resolver.getServers())) resolver.setServers(nameServers)
    return serversOf(await resolver.resolveSrv(name))
  }
  return { servers: lookUp(), cancel: () => resolver.cancel() }
}

/** Node.js omits the final dot of a target. The target `.`, which means that the service is not offered (RFC 2782), is therefore empty. */
function serversOf(records: readonly SrvRecord[]): readonly ServerAddress[] {
  const servers = records
    .map(({ name, port }) => ({ host: name.toLowerCase(), port }))
    .filter(({ host, port }) => host !== '' && port > 0)
  return [...new Map(servers.map((server) => [describeServer(server), server])).values()]
}
