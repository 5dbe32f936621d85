/** Measures the groups' load on request. Any number of requests causes at most two samples a second. */
import type { Appointment } from '@quorate/consensus/engine/peer-link'
import { LoadMeter, type LoadSample } from '../balancer/load-meter.ts'
import { Survey } from '../balancer/survey.ts'
import type { GroupStatus } from '../model/commands.ts'
import { type GroupId, rootGroup } from '../model/records.ts'
import type { GroupAccess } from '../ports/group-access.ts'
import type { MeasuredLoad } from './admin-messages.ts'

/** The time between the two samples of a first measurement. */
const spanMsMin = 500
/** A rate over a longer time is not current. */
const spanMsMax = 10_000
const reuseMs = 1_000
/** A group that takes longer is reported as unavailable. */
const answerMsMax = 1_000

export interface GroupReading {
  /** From the group's leader. */
  readonly status: GroupStatus
  readonly writesPerSecond: number | null
  readonly loadByUnit: ReadonlyMap<string, MeasuredLoad>
}

/** A group that did not answer is absent. */
export type Reading = ReadonlyMap<GroupId, GroupReading>

export class LoadProbe {
  readonly #parts: GroupAccess
  readonly #survey: Survey
  readonly #meter = new LoadMeter(1)
  #reading: Promise<Reading> | undefined
  #isMeasuring = false
  #measuredAtMs = -Infinity

  constructor(parts: GroupAccess) {
    this.#parts = parts
    this.#survey = new Survey(parts)
  }

  read(): Promise<Reading> {
    const ageMs = this.#parts.environment.clock.nowMs - this.#measuredAtMs
    if (this.#reading === undefined || (!this.#isMeasuring && ageMs >= reuseMs))
      this.#reading = this.#measure(ageMs)
    return this.#reading
  }

  async #measure(ageMs: number): Promise<Reading> {
    const { clock } = this.#parts.environment
    this.#isMeasuring = true
    if (ageMs > spanMsMax) {
      await this.#sample()
      await new Promise<void>((resolve) => clock.after(spanMsMin, resolve))
    }
    const reading = await this.#sample()
    this.#isMeasuring = false
    this.#measuredAtMs = clock.nowMs
    return reading
  }

  async #sample(): Promise<Reading> {
    const ids = [rootGroup, ...this.#parts.placement.groups.map(({ id }) => id)]
    const answers = await Promise.all(ids.map((id) => this.#inTime(this.#sampleOf(id))))
    const samples = answers.filter((sample) => sample !== undefined)
    this.#meter.record(samples)
    return new Map(
      samples.map(({ group, status, units }) => {
        const loadByUnit = new Map(
          units.map(({ unit, nodeCount, dataBytes }) => {
            const writesPerSecond = rounded(this.#meter.unitRate(unit))
            return [unit, { writesPerSecond, nodeCount, dataBytes }]
          }),
        )
        return [
          group,
          { status, writesPerSecond: rounded(this.#meter.groupRate(group)), loadByUnit },
        ]
      }),
    )
  }

  async #sampleOf(group: GroupId): Promise<(LoadSample & { status: GroupStatus }) | undefined> {
    const status = await this.#survey.leaderStatus(group)
    const sample = status && (await this.#survey.load(group, status))
    // Most writes of the root group lie outside its units.
    return sample && { ...sample, status, isTruncated: sample.isTruncated || group === rootGroup }
  }

  async #inTime<T>(answer: Promise<T>): Promise<T | undefined> {
    let timer: Appointment | undefined
    const timeout = new Promise<undefined>((resolve) => {
      timer = this.#parts.environment.clock.after(answerMsMax, () => resolve(undefined))
    })
    const result = await Promise.race([answer, timeout])
    timer?.cancel()
    return result
  }
}

function rounded(rate: number | undefined): number | null {
  return rate === undefined ? null : Math.round(10 * rate) / 10
}
