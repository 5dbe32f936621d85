/** Formats the result of a run. */
import { formatUs } from './event-log.ts'
import { argumentsOf, type RunRequest } from './run-request.ts'
import type { SimulationResult } from './simulation.ts'
import { describeTopology } from './topology.ts'

/** A passing run takes one line. A failing run also shows the end of the event log, the violation and the command to replay it. */
export function reportRun(
  result: SimulationResult,
  request: RunRequest = { seed: result.seed, topology: {} },
): string {
  const { seed, hash, steps, virtualMs, replyCount, recoveryCount, violation } = result
  const summary = `seed ${seed}: ${describeTopology(result.topology)}, ${steps} steps, ${virtualMs} virtual ms, ${replyCount} replies, ${recoveryCount} recoveries, ${result.leaderCount} leaders, event log ${hash}`
  if (violation === undefined) return summary
  const { drill } = violation
  const replay = drill === undefined ? request : { ...request, faultNames: [drill] }
  return [
    summary,
    ...violation.tail.map((line) => `  ${line}`),
    `FAILED: ${violation.checker} at step ${violation.step}, ${formatUs(violation.atUs)} ms: ${violation.message}`,
    `replay: quorate simulate ${argumentsOf(replay).join(' ')} --trace`,
  ].join('\n')
}
