/** The servers of a recovery drill, and their form without partitioning. */
import { parseMembership } from '@quorate/consensus/quorum/parse-membership'
import { standardCheckers } from '../checkers/standard-checkers.ts'
import { PeerMessageTap } from '../network/peer-message-tap.ts'
import type { BedOptions } from '../partitions/bed/bed-options.ts'
import type { ScriptedClient } from '../partitions/bed/scripted-client.ts'
import { Runner } from '../runner.ts'
import { Ensemble } from '../server/ensemble.ts'
import { createEnsembleMember, timingOf } from '../server/ensemble-member-factory.ts'
import type { EnsembleServer } from '../server/ensemble-server.ts'
import { EnsembleFleet } from '../server/fleet.ts'
import type { SimulationResult } from '../simulation-result.ts'
import type { Topology } from '../topology.ts'

export type DrillBedOptions = Required<
  Omit<BedOptions, 'spareCount' | 'isStandalone' | 'groups' | 'isQuiet' | 'partitions' | 'disk'>
>

export interface DrillBed extends Runner {
  /** The only group, or the root group. */
  readonly root: Ensemble
  /** One node in each group. */
  readonly paths: readonly string[]
  /** Starts the servers and runs the script. */
  play(script: () => Promise<void>): Promise<SimulationResult>
  /** @param among the servers with the client's history. Default: all. */
  createPaths(client: ScriptedClient, among?: readonly EnsembleServer[]): Promise<void>
  /** The server's running replica of each group. */
  replicasOn(server: EnsembleServer): readonly EnsembleServer[]
  /** Waits until all replicas are in sync, and checks their nodes. */
  settle(): Promise<void>
}

export class PlainDrillBed extends Runner implements DrillBed {
  readonly root: Ensemble
  readonly paths: readonly string[] = ['/shared']
  readonly #topology: Topology

  constructor(options: DrillBedOptions) {
    super(options)
    const { consensus, voterCount, observerCount, settings } = options
    const timing = timingOf(settings)
    this.#topology = { isStandalone: false, voterCount, observerCount, spareCount: 0 }
    this.checkers.add(standardCheckers({ ...timing, consensus, livenessBoundMs: Infinity }))
    this.checkers.add(options.createGroupCheckers())
    if (consensus !== 'zab') this.network.tap = new PeerMessageTap(this.world)
    this.root = new Ensemble(this.world, this.network, {
      ...timing,
      ...this.#topology,
      consensus,
      parse: parseMembership,
      createMember: createEnsembleMember,
      fixedSettings: settings,
    })
  }

  async play(script: () => Promise<void>): Promise<SimulationResult> {
    await this.run(() => {
      for (const server of this.root.servers) server.start()
      return script()
    })
    return this.resultOf(this.#topology)
  }

  createPaths(client: ScriptedClient): Promise<void> {
    return client.ensure(this.paths)
  }

  replicasOn(server: EnsembleServer): readonly EnsembleServer[] {
    return [server]
  }

  async settle(): Promise<void> {
    const fleet = new EnsembleFleet(this.root)
    await this.until(() => (fleet.isSettled() ? undefined : 'the servers have not converged'))
    fleet.settle()
  }
}
