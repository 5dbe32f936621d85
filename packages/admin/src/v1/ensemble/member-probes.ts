/** Asks the other members for their state with `srvr`, which Apache ZooKeeper answers too. */
import type { ConnectionOptions } from 'node:tls'
import type { HostPort } from '@quorate/protocol/peer/host-port'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { ServerConfig } from '@quorate/config/server-config'
import type { Member } from '@quorate/consensus/quorum/member'
import { readTlsClientOptions } from '@quorate/security/tls/client-options'
import type { ObservedRole } from '@quorate/server/features/diagnosis/role-periods'
import type { ServerParts } from '@quorate/server/features/index'
import {
  askWord,
  parseSrvr,
  probeMember,
  type ServingMember,
} from '@quorate/server/four-letter-words/probe-member'
import { askMember } from './ask-member.ts'
import { MemberPoll } from './member-poll.ts'

export interface ProbeResult extends Pick<
  ServingMember,
  | 'notReady'
  | 'laggingIds'
  | 'failureTolerance'
  | 'degradedGroupCount'
  | 'dataProblems'
  | 'repairCount'
  | 'memory'
  | 'disk'
> {
  readonly role: ObservedRole
  readonly version?: string
  readonly zxid?: Zxid
  /** This server's zxid when the answer arrived, so that the two can be compared. */
  readonly ownZxid?: Zxid
  readonly connectionCount?: number
  readonly problem?: string
}

const resultAgeMsMax = 3_000
const tlsAgeMsMax = 60_000
/** Other failures, such as a refused certificate, say nothing about the member's state. */
const unreachablePattern = /^(connection refused|no answer within|unknown host|connect E)/
const wildcardPattern = /^(0\.0\.0\.0|[0:]*)$/

export class MemberProbes {
  readonly #config: ServerConfig
  readonly #poll = new MemberPoll<ProbeResult>(async (member, parts) => {
    const result = await this.#probe(member, parts)
    if (result.role !== 'unknown')
      parts.views.diagnosis.records.memberProbed(member.id, result.role)
    return { ...result, ownZxid: parts.core.inspection.replica.lastZxid }
  })
  #tls: { readonly atMs: number; readonly options: Promise<ConnectionOptions> } | undefined

  constructor(config: ServerConfig) {
    this.#config = config
  }

  /** Probes the members whose result is old, and waits briefly for them. */
  refresh(parts: ServerParts): Promise<void> {
    return this.#poll.refresh(parts)
  }

  /** Undefined if there is no recent result. */
  resultOf(serverId: number): ProbeResult | undefined {
    return this.#poll.resultOf(serverId, resultAgeMsMax)
  }

  /** Sends a word to a member's client port. @returns undefined if there is no answer */
  async ask(member: Member, word: Parameters<typeof askWord>[1]): Promise<string | undefined> {
    const address = clientAddressOf(member)
    if (address === undefined) return undefined
    if (member.clientAddress !== undefined) return (await askWord(address, word)).text
    const tls = await this.#tlsOptions().catch(() => undefined)
    return tls && (await askWord(address, word, tls)).text
  }

  async #probe(member: Member, parts: ServerParts): Promise<ProbeResult> {
    const address = clientAddressOf(member)
    if (address === undefined) return await probeQuorumPort(member, parts)
    let tls: ConnectionOptions | undefined
    try {
      tls = member.clientAddress === undefined ? await this.#tlsOptions() : undefined
    } catch {
      // The cause names files of this server, and users who are not administrators can read this text.
      const problem = "Its client port needs TLS, and this server's ssl.* stores are unusable."
      return { role: 'unknown', problem }
    }
    const probe = await probeMember(address, tls)
    if (probe.state === 'not-serving') return { ...probe, role: 'looking' }
    if (probe.state === 'unreachable') {
      const role = unreachablePattern.test(probe.reason) ? 'unreachable' : 'unknown'
      return { role, problem: `Cannot ask its client port: ${probe.reason}.` }
    }
    // The probe itself was one of the connections.
    const others = Math.max(0, probe.connectionCount - 1)
    return { ...probe, connectionCount: others }
  }

  /** The stores are read again from time to time, because certificates are renewed. */
  #tlsOptions(): Promise<ConnectionOptions> {
    const nowMs = performance.now()
    if (this.#tls === undefined || nowMs - this.#tls.atMs > tlsAgeMsMax)
      this.#tls = { atMs: nowMs, options: tlsOptionsOf(this.#config) }
    return this.#tls.options
  }
}

/** Only Quorate answers there, so a failure says nothing about the member's state. */
async function probeQuorumPort({ id }: Member, parts: ServerParts): Promise<ProbeResult> {
  const answer = await askMember(parts, id, { type: 'srvr' })
  const probe = typeof answer === 'string' ? undefined : parseSrvr(answer.text)
  if (probe?.state === 'serving') return probe
  if (probe?.state === 'not-serving') return { ...probe, role: 'looking' }
  const problem = `It does not answer on its quorum port, and the line server.${id} has no client port.`
  return { role: 'unknown', problem }
}

/** A probe is a TLS client with this server's own `ssl.*` settings. */
async function tlsOptionsOf({ clientTls }: ServerConfig): Promise<ConnectionOptions> {
  const options = await readTlsClientOptions(clientTls?.tls ?? {})
  const checksName = clientTls?.tls.verifiesServerHostname ?? true
  return checksName ? options : { ...options, checkServerIdentity: () => undefined }
}

/** Prefers the plaintext port. A member that listens on all addresses is reached at the host of its quorum port. */
export function clientAddressOf(member: Member): HostPort | undefined {
  const address = member.clientAddress ?? member.secureClientAddress
  if (address === undefined || !wildcardPattern.test(address.host)) return address
  return { host: member.quorumAddresses[0]!.host, port: address.port }
}
