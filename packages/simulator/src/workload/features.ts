/** The features that a seed adds to the standard workloads. Each is drawn by itself, so every combination occurs. */
import { Prng } from '../prng.ts'

const features = [
  { name: 'locks', option: 'recipeClientCount', chance: 0.3, count: 3 },
  { name: 'data recipes', option: 'dataClientCount', chance: 0.06, count: 2 },
  { name: 'member recipes', option: 'memberClientCount', chance: 0.05, count: 3 },
  { name: 'limits', option: 'floodClientCount', chance: 0.25, count: 1 },
  { name: 'grants', option: 'tenantClientCount', chance: 0.25, count: 1 },
  { name: 'bursts', option: 'burstClientCount', chance: 0.05, count: 1 },
] as const

/** The number of clients that use each feature. */
export type FeatureCounts = { [Option in (typeof features)[number]['option']]?: number | undefined }

interface Asked extends FeatureCounts {
  readonly seed: number
  readonly workload?: string | undefined
  readonly autopilot?: boolean | undefined
  readonly livenessBoundMs?: number | undefined
}

/** The clients of features pause for seconds, so they could miss a shorter bound. */
const livenessBoundMsMin = 10_000

/** Fills in the undefined counts. A run that asks for a feature, a workload or autopilot gets no other features. */
export function drawFeatures(asked: Asked): FeatureCounts {
  const random = new Prng(`features of seed ${asked.seed}`)
  const { livenessBoundMs = Infinity } = asked
  const isOpen =
    livenessBoundMs >= livenessBoundMsMin &&
    asked.workload === undefined &&
    asked.autopilot !== true &&
    featureNames(asked).length === 0
  const counts: FeatureCounts = {}
  for (const { option, chance, count } of features) {
    const isDrawn = random.chance(chance) && isOpen
    counts[option] = asked[option] ?? (isDrawn ? count : 0)
  }
  return counts
}

export function featureNames(counts: FeatureCounts): readonly string[] {
  return features.filter(({ option }) => (counts[option] ?? 0) > 0).map(({ name }) => name)
}

interface Budget {
  readonly loadPerSecond: number
  readonly durationMs: number
}

/** Keeps drawn features from making a seed slower. They replace part of the load, and the recipes that send the most shorten the run. */
export function featureBudget(asked: Asked, { loadPerSecond, durationMs }: Budget): Budget {
  const drawn = featureNames(asked).length > 0 ? {} : drawFeatures(asked)
  const { dataClientCount = 0, memberClientCount = 0 } = drawn
  return {
    loadPerSecond: Math.round(loadPerSecond / (1 + featureNames(drawn).length)),
    durationMs: dataClientCount + memberClientCount > 0 ? durationMs * 0.4 : durationMs,
  }
}
