/** Formats measured metrics as the values of `mntr`. */
import { type Measurements, mntrSamples, type Totals } from '@quorate/replica/monitoring/metric-set'
import { javaAverage } from './java-text.ts'

type MntrValue = readonly [name: string, value: string | number]

export function* mntrValuesOf(measurements: Measurements): Iterable<MntrValue> {
  for (const [declaration, value] of measurements) {
    const format = declaration.isFraction === true ? javaAverage : Math.floor
    for (const [name, sample] of mntrSamples(declaration, value))
      if (typeof sample === 'number') yield [name, format(sample)]
      else yield* summaryValues(name, sample)
  }
}

function* summaryValues(name: string, { count, sum, min, max }: Totals): Iterable<MntrValue> {
  yield [`avg_${name}`, javaAverage(count === 0 ? 0 : sum / count)]
  if (min !== undefined) yield [`min_${name}`, Math.round(min)]
  if (max !== undefined) yield [`max_${name}`, Math.round(max)]
  yield [`cnt_${name}`, count]
  yield [`sum_${name}`, Math.round(sum)]
}
