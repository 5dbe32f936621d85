/** Fires a scheduled job at the same times as the other processes, on a clock that differs from theirs. */
import { type OncePerFiring, oncePerFiring } from '@quorate/recipes'
import { type JobParts, type MemberJob, memberRoot, type Rest, waitMsMax } from './member-job.ts'

export const firingPath: string = `${memberRoot}/scheduled`

const periodMs = 300
/** More than a period, so that the firings are also claimed out of order. */
const skewMsMax = 2 * periodMs
/** The firings in a row, after which the process pauses like the other jobs. */
const burstLength = 3

export class FiringJob implements MemberJob {
  readonly #parts: JobParts
  /** Differs from the ID of every earlier client of this process. */
  readonly #id: string
  readonly #firings: OncePerFiring<'utf8'>
  readonly #skewMs: number
  #lastKey = -1

  constructor(parts: JobParts) {
    this.#parts = parts
    this.#id = `${parts.client}-${parts.zk.sessionId}`
    this.#firings = oncePerFiring(parts.zk, firingPath, { id: this.#id })
    this.#skewMs = parts.random.below(skewMsMax)
    parts.loop(async () => {
      for (let count = 0; count < burstLength && !parts.isStopping(); count++) await this.#fire()
    })
  }

  rest(): Rest {
    return {}
  }

  async #fire(): Promise<void> {
    const { client, nowMs, observe, pause } = this.#parts
    const clockMs = Math.floor(nowMs()) + this.#skewMs
    this.#lastKey = Math.max(this.#lastKey + 1, Math.ceil(clockMs / periodMs))
    const key = String(this.#lastKey)
    await pause(Math.max(0, this.#lastKey * periodMs - clockMs))
    const firing = { type: 'fired', client, id: this.#id, path: firingPath, key } as const
    const job = (): void => observe({ ...firing, hasRun: true })
    if (!(await this.#firings.run(key, job, { deadlineMs: waitMsMax })))
      observe({ ...firing, hasRun: false })
  }
}
