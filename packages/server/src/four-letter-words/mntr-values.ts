/** Formats measured metrics as the values of `mntr`. */
import { type Measurements, mntrNameOf, mntrNumbers, type Totals } from '@quorate/replica/internal'
import { javaAverage } from './java-text.ts'

type MntrValue = readonly [name: string, value: string | number]

export function* mntrValuesOf(measurements: Measurements): Iterable<MntrValue> {
  for (const measurement of measurements) {
    const [declaration, value] = measurement
    const name = mntrNameOf(declaration)
    if (name !== undefined && declaration.type === 'summary')
      yield* summaryValues(name, value as Totals)
    const format = declaration.isFraction === true ? javaAverage : Math.floor
    for (const [key, number] of mntrNumbers([measurement])) yield [key, format(number)]
  }
}

function* summaryValues(name: string, { count, sum, min, max }: Totals): Iterable<MntrValue> {
  yield [`avg_${name}`, javaAverage(count === 0 ? 0 : sum / count)]
  if (min !== undefined) yield [`min_${name}`, Math.round(min)]
  if (max !== undefined) yield [`max_${name}`, Math.round(max)]
  yield [`cnt_${name}`, count]
  yield [`sum_${name}`, Math.round(sum)]
}
