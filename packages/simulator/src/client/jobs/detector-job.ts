/** Sends heartbeats, and monitors those of other clients. */
import { type FailureDetector, failureDetector, heartbeat } from '@quorate/recipes'
import { type JobParts, type MemberJob, memberRoot, type Rest } from './member-job.ts'

const beatsPath: string = `${memberRoot}/beats`
const intervalMs = 400

export class DetectorJob implements MemberJob {
  readonly #parts: JobParts
  readonly #detector: FailureDetector

  constructor(parts: JobParts) {
    this.#parts = parts
    this.#detector = failureDetector(parts.zk, beatsPath)
    parts.follow(() => this.#giveSigns())
  }

  /** The job's final view, without members that are suspected to have failed. After a quiet period, none should be suspected. */
  rest(): Rest {
    const alive = [...this.#detector.members].filter(([, status]) => status === 'alive')
    return {
      parent: beatsPath,
      values: new Map(alive.map(([id]) => [`${beatsPath}/${id}`, undefined])),
    }
  }

  /** Sends heartbeats for the lifetime of the client. Rejects if the servers refuse to create the heartbeat node. */
  async #giveSigns(): Promise<void> {
    const { client, observe, zk } = this.#parts
    const path = `${beatsPath}/${client}`
    await using member = heartbeat(zk, beatsPath, { id: client, intervalMs })
    await member.ready()
    observe({ type: 'nodeWanted', client, path, value: undefined, isEphemeral: true })
    await new Promise<never>(() => {})
  }
}
