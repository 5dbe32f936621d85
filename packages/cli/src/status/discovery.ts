/** Learns the members of an ensemble, and their client addresses, from one of them. */
import { ZooKeeper, ZooKeeperError } from '@quorate/client'
import { formatHostPort, type HostPort, isWildcardHost } from '@quorate/protocol/peer/host-port'
import type { Member } from '@quorate/consensus/quorum/member'
import type { Membership } from '@quorate/consensus/quorum/membership'
import { parseMembership } from '@quorate/consensus/quorum/parse-membership'
import { askWord } from '@quorate/server/four-letter-words/probe-member'
import { causeWithCode, clientSecurityOf, currentDigest } from '../connection/login.ts'
import type { ConnectionSecurity } from '../connection/security-options.ts'
import { tlsConnectOptions } from '../connection/tls-diagnosis.ts'

export interface Discovery {
  /** The server that was asked. */
  readonly address: HostPort
  readonly serverId: number
  readonly membership: Membership
}

/**
 * Tries the word `conf`, which is not in the default whitelist, and then reads `/zookeeper/config` in a short session.
 * @throws Error with the reason
 */
export async function discover(
  address: HostPort,
  security: ConnectionSecurity,
  timeoutMs: number,
  isDraining: boolean,
): Promise<Discovery> {
  const tls = security.tls && tlsConnectOptions(address, security.tls)
  const { text = '' } = await askWord(address, 'conf', tls, timeoutMs)
  const [, id, lines] = /^serverId=(\d+)$[^]*^membership: \n([^]+)/m.exec(text) ?? []
  if (lines === undefined && isDraining) throw new Error('a draining server opens no session')
  const { serverId, config } =
    lines === undefined
      ? await inShortSession(address, security, timeoutMs, readConfig)
      : { serverId: Number(id), config: lines }
  const membership = parseMembership(config, { multiAddressEnabled: true })
  // A session id holds only the lowest byte of the server id.
  const ids = [...membership.memberById.keys()]
  const fullId = ids.includes(serverId) ? serverId : ids.find((one) => one % 256 === serverId)
  return { address, serverId: fullId ?? serverId, membership }
}

async function readConfig(zk: ZooKeeper, signal: AbortSignal) {
  const { config } = await zk.getConfig({ signal })
  return { config, serverId: Number(BigInt.asUintN(64, zk.sessionId!) >> 56n) }
}

/** @throws Error with the reason */
export async function inShortSession<Result>(
  address: HostPort,
  security: ConnectionSecurity,
  timeoutMs: number,
  work: (zk: ZooKeeper, signal: AbortSignal) => Promise<Result>,
): Promise<Result> {
  const { digest } = security
  const zk = new ZooKeeper(formatHostPort(address), {
    ...clientSecurityOf(security),
    readOnly: true,
    followConfig: false,
  })
  const signal = AbortSignal.timeout(timeoutMs)
  try {
    if (digest !== undefined) await zk.addAuth('digest', () => currentDigest(security)!, { signal })
    return await work(zk, signal)
  } catch (cause) {
    if (signal.aborted) throw new Error(`no session within ${timeoutMs} ms`, { cause })
    if (causeWithCode(cause, 'AuthFailed')) throw new Error('the login was rejected', { cause })
    if (digest !== undefined && causeWithCode(cause, 'NoAuth'))
      throw new Error('NoAuth: the password is wrong, or the user lacks the permission', { cause })
    throw cause instanceof ZooKeeperError ? new Error(cause.code, { cause }) : cause
  } finally {
    await zk.close({ signal })
  }
}

/**
 * The member's client address of the same kind (TLS or plaintext) as that of the queried server. If its `server.N` line has none,
 * members on separate hosts are assumed to use the same port.
 * @returns undefined if the address cannot be known
 */
export function clientAddressOf(
  member: Member,
  { address, serverId, membership }: Discovery,
  usesTls: boolean,
): HostPort | undefined {
  const { host } = member.quorumAddresses[0]!
  const isLinePort = membership.memberById.get(serverId)?.clientAddress?.port === address.port
  const named = usesTls
    ? (member.secureClientAddress ?? (isLinePort ? member.clientAddress : undefined))
    : member.clientAddress
  if (named !== undefined && !isWildcardHost(named.host)) return named
  if (isWildcardHost(host)) return undefined
  if (named !== undefined) return { host, port: named.port }
  const sharesHost = [...membership.memberById.values()].some(
    (other) => other !== member && other.quorumAddresses[0]!.host === host,
  )
  return sharesHost ? undefined : { host, port: address.port }
}
