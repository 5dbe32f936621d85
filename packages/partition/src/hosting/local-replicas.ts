/** The port through which a server runs its replicas of data groups. The real server gives each a thread and a directory. */
import type {
  Dialling,
  DialListener,
  PeerLink,
  PeerLinkListener,
} from '@quorate/consensus/engine/peer-link'
import type { Membership } from '@quorate/consensus/quorum/membership'
import type { GroupId } from '../model/records.ts'

/** What a link to a replica carries: its engine's traffic, a channel from a gateway, or another replica's questions about changes. */
export type LinkKind = 'quorum' | 'election' | 'channel' | 'changes'

export interface ReplicaStart {
  readonly group: GroupId
  /** The layout that the group belongs to. It is stored with the first membership. */
  readonly layoutId: number
  /**
   * Set if the group is not stored yet. Its storage is then created atomically with this membership, and later starts use the stored
   * one. A standalone server ignores its content.
   */
  readonly firstMembership: Membership | undefined
  /** Connects to the same group's replica on another server. It is the `dial` of the replica's `PeerDriver`. */
  readonly dial: (kind: LinkKind, serverId: number, listener: DialListener) => Dialling
}

/** A running `GroupReplica`. If it fails, the whole server stops. */
export interface LocalReplica {
  /**
   * May be called while the replica is still loading.
   * @param serverId the server at the other end, which is the only ID that the link may claim
   */
  accept(kind: LinkKind, link: PeerLink, serverId: number): PeerLinkListener
  /** Opens a channel from this server. Default: an in-process pipe that ends in {@link accept}. */
  dialChannel?(listener: DialListener): Dialling
  /** Closes its links, and calls `done` when its log is durable and closed. */
  stop(done: () => void): void
}

export interface LocalReplicas {
  /** The groups that have storage on this server. Called once, at startup. */
  stored(): readonly GroupId[]
  /** The layout that a stored group belongs to. */
  layoutIdOf(group: GroupId): number
  start(start: ReplicaStart): LocalReplica
  /** Whether a running replica stays out because its peers have another history. */
  isDiverged(group: GroupId): boolean
  /** Removes the storage of a stopped replica. After a crash, it is either complete or gone. */
  delete(group: GroupId, done: () => void): void
}
