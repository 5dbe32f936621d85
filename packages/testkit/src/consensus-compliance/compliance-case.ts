import type { EngineUnderTest } from './engine-ensemble.ts'

/** One requirement for an engine. */
export interface CaseDefinition {
  /** A sentence that is true of an engine that complies. */
  readonly name: string
  /** The smallest ensemble in which it can be tested. */
  readonly serverCount: number
  /** @throws ComplianceViolation or an AssertionError */
  run(engine: EngineUnderTest): void
}
