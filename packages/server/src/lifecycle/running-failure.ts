/** The error with which a running server stops after its replica has failed. */
import { describeDiskError } from '../disk/disk-full.ts'
import { ExitCode, ServerError } from './server-error.ts'

/** Whether an error, or one of its causes, comes from the key-value store. */
export function isStoreFailure(error: unknown): error is Error {
  if (!(error instanceof Error)) return false
  const { code = '' } = error as NodeJS.ErrnoException
  return /^(TREE_)?STORE_/.test(code) || isStoreFailure(error.cause)
}

/** The error for a root group that does not fit the server's partitioning settings. Undefined for any other failure. */
export function partitionFailure(cause: Error): ServerError | undefined {
  const { code = '' } = cause as NodeJS.ErrnoException
  if (!/^(PARTITION_|TREE_PARTITIONED$)/.test(code)) return undefined
  return new ServerError('PARTITION_FAILED', ExitCode.dataDirectory, cause.message, { cause })
}

export function runningFailure(cause: Error, isMember: boolean): ServerError {
  const reason = describeDiskError(cause)
  const files = isMember ? ' or another data file' : ''
  const [code, message] = isStoreFailure(cause)
    ? ([
        'STORAGE_FAILED',
        `The server has stopped serving because its store failed: ${reason}`,
      ] as const)
    : ([
        'LOG_WRITE_FAILED',
        `Cannot write the transaction log${files}: ${reason}. No further writes are acknowledged.`,
      ] as const)
  return new ServerError(code, ExitCode.unexpectedError, message, { cause })
}
