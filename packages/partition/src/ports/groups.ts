/** How the gateway and the controller of one server reach the groups. Each group has an ordered channel, local if possible. */
import type { ClientLink } from '@quorate/replica/driver-port'
import type { ResumedSession } from '@quorate/replica/group/group-service'
import type { Identity } from '@quorate/tree/acl/identity'
import type { WatchKind } from '@quorate/tree/watches/watch-table'
import type { CallName, Calls, Outcome } from '../model/commands.ts'
import type { GroupId, StatZxid } from '../model/records.ts'

export interface CallOptions {
  readonly payload?: Uint8Array | undefined
  /** The server whose replica is to answer. Default: the one at the end of the group's channel. */
  readonly serverId?: number | undefined
  /** Later work need not see what the call shows. So a channel is replaced although such calls keep coming, which fails them. */
  readonly isUnordered?: boolean | undefined
}

/** Callbacks and listeners are never called from within a method of this interface. */
export interface Groups {
  /** Calls `done` exactly once. Commands to one group are decided in order, and a query waits for the commands before it. */
  call<Name extends CallName>(
    group: GroupId,
    name: Name,
    args: Calls[Name]['args'],
    done: (outcome: Outcome<Name>) => void,
    options?: CallOptions,
  ): void
  /**
   * Calls `done(true)` when the channel's replica has applied everything that the group committed before this call, and all lanes have
   * received the resulting events. `done(false)`: the group is unavailable, and its lanes have been closed. Concurrent calls share a sync.
   */
  barrier(group: GroupId, done: (isReached: boolean) => void): void
  /** Every open lane of the group has received all events up to this position. 0 while the group is unavailable. */
  position(group: GroupId): StatZxid
  /** If the group is unavailable, the listener's `closed` follows. */
  openLane(group: GroupId, client: LaneClient, listener: LaneListener): Lane
}

export interface LaneClient extends Pick<
  ClientLink,
  'remoteAddress' | 'remotePort' | 'isAgent' | 'certificateName' | 'isInProcess'
> {
  /** Undefined on the first lane to the root group: its first frame is the client's ConnectRequest. Other lanes have no handshake. */
  readonly session?: LaneSession | undefined
}

export interface LaneSession extends ResumedSession {
  readonly generation: number
}

export interface HandedWatch {
  readonly path: string
  readonly kind: WatchKind
}

export interface WatchChange {
  readonly set: readonly HandedWatch[]
  readonly removed: readonly HandedWatch[]
}

/** One client connection's stream of requests to one group, which answers them in order as an ordinary server does. */
export interface Lane {
  /** One whole frame without its length. The caller may reuse the bytes. */
  send(bytes: Uint8Array, start: number, end: number): void
  /**
   * Applies to the frames that follow. Call it after a handshake too: from then on, the lane is dropped when its session reconnects
   * elsewhere.
   */
  identify(session: LaneSession): void
  /** After a {@link LaneError} the lane refuses every request until this is called. Call it when all requests have been answered. */
  reset(): void
  /**
   * Sets the watches that another group handed over, and sends the events that they have missed since the unit arrived. Watches that the
   * lane already has are skipped. `retry`: the unit is not active here yet, or the replica is busy checking other watches.
   * `lost`: the missed events are no longer known.
   * If the unit has already left again, the watches are handed over again through `released`. `done` is not called if the lane closes first.
   */
  adopt(handover: Handover, done: (outcome: 'adopted' | 'retry' | 'lost') => void): void
  /** Whether the lane leads to another server, although a new lane would lead to this server's replica. */
  readonly isDetour: boolean
  /** A barrier on the lane's own channel. The lane has then received exactly the events up to `position`, which is undefined on a failure. */
  reach(done: (position: StatZxid | undefined) => void): void
  /** Changes the watches without sending any missed event. Only for a lane to this server. `done` is not called if it closes first. */
  mirror(change: WatchChange, done: () => void): void
  /** Stops the group from answering while the client is slow, within a few megabytes. Events still arrive. */
  pause(): void
  resume(): void
  /** The listener is not called afterwards. */
  close(): void
}

export interface Handover {
  readonly unit: string
  readonly to: GroupId
  readonly releasedAt: StatZxid
  /** The lane's watches in the unit, which the group has removed, and its recursive watches above the unit, which the group keeps. */
  readonly watches: readonly HandedWatch[]
  /** The unit has not moved. The watches were on a lane that was lost, and `releasedAt` is that lane's last position. */
  readonly isAfterLoss?: boolean | undefined
}

export interface Arrival {
  readonly unit: string
  /** This group's position at the activation. */
  readonly arrivedAt: StatZxid
  readonly from: GroupId
  readonly releasedAt: StatZxid
}

/** Notices arrive in order with the frames. */
export interface LaneListener {
  /** One whole reply or event without its length. The listener may change the bytes, which are valid during the call. */
  frame(bytes: Uint8Array, start: number, end: number): void
  /**
   * The frames until {@link runEnded} follow each other in `bytes`, each after its length, and stay valid until then. Nothing else
   * happens in between. `runEnded` is called even if the listener has closed the lane.
   */
  runBegan(bytes: Uint8Array): void
  runEnded(): void
  /** The root group only: the connection's identities, before the reply that changed them. */
  identified(identities: readonly Identity[]): void
  /** A unit in or above which the lane has watches has left. No further event of the unit follows. */
  released(handover: Handover): void
  /** A unit below one of the lane's recursive watches has arrived. Its events follow. */
  arrived(arrival: Arrival): void
  /**
   * `unavailable`: the channel ended, or the replica could not keep the lane through a leader change. `dropped`: the group ended this
   * connection, as it would an ordinary client's.
   */
  closed(cause: 'unavailable' | 'dropped', loss?: LaneLoss): void
}

/** Describes a lane that has become unavailable. */
export interface LaneLoss {
  /** The lane has received all events up to this position. 0 if none is known. */
  readonly position: StatZxid
  /** Why the replica released the lane. Undefined if the channel ended. */
  readonly reason?: string | undefined
  /** Whether the replica has begun none of the requests that the lane has not answered, so that even writes may be sent again. */
  readonly wasIdle?: boolean | undefined
}
