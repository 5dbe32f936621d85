/** Sessions with the other members, whose files may have values that the connected server lacks. */
import { parseConnectString } from '@quorate/client/connection/connect-string'
import { reasonOf } from '@quorate/data-tools/reporting'
import { formatHostPort } from '@quorate/protocol/peer/host-port'
import { type Client, type SessionArguments, withSession } from '../connection/tool-session.ts'
import type { ConnectionSecurity } from '../connection/security-options.ts'
import { clientAddressOf, discover } from '../status/discovery.ts'
import type { Messages } from '../terminal/messages.ts'

export async function otherServers(
  { server }: Client,
  options: SessionArguments,
  loaded: ConnectionSecurity,
  messages: Messages,
): Promise<readonly ((work: (zk: Client) => Promise<void>) => Promise<void>)[]> {
  const found =
    server && (await discover(server, loaded, options.timeoutMs, false).catch(() => undefined))
  const members = [...(found?.membership.memberById.values() ?? [])].flatMap(
    (it) => clientAddressOf(it, found!, loaded.tls !== undefined) ?? [],
  )
  const addresses = new Set(
    [...parseConnectString(options.servers).servers, ...members].map((it) => formatHostPort(it)),
  )
  if (server !== undefined) addresses.delete(formatHostPort(server))
  return Array.from(
    addresses,
    (address) => (work) =>
      withSession({ ...options, servers: address + options.chroot, loaded }, messages, work, {
        followConfig: false,
      }).catch((error: unknown) =>
        messages.warn(`Cannot ask ${address} for the missing values: ${reasonOf(error)}.`),
      ),
  )
}
