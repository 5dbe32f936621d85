import { CodedError, recogniseCopies } from '@quorate/protocol/platform/coded-error'
import { describeDiskError } from '../disk/disk-full.ts'

/** Process exit codes. They match Apache ZooKeeper's, so existing service definitions and scripts keep working. */
export const ExitCode = {
  finished: 0,
  unexpectedError: 1,
  /** The command line or the configuration is invalid. */
  invalidInvocation: 2,
  /** A data directory is missing, unreadable, corrupt, or in use by another server. */
  dataDirectory: 3,
  /** A configured HTTP port cannot be bound. */
  adminServer: 4,
  /** The log or a snapshot could not be written. */
  diskFailure: 10,
} as const

export type ExitCode = (typeof ExitCode)[keyof typeof ExitCode]

export type ServerErrorCode =
  /** Another server has locked the data directory or the log directory. Stop it, or choose another directory. */
  | 'DATA_DIRECTORY_IN_USE'
  /** The data directory or the log directory cannot be created, read or written. */
  | 'DATA_DIRECTORY_UNUSABLE'
  /** The server has no data, but a directory just above or below its own has some. The message gives the setting that loads it. */
  | 'DATA_DIRECTORY_MISPLACED'
  /** The data directory belongs to another consensus engine. Correct `quorate.consensus`, or run `quorate convert`. */
  | 'DATA_ENGINE_MISMATCH'
  /** The data directory belongs to another ensemble than `quorate.clusterId` names. */
  | 'DATA_CLUSTER_MISMATCH'
  /** The data directory is partitioned, but `quorate.partitions` is missing or different, or the groups belong to another server. */
  | 'DATA_PARTITION_MISMATCH'
  /** The tree cannot be partitioned as configured, or a data group has failed. The message gives the reason. */
  | 'PARTITION_FAILED'
  /** `quorate convert` has not finished with this server. Run the command that the message shows. */
  | 'CONVERSION_UNFINISHED'
  /** `quorate restore` has not finished with this server. Run the same command again. */
  | 'RESTORE_UNFINISHED'
  /** `quorate recover` has not finished with this partitioned server. Run the same command again. */
  | 'RECOVERY_UNFINISHED'
  /** The file `consensusState` of a Raft or Paxos server is damaged or missing, or has outlived the server's snapshots or log directory. */
  | 'HARD_STATE_BAD'
  /** The snapshots and transaction logs cannot be loaded. The message names the file and the remedy. */
  | 'RECOVERY_FAILED'
  /** RocksDB storage needs an optional package that cannot be loaded. The message gives the command that installs it. */
  | 'STORAGE_UNAVAILABLE'
  /** A read or write of the RocksDB store failed. The server stops, unless the cause is a full disk or damage that it can repair. */
  | 'STORAGE_FAILED'
  /** The client port cannot be bound. */
  | 'CLIENT_PORT_UNAVAILABLE'
  /** The election port or the quorum port cannot be bound. */
  | 'PEER_PORT_UNAVAILABLE'
  /** A configured HTTP port cannot be bound. */
  | 'ADMIN_PORT_UNAVAILABLE'
  /** A key store, trust store, JAAS file, keytab or audit log cannot be used. The message names the file and the cause. */
  | 'SECURITY_UNUSABLE'
  /** The ensemble has another join secret, or does not trust this server's peer certificate. */
  | 'JOIN_UNAUTHORIZED'
  /** The ensemble cannot add this server as it is configured. The message gives the reason. */
  | 'JOIN_REFUSED'
  /** This server has left its ensemble or was removed. Move its files aside, or set `quorate.rejoin`. */
  | 'JOIN_RETIRED'
  /** A voter that joined has no snapshot or transaction log. Restore them, move its other files aside, or set `quorate.rejoin`. */
  | 'JOIN_DATA_LOST'
  /** The data directory belongs to another ensemble than the servers in `quorate.join`. */
  | 'JOIN_CLUSTER_MISMATCH'
  /** This server has created an ensemble at an address that belongs to another, running one. Move its files aside, so that it joins that one. */
  | 'JOIN_SECOND_ENSEMBLE'
  /** A server that is to join or bootstrap has data from a standalone server or from an ensemble with server lines, or restored data from which it may not create an ensemble. */
  | 'JOIN_FOREIGN_DATA'
  /** The file `identity.json` is damaged, or was written by a later release. */
  | 'JOIN_IDENTITY_BAD'
  /** A server that has joined is configured with other addresses than those in its membership. */
  | 'JOIN_ADDRESS_CHANGED'
  /** A write or fsync of the transaction log failed. The server stops, unless the cause is a full disk. */
  | 'LOG_WRITE_FAILED'

/** The server cannot start or continue. `code` is stable, and `exitCode` is the code that the process should exit with. */
export class ServerError extends CodedError<ServerErrorCode> {
  override readonly name = 'ServerError'
  readonly exitCode: ExitCode

  static {
    recogniseCopies(this, 'ServerError')
  }

  constructor(code: ServerErrorCode, exitCode: ExitCode, message: string, options?: ErrorOptions) {
    super(code, message, options)
    this.exitCode = exitCode
  }
}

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

/** The error with which a running server stops after its replica has failed. */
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
