/** A recovery plan with the additional details that its report shows. */
import { type UniqueTransactions, transactionsAfter } from './unique-transactions.ts'
import type { RecoveryPlan } from './recovery-plan.ts'
import type { Survivor } from './survivor.ts'

export interface PlanReport extends RecoveryPlan {
  /** The transactions that some survivors lack, starting with those of the chosen ledger. */
  readonly lone: readonly UniqueTransactions[]
}

export function reportOf(plan: RecoveryPlan, listedMax: number): PlanReport {
  const usable = plan.survivors.filter(({ ledger }) => ledger.problem === undefined)
  const lone = usable.flatMap(
    (survivor) => transactionsAfter(survivor, plan.commonZxid ?? 0, listedMax) ?? [],
  )
  return { ...plan, lone }
}

/** Whether lost servers would adopt the new membership from the survivors. Undefined if no zoo.cfg was given. */
export function isReconfigEnabled({ survivors }: RecoveryPlan): boolean | undefined {
  const settings = survivors.flatMap(({ configuration }) => configuration?.isReconfigEnabled ?? [])
  return settings.length === 0 ? undefined : settings.every(Boolean)
}

/** Whether the server was started with `--bootstrap` or `--join`, and so has no server lines. */
export function hasJoined({ configuration }: Survivor): boolean {
  return configuration?.files.isSingleFile === true
}

/** The command-line arguments that name the usable survivors. */
export function survivorArguments({ survivors }: RecoveryPlan): string {
  return survivors
    .filter(({ ledger }) => ledger.problem === undefined)
    .map(({ name: { text, configFile } }) =>
      configFile === undefined ? `--data-dir ${text}` : text,
    )
    .join(' ')
}
