/** `quorate recover`: plans and performs the recovery of an ensemble that has lost a majority of its voters. */
import { printableJson } from '@quorate/log'
import { type Command, defineCommand, type Failure } from '../arguments/command.ts'
import type { TextOutput } from '../terminal/text-output.ts'
import { checkLost } from './lost-servers.ts'
import { commitRecovery, lockSurvivors } from './commit.ts'
import { commitLines, commitToJson } from './commit-text.ts'
import { isPartitionedEnsemble } from './partitioned/group-replicas.ts'
import { recoverPartitioned } from './partitioned/recover-partitioned.ts'
import { planToJson } from './plan-json.ts'
import { reportOf } from './plan-report.ts'
import { planLines } from './plan-text.ts'
import { type RecoverArguments, recoverSyntax } from './recover-arguments.ts'
import { checkHistories, planRecovery, type RecoveryPlan } from './recovery-plan.ts'
import { checkStopped, locateSurvivor, surveySurvivor } from './survivor.ts'

const ExitCode = { done: 0, failed: 1, arguments: 2, survivor: 3, notNeeded: 4 } as const

export const run: Command = defineCommand(
  recoverSyntax,
  (options, _, output) => recover(options, output),
  exitCodeOf,
)

async function recover(options: RecoverArguments, output: TextOutput): Promise<number> {
  const located = options.survivors.map(locateSurvivor)
  located.forEach(checkStopped)
  const locks = options.action === 'plan' ? undefined : lockSurvivors(located)
  try {
    // Read the survivors again, because a server may have run before the locks were taken.
    const survivors = options.survivors.map(locateSurvivor).map(surveySurvivor)
    if (isPartitionedEnsemble(survivors))
      return (await recoverPartitioned(survivors, options, output))
        ? ExitCode.done
        : ExitCode.notNeeded
    const plan = planRecovery(survivors)
    if (options.action === 'plan' || plan.hasQuorum) return show(plan, options, output)
    checkHistories(plan)
    await checkLost(plan.lost)
    await commitRecovery(plan)
    if (options.wantsJson) output.line(printableJson(commitToJson(plan)))
    else for (const line of commitLines(plan)) output.line(line)
    return ExitCode.done
  } finally {
    locks?.release()
  }
}

function show(
  plan: RecoveryPlan,
  { listedMax, wantsJson }: RecoverArguments,
  output: TextOutput,
): number {
  const report = reportOf(plan, listedMax)
  if (wantsJson) output.line(printableJson(planToJson(report)))
  else for (const line of planLines(report)) output.line(line)
  return plan.hasQuorum ? ExitCode.notNeeded : ExitCode.done
}

function exitCodeOf({ code }: Failure): number {
  switch (code) {
    case 'RECOVER_SURVIVOR_UNREADABLE':
    case 'RECOVER_SERVER_RUNS':
    case 'RECOVER_HISTORY_DAMAGED':
      return ExitCode.survivor
    case 'RECOVER_CONTRADICTION':
    case 'RECOVER_MEMBERSHIP_UNKNOWN':
      return ExitCode.arguments
    default:
      return ExitCode.failed
  }
}
