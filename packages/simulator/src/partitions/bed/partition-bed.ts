/**
 * A simulated partitioned ensemble under all checkers, driven by a script.
 *
 *     const bed = new PartitionBed({ groups: 2 })
 *     const result = await bed.play(async () => {
 *       const client = bed.connect()
 *       await client.ensure(['/units', '/units/a'])
 *       await bed.move('/units/a', 2)
 *     })
 */
import type { StepObserver } from '@quorate/partition/control/steps'
import type { GroupId } from '@quorate/partition/model/records'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { ClientSettings } from '../../client/client-process.ts'
import { Runner } from '../../runner.ts'
import type { SimulationResult } from '../../simulation-result.ts'
import type { Topology } from '../../topology.ts'
import { usPerMs } from '../../world.ts'
import type { CombinedChronicle } from '../model/combined-chronicle.ts'
import { PartitionedEnsemble } from '../partitioned-ensemble.ts'
import type { PartitionServer } from '../servers/partition-server.ts'
import { bedDefaults, type BedOptions, topologyOf } from './bed-options.ts'
import type { ScriptedClient } from './scripted-client.ts'

export class PartitionBed extends Runner {
  readonly ensemble: PartitionedEnsemble
  readonly servers: readonly PartitionServer[]
  /** What the groups have committed so far. */
  readonly chronicle: CombinedChronicle
  /** The writes to connections with other servers, by the name of the sending server. */
  readonly peerMessageCounts: Map<string, number>
  /** The transactions that each group has committed. */
  readonly commitCounts: Map<GroupId, number>
  /** Callbacks that run on any server before each step of moving a subtree or closing a session. */
  readonly stepObservers: Set<StepObserver>
  readonly #topology: Topology

  constructor(asked: Partial<BedOptions> = {}) {
    const options = { ...bedDefaults, ...asked }
    super(options)
    this.#topology = topologyOf(options)
    this.ensemble = new PartitionedEnsemble(this, options)
    this.servers = this.ensemble.machines
    this.chronicle = this.ensemble.chronicle
    this.peerMessageCounts = this.ensemble.traffic.messageCounts
    this.commitCounts = this.chronicle.commitCounts
    this.stepObservers = this.ensemble.stepObservers
  }

  /** Starts the servers and runs the script. */
  async play(script: () => Promise<void>): Promise<SimulationResult> {
    await this.run(async () => {
      for (const server of this.servers) server.start()
      await script()
    })
    for (const server of this.servers) server.reportCounters()
    return this.resultOf(this.#topology)
  }

  /** Starts a client with a session of its own. */
  connect(settings: Partial<ClientSettings> = {}): ScriptedClient {
    const client = this.ensemble.createClient(settings)
    client.process.start()
    return client
  }

  leaderOf(group: GroupId): PartitionServer | undefined {
    return this.ensemble.leaderOf(group)
  }

  lag(...delay: Parameters<PartitionedEnsemble['lag']>): void {
    this.ensemble.lag(...delay)
  }

  requestMove(unit: string, to: GroupId, server: PartitionServer | undefined): void {
    server?.requestMove(unit, to)
  }

  endSession(session: SessionId): void {
    this.ensemble.endSession(session)
  }

  /** Moves a subtree to another replication group. Resolves when that group owns it and the move is finished. */
  async move(unit: string, to: GroupId): Promise<void> {
    const { unitRecords } = this.chronicle
    let askedAtUs = -Infinity
    await this.until(() => {
      const record = unitRecords.get(unit)
      if (record?.move !== undefined) return `the move of ${unit} is ${record.move.phase}`
      if (this.chronicle.ownerOf(unit) === to) return undefined
      if (this.scheduler.nowUs - askedAtUs > 100 * usPerMs) {
        askedAtUs = this.scheduler.nowUs
        this.requestMove(unit, to, this.leaderOf(0))
      }
      return `${unit} has not begun to move to group ${to}`
    })
  }

  /** Waits until subtree moves and session closes have finished and all replicas are in sync, then checks every replica's nodes. */
  async settle(): Promise<void> {
    await this.until(() => this.ensemble.unfinishedWork())
    this.ensemble.settle()
  }
}
