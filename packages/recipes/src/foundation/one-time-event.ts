/** A one-time event, such as a watch firing. It may happen before anything waits for it. */
export class OneTimeEvent {
  #hasHappened = false
  #wake: (() => void) | undefined

  /** Fires the event. It is bound to this object, so that it can be passed as a listener. */
  readonly happen = (): void => {
    this.#hasHappened = true
    this.#wake?.()
  }

  /** For `Limit.wait`: calls `wake` when the event fires, or at once if it already has. */
  readonly listen = (wake: () => void): (() => void) => {
    if (this.#hasHappened) wake()
    this.#wake = wake
    return () => {
      this.#wake = undefined
    }
  }
}
