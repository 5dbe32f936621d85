/** `quorate recover` for a partitioned ensemble. */
import { printableJson } from '@quorate/log'
import type { TextOutput } from '../../terminal/text-output.ts'
import { checkLost } from '../lost-servers.ts'
import type { RecoverArguments } from '../recover-arguments.ts'
import { RecoverError } from '../recover-error.ts'
import { checkHistories } from '../recovery-plan.ts'
import type { Survivor } from '../survivor.ts'
import { commitPartitioned } from './partitioned-commit.ts'
import { isLost, type PartitionedPlan, planPartitioned } from './partitioned-plan.ts'
import {
  partitionedCommitLines,
  partitionedCommitToJson,
  partitionedPlanLines,
  partitionedPlanToJson,
} from './partitioned-report.ts'

/**
 * The servers must be locked for a commit.
 * @returns whether a recovery is needed
 * @throws RecoverError
 */
export async function recoverPartitioned(
  servers: readonly Survivor[],
  { action, wantsJson, listedMax, acceptsLostUnits }: RecoverArguments,
  output: TextOutput,
): Promise<boolean> {
  const plan = planPartitioned(servers)
  if (action === 'plan' || !plan.isNeeded) {
    if (wantsJson) output.line(printableJson(partitionedPlanToJson(plan, listedMax)))
    else for (const line of partitionedPlanLines(plan, listedMax)) output.line(line)
    return plan.isNeeded
  }
  plan.groups.forEach(checkHistories)
  if (!acceptsLostUnits) checkUnits(plan)
  // The addresses of a data group's members are placeholders.
  await checkLost(plan.root.lost)
  await commitPartitioned(plan)
  if (wantsJson) output.line(printableJson(partitionedCommitToJson(plan)))
  else for (const line of partitionedCommitLines(plan)) output.line(line)
  return true
}

function checkUnits({ repairs }: PartitionedPlan): void {
  const [first, ...others] = repairs.repairedUnits.filter(isLost)
  if (first === undefined) return
  const more = others.length === 0 ? '' : `, nor of ${others.length} other units that --plan lists`
  throw new RecoverError(
    'RECOVER_UNITS_LOST',
    `No survivor is known to have a complete copy of ${printableJson(first.unit)}${more}. List every server that still has data, or restore a backup. To continue without that data, add --accept-lost-units.`,
  )
}
