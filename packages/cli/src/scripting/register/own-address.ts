/** Chooses the address under which other machines reach this one. */
import { createSocket } from 'node:dgram'
import { lookup } from 'node:dns/promises'
import { once } from 'node:events'
import { networkInterfaces } from 'node:os'

interface Server {
  readonly host: string
  readonly port: number
}

/** The local address of the route to the server. If that is a loopback address, the first address of another interface. */
export async function ownAddress(server: Server): Promise<string> {
  const routed = await localAddressTowards(server)
  if (!/^(?:127\.|::1$)/.test(routed)) return routed
  const external = Object.values(networkInterfaces())
    .flatMap((addresses) => addresses ?? [])
    .filter(({ internal, address }) => !internal && !/^(?:169\.254\.|fe80:)/.test(address))
  return (external.find(({ family }) => family === 'IPv4') ?? external[0])?.address ?? routed
}

/** Connecting a UDP socket chooses a route, and sends nothing. */
async function localAddressTowards({ host, port }: Server): Promise<string> {
  const { address, family } = await lookup(host, { order: 'ipv4first' })
  await using socket = createSocket(family === 6 ? 'udp6' : 'udp4')
  socket.connect(port, address)
  await once(socket, 'connect')
  return socket.address().address
}
