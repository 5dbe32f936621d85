/** Errors that are specific to recipes. Match on `code`. */

/** The stable code of a {@link RecipeError}. */
export type RecipeErrorCode =
  /** A cache exceeded `nodesMax`. */
  | 'CacheTooLarge'
  /** An update lost to concurrent writers in each of `attemptsMax` attempts. It changed nothing. */
  | 'Contended'
  /** A warning: the servers' clock has moved back, so the last firing of a job now counts as claimed at present. Check their clocks. */
  | 'FiringClockMoved'
  /** A warning: the firing has failed in an earlier call, and is not run again. The option `retries` allows more attempts. */
  | 'FiringFailed'
  /** A key names a time far ahead of the servers' clock and of the job's other keys. Check the clock of this machine. */
  | 'FiringInFuture'
  /**
   * A key was claimed long ago, or does not increase with time, so the job may miss firings. Without clear evidence of that, this is only a
   * warning. Use `everyMs`, or keys that contain the full date and time.
   */
  | 'FiringKeyRepeated'
  /** A job has exceeded `timeLimitMs`. This is also the reason of its `signal`. */
  | 'FiringTimedOut'
  /**
   * A firing is older than the 50 that its job remembers, so it may have run already. Check the clock of this machine, and use keys that
   * increase with time.
   */
  | 'FiringTooOld'
  /**
   * ACLs prevented the configuration recipe from writing or reading a version in its history. The error appears as a process warning and in
   * `historyProblem`. Its message has the remedy.
   */
  | 'HistoryIncomplete'
  /** The codec cannot decode a queue item. The error carries the item's bytes. */
  | 'InvalidItem'
  /**
   * The connection was lost during a `take`, and either this consumer or another one took the item.
   * The error carries its bytes.
   */
  | 'ItemInDoubt'
  /** A lock, lease or leadership is lost or may be lost. Stop the work that it protects, and release it. */
  | 'LockLost'
  /** A service has no available instance. */
  | 'NoInstance'
  /**
   * A lock was lost and never released, so its node blocks every client. The error appears as a process warning, and rejects the same
   * client's `acquire` and `tryAcquire`. Release a lost lock before you acquire it again, or use `run`.
   */
  | 'NotReleased'
  /** The configuration recipe has no value. Either the stored one is invalid or unreadable, or the node is missing and there is no default. */
  | 'NoValue'
  /** The requested version is not in the configuration's history. */
  | 'NoVersion'
  /** A lock was used after `release()`, or a barrier was left without being entered. */
  | 'Released'
  /** A partitioner's task has thrown, and starts again after a pause. The error appears as a process warning, with the task's error as its cause. */
  | 'TaskFailed'

/** The details of a {@link RecipeError}. */
export interface RecipeErrorOptions {
  /** The node that the error concerns. */
  readonly path: string
  readonly message: string
  readonly cause?: unknown
}

/**
 * An error specific to a recipe. Match on `code`; the message may change. Server and connection
 * errors are `ZooKeeperError`s.
 */
export class RecipeError extends Error {
  override readonly name = 'RecipeError'
  readonly code: RecipeErrorCode
  readonly path: string

  constructor(code: RecipeErrorCode, { path, message, cause }: RecipeErrorOptions) {
    super(`${code}: ${message}`, cause === undefined ? {} : { cause })
    this.code = code
    this.path = path
  }
}

export function isLockLost(error: unknown): boolean {
  return error instanceof RecipeError && error.code === 'LockLost'
}

/**
 * An error about one queue item. It carries the item's bytes so that the caller can recover them.
 */
export class QueueItemError extends RecipeError {
  /** The item's undecoded data. */
  readonly bytes: Uint8Array | null

  constructor(
    code: 'ItemInDoubt' | 'InvalidItem',
    { bytes, ...options }: RecipeErrorOptions & { readonly bytes: Uint8Array | null },
  ) {
    super(code, options)
    this.bytes = bytes
  }
}
