/** `quorate recover`: plans and performs the recovery of an ensemble that has lost a majority of its voters. */
import { reportOf } from '@quorate/data-tools/recover/plan-report'
import { recoverServers, type Recovery } from '@quorate/data-tools/recover/recover-servers'
import { printableJson } from '@quorate/log/tools/printable-text'
import { type Command, defineCommand, type Failure } from '../arguments/command.ts'
import type { TextOutput } from '../terminal/text-output.ts'
import { commitLines, commitToJson } from './commit-text.ts'
import {
  partitionedCommitLines,
  partitionedCommitToJson,
  partitionedPlanLines,
  partitionedPlanToJson,
} from './partitioned-report.ts'
import { planToJson } from './plan-json.ts'
import { planLines } from './plan-text.ts'
import { type RecoverArguments, recoverSyntax } from './recover-arguments.ts'

const ExitCode = { done: 0, failed: 1, arguments: 2, survivor: 3, notNeeded: 4 } as const

export const run: Command = defineCommand(
  recoverSyntax,
  (options, _, output) => recover(options, output),
  exitCodeOf,
)

async function recover(options: RecoverArguments, output: TextOutput): Promise<number> {
  const recovery = await recoverServers(options)
  if (options.wantsJson) output.line(printableJson(jsonOf(recovery, options.listedMax)))
  else for (const line of linesOf(recovery, options.listedMax)) output.line(line)
  return recovery.outcome === 'needless' ? ExitCode.notNeeded : ExitCode.done
}

function linesOf({ plan, outcome }: Recovery, listedMax: number): readonly string[] {
  const isDone = outcome === 'committed'
  if ('groups' in plan)
    return isDone ? partitionedCommitLines(plan) : partitionedPlanLines(plan, listedMax)
  return isDone ? commitLines(plan) : planLines(reportOf(plan, listedMax))
}

function jsonOf({ plan, outcome }: Recovery, listedMax: number): object {
  const isDone = outcome === 'committed'
  if ('groups' in plan)
    return isDone ? partitionedCommitToJson(plan) : partitionedPlanToJson(plan, listedMax)
  return isDone ? commitToJson(plan) : planToJson(reportOf(plan, listedMax))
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
