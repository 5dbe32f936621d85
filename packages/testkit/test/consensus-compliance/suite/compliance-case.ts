import type { EngineUnderTest } from './engine-ensemble.ts'
import { type EnsembleShape, ObservedEnsemble } from './observed-ensemble.ts'

/** One requirement for an engine. */
export interface CaseDefinition {
  /** A sentence that is true of an engine that complies. */
  readonly name: string
  /** The smallest ensemble in which it can be tested. */
  readonly serverCount: number
  /** @throws ComplianceViolation or an AssertionError */
  run(engine: EngineUnderTest): void
}

interface ServingCase {
  readonly name: string
  readonly shape: EnsembleShape
  readonly run: (ensemble: ObservedEnsemble) => void
}

/** A case that begins when every server of one ensemble serves. */
export function servingCase({ name, shape, run }: ServingCase): CaseDefinition {
  return {
    name,
    serverCount: shape.voters.length + (shape.observers?.length ?? 0),
    run(engine) {
      const ensemble = new ObservedEnsemble(engine, shape)
      ensemble.startAll()
      run(ensemble)
    },
  }
}
