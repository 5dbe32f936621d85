/** An ensemble of any engine in virtual time. */
import type { ConsensusName } from '../../src/engine/engine.ts'
import type { ZabOptions } from '../../src/zab/zab-ports.ts'
import { MemoryEnsemble } from '../world/memory-ensemble.ts'
import { membershipOf } from '../world/memberships.ts'
import type { MemoryServer } from '../world/memory-server.ts'
import { Prng } from '../../../simulator/src/prng.ts'

export const engines = ['raft', 'paxos'] as const

export interface EnsembleOptions extends Partial<ZabOptions> {
  readonly voters?: readonly number[]
  readonly observers?: readonly number[]
  readonly seed?: number
  readonly delayMs?: () => number
}

export class Ensemble {
  readonly world: MemoryEnsemble
  readonly servers: MemoryServer[]

  constructor(
    consensus: ConsensusName,
    {
      voters = [1, 2, 3],
      observers = [],
      seed = 1,
      delayMs = () => 1,
      ...options
    }: EnsembleOptions = {},
  ) {
    const prng = new Prng(`${seed}`)
    this.world = new MemoryEnsemble({
      consensus,
      delayMs,
      random: () => prng.next(),
      diskDelayMs: () => prng.between(2, 7),
    })
    this.servers = this.world.addAll(
      [...voters, ...observers],
      membershipOf({ voters, observers }),
      options,
    )
  }

  get leader(): MemoryServer {
    const { leader } = this.world
    if (leader === undefined) throw new Error('no server leads')
    return leader
  }

  get followers(): MemoryServer[] {
    return this.servers.filter((server) => server !== this.leader)
  }

  /** Starts those that are down, and runs until all of them serve in one epoch. */
  serve(servers: readonly MemoryServer[] = this.servers): this {
    for (const server of servers) if (!server.isUp) server.start()
    this.world.runUntil(() =>
      servers.every(
        ({ term }) => term !== undefined && term.epoch === this.world.leader?.term?.epoch,
      ),
    )
    return this
  }

  /** Runs until the servers have applied a new transaction. */
  write(servers: readonly MemoryServer[] = this.servers): number {
    const zxid = this.leader.submit('write')
    this.world.runUntil(() => servers.every(({ ledger }) => ledger.applied.at(-1)?.zxid === zxid))
    return zxid
  }

  /** Holds back everything that the server sends and is sent, while its connections stay open. */
  isolate({ id }: MemoryServer): void {
    for (const other of this.servers) {
      this.world.hold(id, other.id)
      this.world.hold(other.id, id)
    }
  }

  reconnect({ id }: MemoryServer): void {
    for (const other of this.servers) {
      this.world.release(id, other.id)
      this.world.release(other.id, id)
    }
  }

  reported(serverId: number, code: string): string | undefined {
    return this.world.reports.find((report) => report.serverId === serverId && report.code === code)
      ?.message
  }
}
