/**
 * Takes the requests of a drain to one member, also through a load balancer. They use the connection on which that member has named
 * itself. They also carry its ID, because an HTTP proxy chooses a member for each request.
 */
import { Agent } from 'node:http'
import { Agent as HttpsAgent } from 'node:https'
import type { Drain } from '@quorate/admin/v1/contract/maintenance'
import { parseConnectString } from '@quorate/client/connection/connect-string'
import { formatHostPort } from '@quorate/protocol/peer/host-port'
import type { Failure } from '../arguments/command.ts'
import { UsageError } from '../arguments/usage-error.ts'
import { DataToolError } from '../backup/data-tool-error.ts'
import type { AdminServer } from '../connection/admin-request.ts'
import { type AdminTarget, adminServersOf } from '../connection/admin-target.ts'
import { loadConnectionSecurity } from '../connection/connection-security.ts'
import { connectionsMax, isSharedAddress } from '../connection/sightings.ts'
import type { Messages } from '../terminal/messages.ts'
import { askForMaintenance } from './maintenance-request.ts'
import { memberAddresses } from './member-addresses.ts'

type ReachedMember = AdminServer & { readonly agent: Agent; readonly serverId: number }

const oneConnection = { keepAlive: true, maxSockets: 1 }
const withPort = (own: string, port = 2181): string => (own.includes(':') ? own : `${own}:${port}`)

/**
 * Without an ID, a drain takes the only member that answers, and an undo one that is draining.
 * @throws UsageError if a drain has no ID and several members answer
 */
export async function reachMember(
  target: AdminTarget,
  { serverId, isUndo }: { readonly serverId: number | undefined; readonly isUndo: boolean },
  messages: Messages,
): Promise<ReachedMember> {
  const credentials = await loadConnectionSecurity(target.flags, process.env, messages.warn)
  const otherById = new Map<number, ReachedMember>()
  let failure: Failure | undefined
  const [address] = target.addresses
  const needsOnlyMember = serverId === undefined && !isUndo
  const search = async (where: readonly AdminServer[]): Promise<ReachedMember | undefined> => {
    const servers = new Set(where)
    for (let turn = 0; turn < (otherById.size > 1 ? connectionsMax : 16); turn++)
      for (const server of servers) {
        const agent = new (server.url.protocol === 'https:' ? HttpsAgent : Agent)(oneConnection)
        try {
          const drain = await askForMaintenance({ ...server, agent }, 'GET /v1/drain')
          const found = { ...server, agent, serverId: drain.serverId }
          const isOwn =
            address && drain.address && withPort(drain.address) === formatHostPort(address)
          const isCandidate = isOwn || (isUndo && drain.state !== 'active')
          if (serverId === undefined ? isCandidate : drain.serverId === serverId) return found
          otherById.set(drain.serverId, found)
        } catch (error) {
          failure = error as Failure
          // A balancer may have chosen a member that is down or starting. Other failures would recur.
          const { code, status } = (failure.cause ?? {}) as { code?: string; status?: number }
          if (!code?.startsWith('ECONN') && status !== 503) servers.delete(server)
        }
        agent.destroy()
        if (needsOnlyMember && otherById.size > 1) return undefined
      }
    return undefined
  }
  const found = await search(await adminServersOf(target, messages, credentials))
  if (found) return found
  const [other] = otherById.values()
  if (other === undefined) throw failure!
  // The members behind one client address may each name an admin address of their own.
  const mayBeClientPort = address !== undefined && other.url.host !== formatHostPort(address)
  const isShared =
    otherById.size > 1 || (mayBeClientPort && (await isSharedAddress(address, credentials.tls)))
  if (serverId === undefined && !isShared) return other
  if (needsOnlyMember)
    throw new UsageError('Several members answer at the address in --server. Choose one with --id.')
  // A balancer that checks readiness no longer offers a drained member.
  const own = (isShared || isUndo) && (await memberAddresses(other)).get(serverId ?? -1)
  if (own) {
    const { servers: addresses } = parseConnectString(withPort(own, address?.port))
    const ownTarget = { ...target, addresses, direct: undefined }
    const direct = await adminServersOf(ownTarget, messages, credentials)
      // If a proxy ends TLS, the login must not go to the member's own port unencrypted.
      .then((all) => all.filter(({ url }) => ['https:', other.url.protocol].includes(url.protocol)))
      .then(search, (error: Failure) => void (failure = error))
    if (direct) return direct
  }
  const wanted = serverId === undefined ? 'a draining server' : `server ${serverId}`
  const message = `Nothing has changed, because ${wanted} did not answer at ${target.server}. Give its ID in --id, and its own address in --server. ${failure?.message ?? ''}`
  throw new DataToolError('SERVER_UNREACHABLE', message.trim())
}

export function drainOf(member: ReachedMember): Promise<Drain> {
  return fromMember(member, () => askForMaintenance(member, 'GET /v1/drain'))
}

export function beginDrain(member: ReachedMember, force: boolean): Promise<Drain> {
  const input = { query: { serverId: member.serverId }, body: { force } }
  return fromMember(member, () => askForMaintenance(member, 'POST /v1/drain', input))
}

export function undoDrain(member: ReachedMember): Promise<Drain> {
  const query = { serverId: member.serverId }
  return fromMember(member, () => askForMaintenance(member, 'DELETE /v1/drain', { query }))
}

/** Repeats a request on new connections until the member answers. Other members refuse a change with status 421. */
async function fromMember(member: ReachedMember, ask: () => Promise<Drain>): Promise<Drain> {
  for (let left = connectionsMax; left >= 0; left--) {
    const drain = await ask().catch((error: Error) => {
      if ((error.cause as { status?: number } | undefined)?.status !== 421) throw error
    })
    if (drain?.serverId === member.serverId) return drain
    member.agent.destroy()
  }
  const message = `The requests for server ${member.serverId} reached only other servers. Give its own address in --server.`
  throw new DataToolError('SERVER_UNREACHABLE', message)
}
