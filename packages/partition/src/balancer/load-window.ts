/** Builds the view of the load from the samples of one term, one per interval. */
import type { UnitRecord } from '../model/records.ts'
import { demandOf, type LoadPolicy } from './decisions/decide-load.ts'
import { LoadMeter, type LoadSample } from './load-meter.ts'
import type { LoadedGroup, LoadView } from './decisions/view.ts'

const sampleWeight = 0.3
/** The first sample of a replica yields no rate. */
const warmUpSamples = 2
/** The samples for which the demand must be high before a group is added. */
const sustainedSamples = 3
/** The samples for which the demand must be low before a group is retired. */
const peakSamples = 24

export class LoadWindow {
  readonly #policy: LoadPolicy
  readonly #meter = new LoadMeter(sampleWeight)
  #demands: number[] = []
  #sampleCount = 0

  constructor(policy: LoadPolicy) {
    this.#policy = policy
  }

  /**
   * @param samples undefined for a group that did not answer
   * @returns undefined unless the load of every group is known
   */
  observe(
    samples: readonly (LoadSample | undefined)[],
    units: ReadonlyMap<string, UnitRecord>,
    wallMs: number,
  ): LoadView | undefined {
    const answered = samples.filter((sample) => sample !== undefined)
    this.#meter.record(answered)
    if (answered.length < samples.length) this.#sampleCount = 0
    if (answered.length < samples.length || ++this.#sampleCount < warmUpSamples) return undefined
    const groups = answered.map((sample) => this.#groupOf(sample, units, wallMs))
    this.#demands = [...this.#demands, demandOf(groups, this.#policy)].slice(-peakSamples)
    if (this.#demands.length < sustainedSamples) return undefined
    const sustainedDemand = Math.min(...this.#demands.slice(-sustainedSamples))
    const isKnown = this.#demands.length === peakSamples
    return { groups, sustainedDemand, peakDemand: isKnown ? Math.max(...this.#demands) : Infinity }
  }

  #groupOf(
    sample: LoadSample,
    records: ReadonlyMap<string, UnitRecord>,
    wallMs: number,
  ): LoadedGroup {
    const id = sample.group
    const units = sample.units.map(({ unit, nodeCount }) => {
      const record = records.get(unit)
      const isSettled = record?.group === id && record.move === undefined
      const isCoolingDown = !isSettled || (record.restUntilMs ?? 0) > wallMs
      return { unit, nodeCount, writesPerSecond: this.#meter.unitRate(unit) ?? 0, isCoolingDown }
    })
    // The status also counts placeholders, the control table and copies that are not served.
    const listedCount = units.reduce((sum, { nodeCount }) => sum + nodeCount, 0)
    const nodeCount = sample.isTruncated
      ? Math.max(listedCount, sample.status.nodeCount)
      : listedCount
    return { id, writesPerSecond: this.#meter.groupRate(id) ?? 0, nodeCount, units }
  }
}
