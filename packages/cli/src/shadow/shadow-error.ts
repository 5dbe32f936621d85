import { CodedError } from '@quorate/protocol/platform/coded-error'

/** Why `quorate shadow` did not start, or ended early. */
export type ShadowErrorCode =
  /** `--data-dir` has files that `quorate shadow` did not write. Choose an empty directory. */
  | 'SHADOW_DIRECTORY_FOREIGN'
  /** `--data-dir` has a format that this release does not know. Use the release that wrote it, or choose an empty directory. */
  | 'SHADOW_DIRECTORY_VERSION'
  /** The servers are standalone, partitioned, or do not run Zab. */
  | 'SHADOW_UNSUPPORTED'
  /** No leader was found. List every member in `--server`. */
  | 'SHADOW_NO_LEADER'
  /** The leader's quorum port is unreachable, needs the join secret, TLS or SASL, or keeps disconnecting. */
  | 'SHADOW_REFUSED'
  /** `quorate shadow` fell behind or was paused, and disconnected so that no backlog grows on the leader. */
  | 'SHADOW_LAGGING'
  /** `quorate shadow` could not store or apply the data. */
  | 'SHADOW_FAILED'

export class ShadowError extends CodedError<ShadowErrorCode> {
  override readonly name = 'ShadowError'
}

/** @param found such as "zk1:2181 is standalone" */
export function unsupported(found: string): ShadowError {
  const message = `${found}. A shadow needs an unpartitioned ensemble that runs Zab. To try other data, start quorate server on a copy of it.`
  return new ShadowError('SHADOW_UNSUPPORTED', message)
}

export function lagging(reason: string): ShadowError {
  return new ShadowError(
    'SHADOW_LAGGING',
    `The shadow left so that no backlog grows on the leader: ${reason}`,
  )
}
