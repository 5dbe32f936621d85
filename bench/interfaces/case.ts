/** What the parts of the `interfaces` benchmark share: their options, the form of a case, and how a case is timed. */
import { type Reporter, rounds } from '../runner/record.ts'
import type { JavaOptions } from '../servers/systems.ts'

export interface Plan extends JavaOptions {
  /** The built checkout whose servers, command and client are to be timed. */
  readonly checkout: string
  readonly scratch: string
  readonly repetitions: number
  /** The size of a large input. */
  readonly nodes: number
  /** The size of the tree in which a case looks for a few nodes. */
  readonly treeNodes: number
  /** The seconds for which a client and its servers run before their first case. */
  readonly warmUp: number
  readonly etcd: string
  readonly etcdctl: string
}

/** Does the work once, and throws if the result is wrong or incomplete. @returns the milliseconds that count */
export type Run = () => Promise<number>

export interface Case {
  /** The feature, such as "`quorate get`". */
  readonly name: string
  /** Such as "100 bytes". */
  readonly input: string
  readonly run: Run
  /** The same work in another product, or the plain reads and writes that it needs. The table has one row for each. */
  readonly peersByName: Readonly<Record<string, Run>>
  /** Replaces the plan's. */
  readonly repetitions?: number
}

/** A part starts its servers, passes each of its cases to `time`, and stops the servers. */
export type Part = (plan: Plan, time: (measured: Case) => Promise<void>) => Promise<void>

export async function elapsedMs(work: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now()
  await work()
  return performance.now() - startMs
}

/** Quorate and its peers take turns. One that fails is not run again, and its rows have a `failure` instead of its time. */
export async function timeCase(
  { name, input, run, peersByName, repetitions }: Case,
  options: { readonly build: string; readonly repetitions: number },
  reporter: Reporter,
): Promise<void> {
  const runs = [run, ...Object.values(peersByName)]
  const outcomesByRun = new Map(runs.map((each) => [each, [] as (number | Error)[]]))
  for (const [next] of rounds(repetitions ?? options.repetitions, [...outcomesByRun.keys()])) {
    const outcomes = outcomesByRun.get(next)!
    const last = outcomes.at(-1)
    outcomes.push(last instanceof Error ? last : await next().catch((error: Error) => error))
  }
  const figuresOf = (each: Run, round: number, figure: string) => {
    const outcome = outcomesByRun.get(each)![round]!
    return typeof outcome === 'number'
      ? { [figure]: outcome }
      : { failure: outcome.message.slice(0, 300) }
  }
  for (const [peer, peerRun] of Object.entries(peersByName))
    for (const round of outcomesByRun.get(run)!.keys())
      reporter(options.build, round + 1)(`${name}, ${input}, ${peer}`, {
        name,
        input,
        peer,
        ...figuresOf(peerRun, round, 'peerMs'),
        ...figuresOf(run, round, 'ms'),
      })
}
