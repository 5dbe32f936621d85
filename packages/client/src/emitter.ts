type Listener = (value: never) => void

/** A typed event emitter. */
export class Emitter<Events extends object> {
  /** For each event, its listeners and the functions that call them. */
  readonly #listenersByEvent = new Map<keyof Events, Map<Listener, Listener>>()

  /**
   * @param call calls the listener, for example in its own context
   * @returns a function that removes the listener
   */
  on<E extends keyof Events>(
    event: E,
    listener: (value: Events[E]) => void,
    call: (value: Events[E]) => void = listener,
  ): () => void {
    let listeners = this.#listenersByEvent.get(event)
    if (listeners === undefined) this.#listenersByEvent.set(event, (listeners = new Map()))
    listeners.set(listener, call)
    return () => listeners.delete(listener)
  }

  isHeard(event: keyof Events): boolean {
    return (this.#listenersByEvent.get(event)?.size ?? 0) > 0
  }

  emit<E extends keyof Events>(event: E, value: Events[E]): void {
    const listeners = this.#listenersByEvent.get(event)
    if (listeners === undefined) return
    // A listener that is removed before its turn is skipped.
    for (const listener of listeners.keys()) defer(() => listeners.get(listener)?.(value as never))
  }
}

/**
 * Runs `job` after the continuations of all promises settled so far, so that replies and events reach the caller in wire order. If the job
 * throws, that becomes an unhandled rejection and does not break the session.
 */
export function defer(job: () => void): void {
  // Two microtasks, as many as a reply takes to reach its caller.
  void Promise.resolve().then(undefined).then(job)
}
