/** Writes a snapshot one slice per event-loop iteration, so that requests are served in between. */
import type { SnapshotWriter, StepLimits } from '@quorate/log/snapshot/snapshot-writer'
import type { SnapshotPacer } from './snapshot-pacer.ts'

/** Resolves when the job may continue, or with the error that ends it. */
type StepAdmission = Promise<Error | undefined>

export class SnapshotJob {
  readonly #writer: SnapshotWriter
  readonly #ended: (error: Error | undefined) => void
  readonly #pacer: SnapshotPacer | undefined
  readonly #admit: () => StepAdmission | undefined
  #isStopped = false
  #isStepping = false

  /**
   * @param ended called once, unless the job is stopped first
   * @param pacer without one, the snapshot is written at full speed
   * @param admit each step waits for its result, and the job ends with its error.
   */
  constructor(
    writer: SnapshotWriter,
    ended: (error: Error | undefined) => void,
    pacer?: SnapshotPacer,
    admit: () => StepAdmission | undefined = () => undefined,
  ) {
    this.#writer = writer
    this.#ended = ended
    this.#pacer = pacer
    this.#admit = admit
    this.#requestStep()
  }

  get path(): string {
    return this.#writer.path
  }

  /** Aborts the snapshot and removes the partial file. */
  stop(): void {
    this.#isStopped = true
    this.#writer.revoke()
    // A write in flight must finish before its file is closed. In that case, `#step` aborts the writer.
    if (!this.#isStepping) this.#writer.abort()
  }

  #requestStep(): void {
    const admission = this.#admit()
    if (admission === undefined) this.#scheduleStep()
    else void admission.then((error) => this.#admitted(error))
  }

  #admitted(error: Error | undefined): void {
    if (this.#isStopped) return
    if (error === undefined) return this.#scheduleStep()
    this.#writer.abort()
    this.#ended(error)
  }

  #scheduleStep(): void {
    const pacer = this.#pacer
    const nowMs = performance.now()
    if (pacer?.isPacing(nowMs) !== true) setImmediate(() => this.#step())
    else setTimeout(() => this.#step(pacer.limitsAfter(performance.now() - nowMs)), 1)
  }

  #step(limits?: StepLimits): void {
    if (this.#isStopped) return
    this.#isStepping = true
    this.#writer.step((error, isFinished) => {
      this.#isStepping = false
      if (this.#isStopped) this.#writer.abort()
      else if (error !== undefined || isFinished) this.#ended(error)
      else this.#requestStep()
    }, limits)
  }
}
