/**
 * The lanes of all channels of one replica.
 *
 * 1. A lane is dropped as soon as the replica applies a newer generation of its session. So its gateway never sees the transactions of the
 *    session's next connection, which a learner could mistake for the results of this lane's writes.
 */
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { formatSessionId, type SessionId } from '@quorate/protocol/txn/zxid'
import type { GroupService } from '@quorate/replica/group/group-service'
import type { LaneClient, LaneSession } from '../ports/groups.ts'
import { attachmentKey, type Key, sessionKey, stored } from '../rules/control-keys.ts'
import { type LaneHost, type LaneOutlet, ServedLane } from './served-lane.ts'

type GenerationKey = Key<{ readonly generation: number }>

export class LaneTable {
  readonly #host: LaneHost
  readonly #service: GroupService
  /** Each open lane, with the key of its session's record once the gateway has named the session. */
  readonly #keysByLane = new Map<ServedLane, GenerationKey | undefined>()
  readonly #lanesByKey = new Map<string, readonly ServedLane[]>()

  constructor(host: Omit<LaneHost, 'laneEnded'>, service: GroupService) {
    this.#host = { ...host, laneEnded: (lane) => this.#ended(lane) }
    this.#service = service
  }

  all(): Iterable<ServedLane> {
    return this.#keysByLane.keys()
  }

  /** The lane may have been dropped already. */
  open(id: number, client: LaneClient, outlet: LaneOutlet): ServedLane {
    const lane = new ServedLane(id, client, this.#host, outlet)
    const { session } = client
    this.#keysByLane.set(lane, undefined)
    if (session !== undefined) {
      this.#bind(lane, session.id)
      if (!lane.isEnded) lane.connection = this.#service.resume(lane, session)
    } else if (this.#host.units.isRoot) {
      lane.connection = this.#host.replica.clientConnected(lane)
      if (lane.connection !== undefined) lane.identified(lane.connection.identities)
    }
    if (lane.connection === undefined) lane.drop()
    return lane
  }

  identify(lane: ServedLane, session: LaneSession): void {
    // The root group authenticates the client itself, and may already be ahead of the gateway.
    if (!this.#host.units.isRoot) lane.connection!.replaceIdentities(session.identities)
    lane.connection!.capabilities = session.capabilities
    lane.claim = { generation: session.generation, token: lane.claim.token }
    if (this.#keysByLane.get(lane) === undefined) this.#bind(lane, session.id)
  }

  /** An entry of the control table has changed. */
  recordChanged(key: string): void {
    for (const lane of this.#lanesByKey.get(key) ?? []) this.#dropIfStale(lane, key)
  }

  /** The gateway has closed the lane. Its connection ends at once, because the next message may open the session's next lane. */
  close(lane: ServedLane): void {
    lane.end()
    this.#host.replica.disconnected(lane.connection!)
  }

  #ended(lane: ServedLane): void {
    const key = this.#keysByLane.get(lane)
    const wasOpen = this.#keysByLane.delete(lane)
    assertInvariant(wasOpen, 'a lane ends once', lane.id)
    if (key !== undefined) {
      const others = this.#lanesByKey.get(key)!.filter((each) => each !== lane)
      if (others.length === 0) this.#lanesByKey.delete(key)
      else this.#lanesByKey.set(key, others)
    }
    const { connection } = lane
    if (connection !== undefined)
      this.#host.later(() => this.#host.replica.disconnected(connection))
  }

  #bind(lane: ServedLane, id: SessionId): void {
    const session = formatSessionId(id)
    const key: string = this.#host.units.isRoot ? sessionKey(session) : attachmentKey(session)
    this.#keysByLane.set(lane, key)
    this.#lanesByKey.set(key, [...(this.#lanesByKey.get(key) ?? []), lane])
    this.#dropIfStale(lane, key)
  }

  #dropIfStale(lane: ServedLane, key: GenerationKey): void {
    if ((stored(this.#host.units.tree, key)?.generation ?? 0) > lane.claim.generation) lane.drop()
  }
}
