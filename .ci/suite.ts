/** The columns of the table of suites. */

/**
 * - `static` and `tests` run first, in this order, and a failure in either stops the run.
 * - `always` suites are part of every run.
 * - `affected` suites run with `--since` if the change can affect them, and with `--full`.
 */
export type Stage = 'static' | 'tests' | 'always' | 'affected'

/**
 * - `light` suites tolerate a busy machine. Three run at once.
 * - `heavy` suites keep many processes busy, or have sessions that a loaded machine would lose. Two run at once.
 * - `alone` suites use every core, or depend on how fast a server responds.
 */
export type Load = 'light' | 'heavy' | 'alone'

/** What `.ci/install` provides. */
export type Need =
  | 'debian'
  | 'fixtures'
  | 'spin'
  | 'kubernetes'
  | 'minio'
  | 'clickhouse'
  | 'packaging'
  | 'actionlint'
  | 'registry'
  | 'acceptance'

export interface Check {
  /** A bash command that runs in the root of the clone. */
  readonly command: string
  readonly needs?: readonly Need[]
  /** The test files that the command runs completely. */
  readonly files?: readonly string[]
  /** The files whose imports show what the command loads. Default: `files`. */
  readonly entries?: readonly string[]
}

export interface Suite extends Check {
  readonly name: string
  readonly stage: Stage
  readonly load: Load
  /** The measured duration on two slow cores, beside the suites that its load allows. */
  readonly seconds: number
}
