/** The pace at which a learner catches up. These are not settings: the simulator lowers them, so that small states fill each buffer. */

export interface TransferLimits {
  /** A snapshot or a log is sent in slices of this size. */
  readonly sliceBytes: number
  /** The sender pauses when this many bytes are in flight. */
  readonly inFlightBytesMax: number
  /** The receiver stops reading when more of a snapshot, or of the log, waits for its disk. */
  readonly unwrittenSnapshotBytesMax: number
  readonly unwrittenLogBytesMax: number
}

const defaults: TransferLimits = {
  sliceBytes: 65_536,
  inFlightBytesMax: 1_048_576,
  unwrittenSnapshotBytesMax: 4 * 1_048_576,
  unwrittenLogBytesMax: 8 * 1_048_576,
}

export function transferLimitsOf(options: {
  readonly transferLimits?: TransferLimits | undefined
}): TransferLimits {
  return options.transferLimits ?? defaults
}
