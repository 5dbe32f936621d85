/** Shares a value with other clients: sets it, unconditionally or by compare-and-set, and watches it. */
import { type SharedValue, sharedValue } from '@quorate/recipes'
import { type JobParts, type MemberJob, memberRoot, type Rest, waitMsMax } from './member-job.ts'

const parent = `${memberRoot}/shared`
const path = `${parent}/value`

export class SharedValueJob implements MemberJob {
  readonly #parts: JobParts
  readonly #shared: SharedValue<string>
  #count = 0

  constructor(parts: JobParts) {
    this.#parts = parts
    this.#shared = sharedValue(parts.zk, path, { initial: 'initial' })
    parts.loop(() => this.#write())
    parts.follow(async () => {
      for await (const _ of this.#shared) this.#look()
    })
  }

  rest(): Rest {
    return { parent, values: this.#seen() }
  }

  async #write(): Promise<void> {
    const { client, nowMs, random } = this.#parts
    // No two values are equal.
    const value = `${client}-${nowMs()}-${++this.#count}`
    const options = { deadlineMs: waitMsMax }
    if (random.chance(0.5)) await this.#shared.set(value, options)
    else await this.#shared.trySet(value, options)
    this.#look()
  }

  #look(): void {
    const { client, observe } = this.#parts
    observe({ type: 'looked', client, parent, values: this.#seen(), isAnswer: false })
  }

  /** Empty while the node does not exist. */
  #seen(): ReadonlyMap<string, string> {
    const { value, version } = this.#shared.versioned
    return new Map(version < 0 ? [] : [[path, value]])
  }
}
