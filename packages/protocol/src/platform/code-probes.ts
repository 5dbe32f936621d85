/** What the core does only for the simulator: it reports the rare decisions that a run reaches, and checks its costly invariants. */

/** @param violation is given only for a failed assertion */
export type ProbeListener = (name: string, violation?: Error) => void

let listener: ProbeListener | undefined

/**
 * Marks the moment at which a safety rule decides something. Call it inside the rare branch, so that ordinary requests never do.
 * @param name a string literal such as `zab.repair-waits`, which `npm run generate` adds to the simulator's list
 */
export function codeProbe(name: string): void {
  listener?.(name)
}

/** Shows a failed assertion to the simulator before any code can catch its error. */
export function reportViolation(violation: Error): void {
  listener?.('invariant-violated', violation)
}

/** Whether to assert what takes more than constant time, or holds only if every peer is correct. It must change no behaviour. */
export function isSimulated(): boolean {
  return listener !== undefined
}

/**
 * Set it only while a simulation runs, because a real server may share the process.
 * @returns the previous listener
 */
export function setProbeListener(next: typeof listener): typeof listener {
  const previous = listener
  listener = next
  return previous
}
