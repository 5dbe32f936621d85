/** Chooses the error with which a server stops when its replica has failed. */
import { recoveryFailed } from '../storage/recovery-failure.ts'
import { partitionFailure, runningFailure, type ServerError } from './server-error.ts'

export function replicaFailure(
  cause: Error,
  { isRunning, isMember }: { readonly isRunning: boolean; readonly isMember: boolean },
): ServerError {
  const isUnrepairable = 'code' in cause && cause.code === 'DATA_DAMAGED'
  return (
    partitionFailure(cause) ??
    (isRunning && !isUnrepairable ? runningFailure(cause, isMember) : recoveryFailed(cause))
  )
}
