/**
 * An ensemble of engines with their network and disks, in virtual time. Bytes between two servers arrive in order after a delay, disk
 * operations complete after a delay, and a crash loses what was not fsynced.
 */
import type { EngineName, PeerPort } from '../../src/engine/engine.ts'
import type { Proposal, Term } from '../../src/engine/terms.ts'
import type { Membership } from '../../src/quorum/membership.ts'
import type { ZabOptions } from '../../src/zab/zab-ports.ts'
import { setProbeListener } from '@quorate/protocol/platform/code-probes'
import { MemoryServer } from './memory-server.ts'
import { MemoryLedger } from './memory-ledger.ts'
import { MemoryNetwork } from './memory-network.ts'
import type { EngineReport } from '../../src/engine/engine-ports.ts'

export interface EnsembleObserver {
  reported?(serverId: number, report: EngineReport): void
  /** Bytes were written to the connection with this number. */
  sent?(from: number, to: number, bytes: Uint8Array, connection: number): void
  /** A disk operation has completed. */
  completed?(serverId: number, operation: string): void
  termStarted?(serverId: number, term: Term): void
  termEnded?(serverId: number, reason: string): void
  delivered?(serverId: number, proposal: Proposal): void
  /** The engine has passed a request or an answer to its host. */
  hostCalled?(serverId: number, what: string): void
  membershipChanged?(serverId: number, text: string): void
}

/** Connections are refused, time out, are accepted and never answered, or are accepted and closed. */
export type PortFailure = 'refuses' | 'drops' | 'hangs' | 'closes'

export interface MemoryEnsembleOptions {
  /** The engine, from `createEngine`. Default: a bare `ZabEngine`. */
  readonly consensus?: EngineName | undefined
  readonly Ledger?: typeof MemoryLedger | undefined
  /** The random source of a server's engine. */
  readonly random?: (serverId: number) => number
  readonly observer?: EnsembleObserver
  /** The latency of a message. Default: 1 ms. */
  readonly delayMs?: () => number
  /** The latency of a disk operation. Default: that of a message. */
  readonly diskDelayMs?: () => number
  /** The offset at which a chunk of this length is split in two, or 0. */
  readonly splitAt?: (length: number) => number
}

export class MemoryEnsemble extends MemoryNetwork<MemoryServer> {
  /** Connections made so far. */
  connectionCount = 0
  /** The log events of all servers. */
  readonly reports: (EngineReport & { readonly serverId: number })[] = []
  /** Every link to these servers reports megabytes of queued output. */
  readonly congested = new Set<number>()
  /** Servers whose quorum port does not work, although their election port does. */
  readonly brokenQuorumPorts = new Map<number, PortFailure>()
  /** What a firewall does with new connections. */
  firewall: (from: number, to: number, port: PeerPort) => PortFailure | undefined = (_, to, port) =>
    port === 'quorum' ? this.brokenQuorumPorts.get(to) : undefined
  readonly consensus: EngineName | undefined
  readonly Ledger: typeof MemoryLedger
  readonly random: (serverId: number) => number
  readonly observer: EnsembleObserver
  readonly delayMs: () => number
  readonly diskDelayMs: () => number
  readonly splitAt: (length: number) => number
  /** The directions in which written bytes are held back, as `from>to`. */
  readonly #held = new Set<string>()

  constructor(options: MemoryEnsembleOptions = {}) {
    super()
    this.consensus = options.consensus
    this.Ledger = options.Ledger ?? MemoryLedger
    this.random = options.random ?? ((serverId) => (serverId % 10) / 10)
    this.observer = options.observer ?? {}
    this.delayMs = options.delayMs ?? (() => 1)
    this.diskDelayMs = options.diskDelayMs ?? this.delayMs
    this.splitAt = options.splitAt ?? (() => 0)
  }

  /** The engines check their costly invariants too, as they do in the simulator. Those assume a correct disk. */
  override step(): boolean {
    if (this.Ledger !== MemoryLedger) return super.step()
    const previous = setProbeListener(() => {})
    try {
      return super.step()
    } finally {
      setProbeListener(previous)
    }
  }

  add(id: number, membership: Membership, options: Partial<ZabOptions> = {}): MemoryServer {
    const server = new MemoryServer(this, id, membership, options)
    this.serverById.set(id, server)
    return server
  }

  addAll(
    ids: readonly number[],
    membership: Membership,
    options?: Partial<ZabOptions>,
  ): MemoryServer[] {
    return ids.map((id) => this.add(id, membership, options))
  }

  /** If several servers believe that they lead, the one with the highest epoch. */
  get leader(): MemoryServer | undefined {
    return this.servers
      .filter((it) => it.term?.role === 'leading')
      .toSorted((a, b) => b.term!.epoch - a.term!.epoch)[0]
  }

  /** Starts those of the servers that are down, and runs until all of them have a term. */
  serve(servers: readonly MemoryServer[] = this.servers, limitMs?: number): void {
    for (const server of servers) if (!server.isUp) server.start()
    this.runUntilServing(servers, limitMs)
  }

  runUntilServing(servers: readonly MemoryServer[] = this.servers, limitMs?: number): void {
    this.runUntil(() => servers.every(({ term }) => term !== undefined), limitMs)
  }

  hasReported(code: string): boolean {
    return this.reports.some((report) => report.code === code)
  }

  disconnect(a: number, b: number): void {
    this.serverById.get(a)?.breakLinks(b)
    this.serverById.get(b)?.breakLinks(a)
  }

  isHeld(from: number, to: number): boolean {
    return this.#held.has(`${from}>${to}`)
  }

  /** Holds back what `from` writes to `to`, until {@link release}. */
  hold(from: number, to: number): void {
    this.#held.add(`${from}>${to}`)
  }

  release(from: number, to: number): void {
    this.#held.delete(`${from}>${to}`)
    this.serverById.get(from)?.releaseLinks(to)
  }
}
