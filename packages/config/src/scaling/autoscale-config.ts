/** The `quorate.autoscale.*` keys. */
import type { LoadPolicy } from '@quorate/cluster/load/observer-demand'
import type { Settings } from '../settings/settings.ts'

export type ObserverRange = Pick<LoadPolicy, 'minObservers' | 'maxObservers'>

const rangeKey = 'quorate.autoscale.observers'
/** Server IDs end at 255, and the voters need some. */
const observersMax = 200

/** Parses `MIN..MAX`. @returns undefined unless MIN ≤ MAX ≤ `limit` */
export function parseObserverRange(text: string, limit: number): ObserverRange | undefined {
  const match = /^(\d+)\.\.(\d+)$/.exec(text)
  if (match === null) return undefined
  const minObservers = Number(match[1])
  const maxObservers = Number(match[2])
  const isValid = minObservers <= maxObservers && maxObservers <= limit
  return isValid ? { minObservers, maxObservers } : undefined
}

/** @throws ConfigError */
export function autoscaleOf(settings: Settings): { readonly autoscale?: LoadPolicy } {
  if (!settings.has(rangeKey)) {
    for (const key of settings.keys)
      if (key.name.startsWith('quorate.autoscale.')) settings.markUnused(key)
    return {}
  }
  const range = parseObserverRange(settings.bareText(rangeKey), observersMax)
  if (range === undefined) {
    throw settings.invalid(
      rangeKey,
      `MIN..MAX, such as 0..4, where MIN is at most MAX and MAX is at most ${observersMax}.`,
    )
  }
  return {
    autoscale: {
      ...range,
      targetUtilization: settings.integer('quorate.autoscale.targetUtilization') / 100,
      connectionsPerServer: settings.integer('quorate.autoscale.connectionsPerServer'),
      sustainMs: settings.integer('quorate.autoscale.sustainMs'),
      cooldownMs: settings.integer('quorate.autoscale.cooldownMs'),
      rebalances: settings.switch('quorate.autoscale.rebalance'),
    },
  }
}
