/** Logs the terms of a member, and keeps the figures that the four-letter words show of them. */
import type { LogCode, Role } from '@quorate/consensus'
import type { ServerReplica, TermObserver } from '@quorate/replica'
import { monotonicMs } from '../event-loop/monotonic-ms.ts'
import type { LogSink } from '../logging/server-log.ts'
import { MemberMeters } from './member-meters.ts'
import { ProposalSizes } from './proposal-sizes.ts'

export interface TermRecordParts {
  readonly serverId: number
  readonly log: LogSink<LogCode>
  readonly replica: () => ServerReplica
}

export class TermRecord implements TermObserver {
  readonly meters: MemberMeters = new MemberMeters(monotonicMs)
  readonly proposalSizes: ProposalSizes = new ProposalSizes()
  readonly #parts: TermRecordParts
  #startedAtMs = 0
  /** The count of applied transactions when this server began to lead; undefined while it does not lead. */
  #commitCountAtLead: number | undefined
  #earlierLeaderCommitCount = 0

  constructor(parts: TermRecordParts) {
    this.#parts = parts
  }

  /** When the last term began, on the monotonic clock. */
  get startedAtMs(): number {
    return this.#startedAtMs
  }

  /** Transactions that this server committed as a leader, in all its terms. */
  get leaderCommitCount(): number {
    const count = this.#commitCount
    return this.#earlierLeaderCommitCount + count - (this.#commitCountAtLead ?? count)
  }

  get #commitCount(): number {
    return this.#parts.replica().inspection.counters()['commit_count'] ?? 0
  }

  /** A transaction of this length was appended to the log. */
  appended(lengthBytes: number): void {
    if (this.#parts.replica().state === 'leading') this.proposalSizes.record(lengthBytes)
  }

  termStarted(role: Role, epoch: number, leaderId: number): void {
    const { serverId, log, replica } = this.#parts
    const { state } = replica()
    this.#startedAtMs = monotonicMs()
    this.meters.termStarted(state)
    if (state === 'leading') this.#commitCountAtLead = this.#commitCount
    const whom = leaderId === serverId ? '' : ` server ${leaderId}`
    log.write({
      level: 'info',
      code: 'TERM_STARTED',
      message: `Server ${serverId} is ${role}${whom} in epoch ${epoch}.`,
      fields: { role, epoch, leaderId },
    })
  }

  termEnded(): void {
    this.meters.termEnded()
    this.#earlierLeaderCommitCount = this.leaderCommitCount
    this.#commitCountAtLead = undefined
  }
}
