/** Assertions of internal invariants. They stay on in production: a wrong replica is worse than a stopped one. */
import { reportViolation } from './code-probes.ts'

/** An internal invariant does not hold. This is a bug in Quorate, never the result of bad input. */
export class InvariantError extends Error {
  override readonly name = 'InvariantError'
  readonly code = 'INVARIANT_VIOLATED'
}

/**
 * @param invariant what should hold, as a constant string, so that a passing check allocates nothing
 * @param found the values that violate it, such as two zxids
 * @throws InvariantError when the condition is false
 */
export function assertInvariant(
  condition: boolean,
  invariant: string,
  found?: unknown,
  other?: unknown,
): asserts condition {
  if (!condition) throw violation(invariant, [found, other])
}

function violation(invariant: string, values: readonly unknown[]): InvariantError {
  const shown = values.filter((value) => value !== undefined).map(String)
  const detail = shown.length === 0 ? '' : ` (found ${shown.join(' and ')})`
  const error = new InvariantError(
    `Internal invariant violated: ${invariant}${detail}. Please report this bug.`,
  )
  reportViolation(error)
  return error
}
