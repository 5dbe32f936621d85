/** What the controller's tasks share during one term of the root leader. */
import type { BalancerParts } from '../balancer/step-runner.ts'
import type { PartitionSettings } from '../model/settings.ts'
import type { TreePlacement } from '../rules/tree-placement.ts'
import type { Caller } from './caller.ts'
import type { GroupProbes } from './group-probes.ts'
import type { StepObserver } from './steps.ts'

export interface ControllerParts extends BalancerParts {
  readonly placement: TreePlacement
  readonly settings: PartitionSettings
  /** The voters of the root group. */
  readonly voters: () => readonly number[]
  readonly observer?: StepObserver | undefined
}

export interface ControlParts extends ControllerParts {
  readonly caller: Caller
  readonly probes: GroupProbes
}

/** How long a task waits for a group before it gives way to other work. */
export const defaultRetry = { timeoutMs: 10_000 } as const
