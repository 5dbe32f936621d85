/** Finds where other machines reach a member whose name is a loopback address on its own machine, as Debian's installer arranges. */
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { isIP } from 'node:net'
import { isLoopback } from '../monitoring/open-risks.ts'
import { listeningHost } from '../network/addresses.ts'

/** An address, or a name such as localhost, does not count: it asks for loopback on purpose, for example behind a tunnel. */
export async function isShadowedName(host: string): Promise<boolean> {
  if (isIP(host) !== 0 || /localhost|loopback/i.test(host)) return false
  return isLoopback((await listeningHost(host).catch(() => undefined)) ?? '')
}

/** This machine's addresses on its routes to those of the hosts that are on other machines. */
export async function outwardHostsTo(hosts: readonly string[]): Promise<readonly string[]> {
  const sources = await Promise.all(hosts.map((host) => sourceTo(host).catch(() => undefined)))
  return [...new Set(sources)].filter((source) => source !== undefined).toSorted()
}

async function sourceTo(host: string): Promise<string | undefined> {
  const address = (await listeningHost(host)) ?? '127.0.0.1'
  // Connecting a UDP socket selects a route, and sends nothing.
  const socket = createSocket(isIP(address) === 6 ? 'udp6' : 'udp4')
  socket.connect(1, address)
  const routed = once(socket, 'connect').then(() => socket.address().address)
  const source = await routed.finally(() => socket.close())
  return source === address || isLoopback(source) ? undefined : source
}
