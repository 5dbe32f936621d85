/** A Raft or Paxos ensemble in virtual time, with the reports of its servers. */
import {
  type ConsensusName,
  type EngineReport,
  type Membership,
  parseMembership,
  type ZabOptions,
} from '@quorate/consensus'
import { randomOf } from '../zab/random-run.ts'
import { type ZabServer, ZabWorld } from '../zab/zab-world.ts'

export const engines = ['raft', 'paxos'] as const

export function serverLine(id: number, role = 'participant'): string {
  return `server.${id}=s${id}:2888:3888:${role};2181`
}

export function votersOf(ids: readonly number[]): Membership {
  return parseMembership([...ids.map((id) => serverLine(id)), 'version=0'].join('\n'))
}

export interface EnsembleOptions extends Partial<ZabOptions> {
  readonly voters?: readonly number[]
  readonly seed?: number
}

export class Ensemble {
  readonly world: ZabWorld
  readonly servers: ZabServer[]
  readonly reports: (EngineReport & { readonly serverId: number })[] = []

  constructor(
    consensus: ConsensusName,
    { voters = [1, 2, 3], seed = 1, ...options }: EnsembleOptions = {},
  ) {
    const random = randomOf(seed)
    this.world = new ZabWorld({
      consensus,
      random,
      diskDelayMs: () => 2 + Math.floor(random() * 6),
      observer: {
        reported: (serverId, report) => this.reports.push({ ...report, serverId }),
      },
    })
    this.servers = voters.map((id) => this.world.add(id, votersOf(voters), options))
  }

  get leader(): ZabServer {
    const { leader } = this.world
    if (leader === undefined) throw new Error('no server leads')
    return leader
  }

  get followers(): ZabServer[] {
    return this.servers.filter((server) => server !== this.leader)
  }

  /** Starts those that are down, and runs until all of them serve in one epoch. */
  serve(servers: readonly ZabServer[] = this.servers): this {
    for (const server of servers) if (!server.isUp) server.start()
    this.world.runUntil(() =>
      servers.every(
        ({ term }) => term !== undefined && term.epoch === this.world.leader?.term?.epoch,
      ),
    )
    return this
  }

  /** Runs until the servers have applied a new transaction. */
  write(servers: readonly ZabServer[] = this.servers): number {
    const zxid = this.leader.submit('write')
    this.world.runUntil(() => servers.every(({ history }) => history.applied.at(-1)?.zxid === zxid))
    return zxid
  }

  reported(serverId: number, code: string): string | undefined {
    return this.reports.find((report) => report.serverId === serverId && report.code === code)
      ?.message
  }
}
