/** A load process. It runs one phase of a scenario for each message from its parent, and reports its errors as they accumulate. */
import { on } from 'node:events'
import { Crowd, type CrowdPlan } from './crowd.ts'
import { errorCountsByName } from './light-client.ts'
import { type Phase, scenarios } from './scenarios.ts'

export interface Progress {
  /** Since the previous message. */
  readonly errors: readonly (readonly [name: string, count: number])[]
  /** Present when a phase has ended, and null after the last. */
  readonly next: Phase | null | undefined
}

function report(next?: Phase | null): void {
  process.send!({
    errors: [...errorCountsByName].filter(([, count]) => count > 0),
    next,
  } satisfies Progress)
  for (const name of errorCountsByName.keys()) errorCountsByName.set(name, 0)
}

const [scenario, plan] = JSON.parse(process.argv[2]!) as [string, CrowdPlan]
const load = scenarios[scenario]!.load(new Crowd(plan))
process.on('disconnect', () => process.exit())
setInterval(report, 1_000)
for await (const _ of on(process, 'message')) report((await load.next()).value ?? null)
