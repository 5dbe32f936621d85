/** What the partition package can ask of a replica while it serves, in any role. */
import type { Appointment } from '@quorate/consensus/engine/peer-link'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { Identity } from '@quorate/tree/acl/identity'
import type { SnapshotImage } from '@quorate/tree/snapshot/snapshot-image'
import type { Tree } from '@quorate/tree/tree'
import type { ChangeService } from '../change-streams/serving/change-service.ts'
import type { ClientConnection } from '../connection/client-connection.ts'
import type { ClientLink } from '../driver-port.ts'

/** The existing session of a connection that a gateway opens without a connect request. */
export interface ResumedSession {
  readonly id: SessionId
  readonly timeoutMs: number
  readonly capabilities: number | undefined
  readonly identities: readonly Identity[]
}

/** The fields of an incremental reconfig request. */
export interface MemberChange {
  readonly joining?: string
  readonly leaving?: string
}

export interface GroupService {
  readonly tree: Tree
  /** Undefined if the replica keeps no change journal. */
  readonly changes: ChangeService | undefined
  /**
   * Opens a connection that starts with its session.
   * @returns undefined in the root group if the session has ended or has another open connection here
   */
  resume(link: ClientLink, resumed: ResumedSession): ClientConnection | undefined
  /** Has the leader decide a command. `done` receives its result, which is valid during the call, or undefined if it was not decided. */
  command(body: Uint8Array, done: (result: Uint8Array | undefined) => void): void
  /** `done` receives an ErrorCode. */
  reconfigure(change: MemberChange, done: (err: number) => void): void
  /** Calls `done`, perhaps at once, when this replica has applied everything that was committed before this call. */
  barrier(done: () => void): void
  /** In the root group: whether the session has a connection here that is not held. */
  serves(id: SessionId): boolean
  /** Whether this server has decided to expire a connected session. Its end may not be committed yet. */
  hasExpired(id: SessionId): boolean
  /** Records activity of a session that it serves. */
  touch(id: SessionId): void
  /** See `Authority.confirmTouches`. Only for a member of an ensemble that serves a session. */
  confirmTouches(confirmed: (graceMs: number) => void): void
  /** See `ReplicaLedger.openImage`. */
  openImage(ready: (image: SnapshotImage) => void): Appointment
  /** Keeps periodic snapshots from beginning, or lets them again. */
  deferSnapshots(isDeferred: boolean): void
  /** Writes the buffered replies and events of all connections that are not held to their links. */
  flush(): void
}
