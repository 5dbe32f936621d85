/**
 * Records the last few seconds of traffic by client and by path.
 *
 * Every message is added to its client's current sample, so the totals of clients are exact. A sample has the path of its first message,
 * and lasts for more messages the busier the server is. So few paths are decoded, and a second has about 2,000 samples of each kind,
 * plus one for each active client, however many paths there are. Small messages, large ones and events are sampled separately, so that
 * many small requests cannot hide the path of a few large ones.
 */
import { slash } from '@quorate/protocol/client/path'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import type { AdmittedClient, LimitCounts, Sample, Second } from './admitted-client.ts'
import { eventCost, replyCost } from './costs.ts'
import type { EnforcedLimit } from './enforced-limit.ts'
import { type Frame, accessesOf } from '../front/request-view.ts'
import { reportTraffic } from './traffic-summary.ts'
import type { TrafficReport } from './traffic-report.ts'

/** A report covers this time, and the current second. */
const keptMs = 3_000
export const largeBytes = 2_048
const largeCost = replyCost(largeBytes)
/** A sample lasts for about this fraction of the second's messages so far. */
const samplesPerCount = 96
/** Longer paths are recorded as an ancestor. */
const pathBytesMax = 256
const depthMax = 12

export class TrafficMeter {
  readonly #clock: { readonly nowMs: number }
  readonly #earlier: Second[] = []
  #second: Second = newSecond(-Infinity)
  #random = 1

  constructor(clock: { readonly nowMs: number }) {
    this.#clock = clock
  }

  /** Call it before the first message of an event. */
  advance(nowMs: number): void {
    if (nowMs < this.#second.startMs + 1_000) return
    const startMs = nowMs - (nowMs % 1_000)
    this.#earlier.push(this.#second)
    // An idle client still refers to the second of its last sample, which must not keep other clients alive.
    while ((this.#earlier[0]?.startMs ?? Infinity) < startMs - keptMs)
      this.#earlier.shift()!.samples.length = 0
    this.#second = newSecond(startMs)
  }

  connected(client: AdmittedClient, lengthBytes: number, cost: number): void {
    const sample = this.#begin(client, 'small', undefined)
    sample.connects = sample.requests = 1
    sample.bytes = lengthBytes
    sample.cost = cost
  }

  requested(
    client: AdmittedClient,
    bytes: Uint8Array,
    start: number,
    end: number,
    cost: number,
  ): void {
    let sample = end - start < largeBytes ? client.smallSample : client.largeSample
    if (sample?.second !== this.#second || sample.left-- <= 0) {
      const path = accessesOf({ bytes, start, end }, 1)[0]
      if (end - start < largeBytes) sample = client.smallSample = this.#begin(client, 'small', path)
      else sample = client.largeSample = this.#begin(client, 'large', path)
    }
    sample.requests++
    sample.bytes += 4 + end - start
    sample.cost += cost
  }

  /** @param request needed only for a large or costly reply */
  replied(client: AdmittedClient, lengthBytes: number, cost: number, request?: Frame): void {
    let sample = client.smallSample ?? client.largeSample
    if (cost >= largeCost && request !== undefined) {
      sample = client.largeSample
      if (sample?.second !== this.#second || sample.left-- <= 0)
        sample = client.largeSample = this.#begin(client, 'large', accessesOf(request, 1)[0])
    } else if (client.largeSample?.second === this.#second && sample?.second !== this.#second)
      sample = client.largeSample
    if (sample === undefined) return
    sample.bytes += lengthBytes
    sample.cost += cost
  }

  /** @param lengthBytes of the event for the path `bytes[start, end)` */
  notified(
    client: AdmittedClient,
    bytes: Uint8Array,
    start: number,
    end: number,
    lengthBytes: number,
  ): void {
    let sample = client.eventSample
    if (sample?.second !== this.#second || sample.left-- <= 0)
      sample = client.eventSample = this.#begin(client, 'event', { bytes, start, end })
    sample.events++
    sample.bytes += lengthBytes
    sample.cost += eventCost
  }

  countsOf(limit: EnforcedLimit): LimitCounts {
    const { countsByLimit } = this.#second
    let counts = countsByLimit.get(limit)
    if (counts === undefined)
      countsByLimit.set(limit, (counts = { matched: 0, delayed: 0, refused: 0 }))
    return counts
  }

  report(limits: readonly EnforcedLimit[]): TrafficReport {
    const { nowMs } = this.#clock
    this.advance(nowMs)
    const startMs = this.#second.startMs - keptMs
    return reportTraffic([...this.#earlier, this.#second], limits, { startMs, nowMs })
  }

  #begin(
    client: AdmittedClient,
    kind: keyof Second['messageCounts'],
    path: Frame | undefined,
  ): Sample {
    const second = this.#second
    // The length is random, so that the samples cannot fall into step with a client's cycle of requests.
    this.#random = (Math.imul(this.#random, 1_664_525) + 1_013_904_223) >>> 0
    const left = Math.floor(
      (second.messageCounts[kind] / samplesPerCount) * (this.#random / 2 ** 31),
    )
    second.messageCounts[kind] += 1 + left
    const text = path && this.#textOf(path)
    const sample = {
      client,
      path: text,
      second,
      left,
      requests: 0,
      bytes: 0,
      events: 0,
      cost: 0,
      connects: 0,
    }
    second.samples.push(sample)
    return sample
  }

  #textOf({ bytes, start, end }: Frame): string | undefined {
    if (start === end || bytes[start] !== slash) return undefined
    let cut = start + 1
    let at = cut
    for (let depth = 1; at < end && at < start + pathBytesMax && depth <= depthMax; at++)
      if (bytes[at] === slash) {
        cut = at
        depth++
      }
    // The path of a sequential create may end in a slash.
    return utf8Decode(bytes, start, at === end && bytes[end - 1] !== slash ? end : cut)
  }
}

function newSecond(startMs: number): Second {
  const messageCounts = { small: 0, large: 0, event: 0 }
  return { startMs, samples: [], countsByLimit: new Map(), messageCounts }
}
