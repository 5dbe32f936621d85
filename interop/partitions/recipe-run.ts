/**
 * Runs kazoo's and Curator's recipes while their units move and servers are killed. The run is paced by progress, not by time: before
 * the first kill, while a server is down and after its return, every recipe must advance and every unit must move.
 */
import { cpSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { PartitionOperator } from '../../harness/partition-operator.ts'
import type { Consensus } from '../../harness/consensus.ts'
import type { EnsembleMember } from '../../harness/ensemble-member.ts'
import type { Ensemble } from '../../harness/ensemble.ts'
import { eventually } from '../../harness/wait.ts'
import { countOf, progressOf, recipes } from './journal.ts'
import { Movers } from './movers.ts'
import { hasSpreadLeaders, startPartitioned } from './partitioned-ensemble.ts'
import { libraries, Tenant, tenantUnits } from './tenant.ts'

export interface RecipeRunOptions {
  readonly consensus: Consensus
  /** The first and every other kill hits the root group's leader. */
  readonly killCount: number
}

export interface RecipeRunResult {
  readonly problems: readonly string[]
  readonly figures: ReadonlyMap<string, number>
  /** The directory with the journals, and the servers' logs and data. It is kept only if there are problems. */
  readonly keptAt: string
}

const roundsPerPhase = 3
const phaseTimeoutMs = 90_000

export async function runRecipes(options: RecipeRunOptions): Promise<RecipeRunResult> {
  const ensemble = await startPartitioned(options.consensus)
  const keptAt = mkdtempSync(join(tmpdir(), 'interop-partitions-'))
  const run = new RecipeRun(ensemble, keptAt)
  try {
    const problems = await run.run(options.killCount).catch((error: Error) => [error.message])
    const figures = run.figures()
    await run.kill()
    if (problems.length === 0) rmSync(keptAt, { recursive: true })
    else
      for (const { id, directory } of ensemble.members)
        cpSync(directory, join(keptAt, `server${id}`), { recursive: true })
    return { problems, figures, keptAt }
  } finally {
    await ensemble.dispose()
  }
}

class RecipeRun {
  readonly #ensemble: Ensemble
  readonly #operator: PartitionOperator
  readonly #tenants: readonly Tenant[]
  #movers: Movers | undefined
  #killCount = 0

  constructor(ensemble: Ensemble, directory: string) {
    this.#ensemble = ensemble
    this.#operator = new PartitionOperator(ensemble.connectString)
    this.#tenants = libraries.map((library) => new Tenant(library, directory))
  }

  async run(killCount: number): Promise<readonly string[]> {
    const { connectString } = this.#ensemble
    const { zk } = this.#operator
    await this.#operator.untilSettled(hasSpreadLeaders)
    for (const path of ['/tenants', ...tenantUnits]) await zk.create(path)
    for (const tenant of this.#tenants) await tenant.start(zk, connectString)
    await this.#operator.untilSettled()
    const movers = new Movers(this.#operator, connectString, tenantUnits)
    this.#movers = movers
    await this.#untilProgress('before the first kill')
    await this.#ensemble.killInTurn({
      killCount,
      roles: ['leader', 'follower'],
      whileDown: (victim) => {
        this.#killCount++
        return this.#untilProgress(`while ${victim.name} is down`)
      },
      afterRestart: (victim) => this.#untilRecovered(victim),
    })
    await Promise.all(this.#tenants.map((tenant) => tenant.finish()))
    await movers.stop()
    movers.assertRunning()
    await this.#operator.untilSettled()
    return (await Promise.all(this.#tenants.map((tenant) => tenant.problems(zk)))).flat()
  }

  figures(): ReadonlyMap<string, number> {
    const movers = this.#movers
    if (movers === undefined) return new Map()
    const entries = this.#tenants.flatMap((tenant) => tenant.entries())
    return new Map([
      ['kills', this.#killCount],
      ['disconnects', countOf(entries, 'disconnect', 'session')],
      ['moves', [...movers.countByUnit.values()].reduce((sum, count) => sum + count)],
      ['moves by the command', movers.commandCount],
      ['moves interrupted', movers.interruptedCount],
      ...this.#recipeCounts(),
    ])
  }

  async kill(): Promise<void> {
    const stopped = this.#movers?.stop()
    await Promise.all(this.#tenants.map((tenant) => tenant.kill()))
    await this.#operator.zk.close()
    await stopped
    await Promise.all(this.#ensemble.members.map((member) => member.kill()))
  }

  async #untilRecovered(victim: EnsembleMember): Promise<void> {
    await this.#untilProgress(`after the return of ${victim.name}`)
    const wait = { what: `the replicas of ${victim.name} to catch up`, timeoutMs: phaseTimeoutMs }
    await eventually(wait, async () => {
      const { groups } = await this.#operator.ask('overview', {})
      return groups.every(({ state }) => state === 'serving') || undefined
    })
  }

  /** A lost watch event stops a recipe for good, and so fails this wait. */
  async #untilProgress(phase: string): Promise<void> {
    const movers = this.#movers!
    const goalByName = new Map([
      ...this.#recipeCounts().map(([name, count]) => [name, count + roundsPerPhase] as const),
      ...[...movers.countByUnit].map(([unit, count]) => [unit, count + 1] as const),
    ])
    const lagging = (): readonly string[] =>
      [...this.#recipeCounts(), ...movers.countByUnit]
        .filter(([name, count]) => count < goalByName.get(name)!)
        .map(([name]) => name)
    const explain = (): string => `These did not advance or move: ${lagging().join(', ')}`
    await eventually({ what: `progress ${phase}`, timeoutMs: phaseTimeoutMs, explain }, () => {
      for (const each of [movers, ...this.#tenants]) each.assertRunning()
      return lagging().length === 0 || undefined
    })
  }

  #recipeCounts(): (readonly [string, number])[] {
    return this.#tenants.flatMap((tenant) => {
      const entries = tenant.entries()
      return recipes.map(
        (recipe) => [`${tenant.library} ${recipe}`, progressOf(entries, recipe)] as const,
      )
    })
  }
}
