/**
 * The compliance suite of consensus engines: what packages/consensus/src/engine/terms.ts promises, as cases that an engine passes or not.
 * The invariants of {@link Agreement} and {@link ObservedServer} are checked in all of them.
 */
import type { CaseDefinition } from './compliance-case.ts'
import { confirmationCases } from './confirmation-cases.ts'
import { durabilityCases } from './durability-cases.ts'
import type { EngineUnderTest } from './engine-ensemble.ts'
import { learnerCases } from './learner-cases.ts'
import { livenessCases } from './liveness-cases.ts'
import { orderCases } from './order-cases.ts'
import { randomCases } from './random-cases.ts'
import { termCases } from './term-cases.ts'

/** One requirement for a consensus engine. Register it as a test with any runner. */
export interface ComplianceCase {
  readonly name: string
  /**
   * Runs the case.
   * @throws Error that describes the violation if the engine does not comply
   */
  readonly run: () => void
}

/** The compliance cases for one engine. */
export interface ComplianceSuite {
  readonly cases: readonly ComplianceCase[]
  /** The cases that do not apply to this engine, each with the reason. */
  readonly notApplicable: readonly { readonly name: string; readonly reason: string }[]
}

export interface ComplianceOptions {
  /** The range of seeds for the randomized cases, with one run per seed. Default 1 to 20. */
  readonly seeds?: { readonly first: number; readonly last: number }
}

const defaultSeeds = { first: 1, last: 20 }

/**
 * Returns the cases that check an engine against the consensus interface. Every case also checks
 * total order, durability, and that each epoch has one leader.
 */
export function consensusCompliance(
  engine: EngineUnderTest,
  { seeds = defaultSeeds }: ComplianceOptions = {},
): ComplianceSuite {
  const definitions: readonly CaseDefinition[] = [
    ...orderCases,
    ...durabilityCases,
    ...termCases,
    ...learnerCases,
    ...confirmationCases,
    ...livenessCases,
    ...randomCases(seeds),
  ]
  const applies = ({ serverCount }: CaseDefinition): boolean => serverCount <= engine.serverCountMax
  return {
    cases: definitions
      .filter(applies)
      .map((definition) => ({ name: definition.name, run: () => definition.run(engine) })),
    notApplicable: definitions
      .filter((definition) => !applies(definition))
      .map(({ name, serverCount }) => ({
        name,
        reason: `it needs ${serverCount} servers, and ${engine.name} supports at most ${engine.serverCountMax}`,
      })),
  }
}
