/** What the leader's policies in this folder need from a server, whichever engine it runs. */
import type { EngineOptions } from '../../engine/engine-options.ts'
import type { EnginePorts } from '../../engine/engine-ports.ts'
import type { LogSync } from '../log/log-sync.ts'
import type { ProposalWindow } from '../log/proposal-window.ts'
import type { GrantGate } from '../peers/grant-gate.ts'

export interface LeadingServer {
  readonly options: Omit<EngineOptions, 'electionHandshakeTimeoutMs' | 'saysAllAddresses'>
  readonly ports: Pick<EnginePorts, 'clock' | 'host' | 'memberships' | 'report'>
  readonly window: ProposalWindow
  readonly logSync: LogSync
  /** Undefined for Raft and Paxos, which admit no peer that cannot enforce grants. */
  readonly grants: GrantGate | undefined
}
