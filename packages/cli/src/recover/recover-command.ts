/** `quorate recover`: plans and performs the recovery of an ensemble that has lost a majority of its voters. */
import { printableJson } from '@quorate/log'
import { readCommandLine } from '../arguments/command-line.ts'
import { checkLost } from './lost-servers.ts'
import { commitRecovery, lockSurvivors } from './commit.ts'
import { commitLines, commitToJson } from './commit-text.ts'
import { planToJson } from './plan-json.ts'
import { reportOf } from './plan-report.ts'
import { planLines } from './plan-text.ts'
import { parseRecoverArguments, type RecoverArguments } from './recover-arguments.ts'
import { RecoverError } from './recover-error.ts'
import { checkHistories, planRecovery, type RecoveryPlan } from './recovery-plan.ts'
import { checkStopped, locateSurvivor, surveySurvivor } from './survivor.ts'
import { printing, StandardOutput, type TextOutput } from '../terminal/text-output.ts'

const usage = `usage: quorate recover --plan   SURVIVOR... [--list N] [--json]
       quorate recover --commit --yes SURVIVOR... [--json]

Rebuilds an ensemble that has permanently lost a majority of its voters. Stop
every server whose data survived, and list each one (or a local copy of its
files) as a SURVIVOR in one of these forms:

  ZOO.CFG                      its configuration file, which locates its data
  ZOO.CFG:DATADIR[:LOGDIR]     its configuration file, with the data elsewhere
  --data-dir DATADIR[:LOGDIR]  its data only; you then edit its zoo.cfg yourself

options
  --plan      change nothing; show each survivor's history, which history is
              best, which writes may be lost, and what --commit would do
  --commit    make the survivors a new ensemble with the best history, in a later
              epoch; changed files are backed up in DATADIR/recover-EPOCH/before
  --yes       confirm --commit (required)
  --dry-run   with --commit, show only the plan
  --list N    list at most N transactions per survivor (default 20)
  --json      print one JSON object
  --help      print this help

exit codes
  0  the plan was printed, or the commit finished
  1  the recovery failed, or a server that was assumed lost is reachable
  2  invalid arguments
  3  a survivor's files are unusable, or a running server has locked them
  4  the survivors still form a quorum; nothing was changed
`

const ExitCode = { done: 0, failed: 1, arguments: 2, survivor: 3, notNeeded: 4 } as const

/** @returns the exit code */
export async function run(
  args: readonly string[],
  output: TextOutput = new StandardOutput(),
): Promise<number> {
  const options = readCommandLine(
    { name: 'recover', usage, parse: parseRecoverArguments },
    args,
    output,
  )
  if (typeof options === 'number') return options
  return await printing(output, async () => {
    try {
      return await recover(options, output)
    } catch (error) {
      if (!(error instanceof RecoverError)) throw error
      output.notice(`quorate recover: ${error.message} (${error.code})`)
      return exitCodeOf(error)
    }
  })
}

async function recover(options: RecoverArguments, output: TextOutput): Promise<number> {
  const located = options.survivors.map(locateSurvivor)
  located.forEach(checkStopped)
  if (options.action === 'plan')
    return show(planRecovery(located.map(surveySurvivor)), options, output)
  const locks = lockSurvivors(located)
  try {
    // Read the survivors again, because a server may have run before the locks were taken.
    const survivors = options.survivors.map(locateSurvivor).map(surveySurvivor)
    const plan = planRecovery(survivors)
    if (plan.hasQuorum) return show(plan, options, output)
    checkHistories(plan)
    await checkLost(plan.lost)
    await commitRecovery(plan)
    if (options.wantsJson) output.line(printableJson(commitToJson(plan)))
    else for (const line of commitLines(plan)) output.line(line)
    return ExitCode.done
  } finally {
    locks.release()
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

function exitCodeOf({ code }: RecoverError): number {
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
