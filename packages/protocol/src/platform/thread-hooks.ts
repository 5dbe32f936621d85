/**
 * What the I/O-free packages report to the thread that runs them. A server's thread replaces these functions when it starts. They are
 * not ports of one replica, because they concern the whole thread, return nothing, and change no state that a replica can read.
 */
export interface ThreadHooks {
  /** A long computation has finished a step. A busy server then shows its peers that it is alive (ADR 57). */
  progressed: () => void
  /** The contents of an array are no longer needed, so its memory may return to the operating system at once. */
  discard: (array: ArrayBufferView) => void
}

export const threadHooks: ThreadHooks = { progressed() {}, discard() {} }
