/** Opens links to the groups on other servers, and warns about a server that appears not to be partitioned, or is too old. */
import type { Dialling, DialListener } from '@quorate/consensus/engine/peer-link'
import type { HostPort } from '@quorate/protocol/peer/host-port'
import type { PeerDriver } from '@quorate/replica/composition/server-driver'
import { peerTooOld } from '@quorate/consensus/parts/peers/old-peer'
import { ReportLimiter } from '@quorate/consensus/parts/report-limiter'
import { type GroupId, rootGroup } from '../../model/records.ts'
import type { Environment } from '../../ports/environment.ts'
import { LinkDial } from './link-dial.ts'
import type { LinkKind } from '../local-replicas.ts'

export interface LinkTarget {
  readonly kind: LinkKind
  readonly group: GroupId
  readonly serverId: number
  /** Absent for the root group. */
  readonly layoutId?: number
  /** Where the server's quorum port is. Default: where the root group's membership says. */
  readonly addresses?: readonly HostPort[]
}

export interface LinkDiallerParts {
  readonly environment: Pick<Environment, 'clock' | 'report' | 'serverId'>
  /** The root group's driver, which finds a server's quorum port in the root's membership. Undefined on a standalone server. */
  readonly peers: Pick<PeerDriver, 'dial' | 'dialChanges'> | undefined
  /** How long a peer may take to answer the preamble. */
  readonly timeoutMs: number
}

/** A server that is stopping also leaves a preamble unanswered, but not this often in a row. */
const ignoredCountToWarn = 5
/** The counts are forgotten when there are more servers than this. */
const serverCountMax = 1_024

export class LinkDialler {
  readonly #parts: LinkDiallerParts
  readonly #reports: ReportLimiter
  readonly #ignoredCountByServerId = new Map<number, number>()

  constructor(parts: LinkDiallerParts) {
    this.#parts = parts
    this.#reports = new ReportLimiter(parts.environment)
  }

  dial(target: LinkTarget, listener: DialListener): Dialling {
    const { kind, group, serverId, layoutId = 0, addresses = [] } = target
    const { environment, peers, timeoutMs } = this.#parts
    if (peers === undefined)
      return environment.clock.after(0, () => listener.failed('this server is standalone'))
    return new LinkDial(
      {
        environment,
        timeoutMs,
        preamble: { kind, group, serverId: environment.serverId, layoutId },
        versionRefused: () => this.#reports.report(peerTooOld(serverId)),
        connect: (connecting) =>
          kind === 'changes' && peers.dialChanges !== undefined
            ? peers.dialChanges(serverId, connecting)
            : peers.dial('quorum', serverId, connecting, addresses),
        ignored: () => {
          if (kind === 'quorum' && group === rootGroup) this.#ignored(serverId)
        },
      },
      {
        opened: (link) => {
          this.#ignoredCountByServerId.delete(serverId)
          return listener.opened(link)
        },
        failed: (reason) => listener.failed(reason),
      },
    )
  }

  #ignored(serverId: number): void {
    const counts = this.#ignoredCountByServerId
    if (counts.size >= serverCountMax) counts.clear()
    const count = (counts.get(serverId) ?? 0) + 1
    counts.set(serverId, count % ignoredCountToWarn)
    if (count < ignoredCountToWarn) return
    this.#parts.environment.report({
      level: 'warn',
      code: 'PARTITION_PEER_MISMATCH',
      message: `Server ${serverId} keeps closing the connections of this partitioned server without an answer. Check its log, and set the same quorate.partitions on every member. Apache ZooKeeper cannot be a member of a partitioned ensemble.`,
      fields: { serverId },
    })
  }
}
