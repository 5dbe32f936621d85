import { describeDiskError } from '../disk/disk-full.ts'
import { ExitCode, ServerError } from '../lifecycle/server-error.ts'

/** The error with which a server refuses to start from its data. */
export function recoveryFailed(cause: unknown): ServerError {
  const reason = describeDiskError(cause)
  const message = `the server cannot start from its data directory: ${reason}`
  return new ServerError('RECOVERY_FAILED', ExitCode.dataDirectory, message, { cause })
}
