/**
 * The rule for comparing rates: each system runs the loads until its rates level off, and then the warm systems take turns. Results
 * that fall short of the rule are saved, but not published.
 */
import { median, sum } from './medians.ts'
import { count, type Option, zeroOrMore } from './options.ts'
import { type Reporter, rounds } from './record.ts'
import { type Figures, runCountMin, warmUpCase, warmUpSecondsMin } from './results.ts'

export interface WarmPlan {
  /** The shortest warm-up in seconds. A JVM gets twice as long, and no system more than ten times. */
  readonly warmUp: number
  readonly repetitions: number
  /** Of each measured run. */
  readonly seconds: number
}

export const warmOptions: Readonly<Record<'warmUp' | 'repetitions', Option<number>>> = {
  warmUp: zeroOrMore(warmUpSecondsMin),
  repetitions: count(runCountMin),
}

export interface Run {
  /** What must level off. Higher is faster. */
  readonly rate: number
  readonly figures: Figures
}

export interface Workload {
  readonly name: string
  run(seconds: number): Promise<Run>
}

export interface Contender {
  readonly name: string
  /** A JVM compiles in stages, and its rate can stay flat for a while between them. */
  readonly isJvm?: boolean
  readonly workloads: readonly Workload[]
  /** Faster loads that run the same code, and so warm it sooner. Default: `workloads`. */
  readonly warmUps?: readonly Workload[]
  /** Finishes the background work that a load has left, so that it does not slow down the next run. */
  settle?(): Promise<void>
}

/** One rate for each workload. */
type Pass = readonly number[]

const windowPassesMin = 3
const meanGainMax = 1.05
/** A larger fall is a disturbance, which could hide a rise. */
const meanGainMin = 0.9
/** One workload is noisier than the mean of all. */
const singleGainMax = 1.2

/** Reports each contender's warm-up, and then `repetitions` runs of each of its workloads. */
export async function compareWarm(
  plan: WarmPlan,
  contenders: readonly Contender[],
  reporter: Reporter,
  nowMs: () => number = () => performance.now(),
): Promise<void> {
  for (const contender of contenders)
    reporter(contender.name)(warmUpCase, await warmUp(plan, contender, nowMs))
  // These have been idle for minutes, in which a runtime shrinks its heap.
  for (const contender of contenders.slice(0, -1)) {
    await runPass(plan, contender)
    await contender.settle?.()
  }
  const names = new Set(contenders.flatMap(({ workloads }) => workloads.map(({ name }) => name)))
  const turns = [...rounds(plan.repetitions, contenders)]
  for (const [repetition, round] of Map.groupBy(turns, (turn) => turn[1]))
    for (const name of names)
      for (const [contender] of round) {
        const workload = contender.workloads.find((it) => it.name === name)
        if (workload === undefined) continue
        reporter(contender.name, repetition)(name, (await workload.run(plan.seconds)).figures)
        await contender.settle?.()
      }
}

async function warmUp(plan: WarmPlan, contender: Contender, nowMs: () => number): Promise<Figures> {
  const secondsMin = plan.warmUp * (contender.isJvm === true ? 2 : 1)
  const passes: Pass[] = []
  let seconds = 0
  let hasLevelled = false
  do {
    const startMs = nowMs()
    passes.push(await runPass(plan, contender))
    // The first pass may spend most of its time creating keys.
    if (passes.length > 1) seconds += (nowMs() - startMs) / 1_000
    await contender.settle?.()
    hasLevelled = seconds >= secondsMin && isLevel(passes) && isLevel(passes.slice(0, -1))
  } while (!hasLevelled && seconds < 10 * plan.warmUp)
  return {
    seconds,
    hasLevelled: Number(hasLevelled),
    warmUp: plan.warmUp,
    repetitions: plan.repetitions,
    meanRates: passes.map((pass) => Math.round(geometricMean(pass))).join(' '),
  }
}

async function runPass({ seconds }: WarmPlan, contender: Contender): Promise<Pass> {
  const rates: number[] = []
  // A stalled run counts as one operation per second, which keeps the gains finite.
  for (const workload of contender.warmUps ?? contender.workloads)
    rates.push(Math.max(1, (await workload.run(Math.min(1, seconds))).rate))
  return rates
}

/** Compares the medians of the last quarter of the passes with those of the quarter before it. */
function isLevel(passes: readonly Pass[]): boolean {
  const size = Math.max(windowPassesMin, Math.floor(passes.length / 4))
  if (passes.length < 2 * size) return false
  const gains = passes[0]!.map((_, workload) => {
    const rates = passes.map((pass) => pass[workload]!)
    return median(rates.slice(-size))! / median(rates.slice(-2 * size, -size))!
  })
  const mean = geometricMean(gains)
  return mean >= meanGainMin && mean <= meanGainMax && Math.max(...gains) <= singleGainMax
}

function geometricMean(values: readonly number[]): number {
  return Math.exp(sum(values.map(Math.log)) / values.length)
}
