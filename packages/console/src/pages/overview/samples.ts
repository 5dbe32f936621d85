/** The samples behind the live charts. */
import type { Series } from '@quorate/admin/v1/contract/series'

export type Sample = Series['samples'][number]

const keptMs = 300_000

/** Appends the newer samples, and drops those older than five minutes. */
export function appendSamples({ samples: older }: Series, newer: Series): Series {
  const last = older.at(-1)?.time ?? -Infinity
  const samples = [...older, ...newer.samples.filter(({ time }) => time > last)]
  const end = samples.at(-1)?.time ?? 0
  return { ...newer, samples: samples.filter(({ time }) => time > end - keptMs) }
}

/** Inserts a sample without values where samples are missing, so that a chart draws no line across the gap. */
export function withGaps({
  samples,
  intervalMs,
}: Series): readonly (Partial<Sample> & Pick<Sample, 'time'>)[] {
  return samples.flatMap((sample, index) => {
    const previous = samples[index - 1] ?? sample
    return sample.time - previous.time > 3 * intervalMs
      ? [{ time: previous.time + intervalMs }, sample]
      : [sample]
  })
}
