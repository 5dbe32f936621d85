/**
 * Provides the `GroupService` on top of a client service, for as long as that lasts.
 *
 * 1. Commands carry a session id that no client has, and that no other server, process or service uses. A learner therefore never
 *    mistakes another transaction for the result of its command.
 * 2. A barrier that the end of a term interrupts starts again in the next term.
 */
import type { Appointment } from '@quorate/consensus/engine/peer-link'
import { reconfigRequest } from '@quorate/protocol/client/client-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { encode } from '@quorate/protocol/jute/codec'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { agentIdentity } from '@quorate/tree/acl/identity'
import type { SnapshotImage } from '@quorate/tree/snapshot/snapshot-image'
import type { Tree } from '@quorate/tree/tree'
import type { ChangeService } from '../change-streams/serving/change-service.ts'
import type { ClientService } from '../client-service.ts'
import type { ClientConnection } from '../connection/client-connection.ts'
import type { ClientLink } from '../driver-port.ts'
import { Session } from '../sessions/session-tracker.ts'
import { controlIdentity } from './claim-identity.ts'
import type { GroupService, MemberChange, ResumedSession } from './group-service.ts'

/** Moves the start time in a session id by eight years, away from the ids of clients. */
const controlIdBit = 1n << 54n
const controlIdentities = [agentIdentity, controlIdentity]
const cxidMax = 0x7fff_ffff

export interface GroupServiceParts {
  readonly service: ClientService
  readonly tree: Tree
  readonly ledger: { openImage(ready: (image: SnapshotImage) => void): Appointment }
  readonly snapshots?: { isDeferred: boolean } | undefined
  readonly isRoot: boolean
  /** A session id that this server has not issued before. */
  readonly unusedId: SessionId
  /** Advances the service's clock. */
  readonly entered: () => void
}

/** A session for the server's own requests, which no client has. */
export function controlSession(unusedId: SessionId): Session {
  return new Session((unusedId ^ controlIdBit) as SessionId, 0)
}

export class ReplicaGroupService implements GroupService {
  readonly tree: Tree
  readonly changes: ChangeService | undefined
  readonly #parts: GroupServiceParts
  readonly #session: Session
  readonly #barriers = new Set<() => void>()
  #cxid = 0
  #isAbandoned = false

  constructor(parts: GroupServiceParts) {
    this.tree = parts.tree
    this.changes = parts.service.changes
    this.#parts = parts
    this.#session = controlSession(parts.unusedId)
  }

  resume(link: ClientLink, resumed: ResumedSession): ClientConnection | undefined {
    const { service, isRoot, entered } = this.#parts
    const { id, timeoutMs } = resumed
    entered()
    let session: Session | undefined = new Session(id, timeoutMs)
    if (isRoot) {
      if (!this.tree.timeoutMsBySession.has(id)) return undefined
      if (service.connectionOf(id)?.isClosed === false) return undefined
      const { authority } = service
      if (authority.trackedSession !== undefined) session = authority.trackedSession(id)
      if (session === undefined) return undefined
    }
    session.needsTakeoverFence = (link.lane?.claim.generation ?? 0) > 0
    const connection = service.connected(link)
    connection.capabilities = resumed.capabilities
    connection.replaceIdentities(resumed.identities)
    if (isRoot) service.attach(connection, session)
    else connection.attachSession(session)
    if (isRoot) service.logins.adopted(connection)
    service.authority.touch(session)
    return connection
  }

  command(body: Uint8Array, done: (result: Uint8Array | undefined) => void): void {
    this.#control(OpCode.partition, body, (err) => {
      const { result } = this.tree
      const { bytes, position } = result.body
      done(err === ErrorCode.Ok ? bytes.subarray(result.start, position) : undefined)
    })
  }

  reconfigure(change: MemberChange, done: (err: number) => void): void {
    const body = encode(reconfigRequest, {
      joiningServers: change.joining ?? null,
      leavingServers: change.leaving ?? null,
      newMembers: null,
      curConfigId: -1,
    })
    this.#control(OpCode.reconfig, body, done)
  }

  barrier(done: () => void): void {
    const reached = (): void => {
      if (this.#barriers.delete(reached)) done()
    }
    this.#barriers.add(reached)
    this.#startBarrier(reached)
  }

  /** A new term has resumed the connections that were held. */
  resumed(): void {
    for (const reached of this.#barriers) this.#startBarrier(reached)
  }

  /** The service ends although its term goes on. Commands and barriers in flight never complete. */
  abandon(): void {
    this.#isAbandoned = true
    this.#barriers.clear()
  }

  serves(id: SessionId): boolean {
    const flow = this.#parts.service.connectionOf(id)?.flow
    return flow !== undefined && !flow.isClosed && !flow.isHeld
  }

  hasExpired(id: SessionId): boolean {
    return this.#parts.service.connectionOf(id)?.session?.isExpired === true
  }

  touch(id: SessionId): void {
    const { service, entered } = this.#parts
    entered()
    if (this.serves(id)) service.authority.touch(service.connectionOf(id)!.session!)
  }

  confirmTouches(confirmed: (graceMs: number) => void): void {
    this.#parts.service.authority.confirmTouches!(confirmed)
  }

  openImage(ready: (image: SnapshotImage) => void): Appointment {
    return this.#parts.ledger.openImage(ready)
  }

  deferSnapshots(isDeferred: boolean): void {
    const { snapshots } = this.#parts
    if (snapshots !== undefined) snapshots.isDeferred = isDeferred
  }

  flush(): void {
    this.#parts.service.flush()
  }

  #startBarrier(reached: () => void): void {
    const { service, entered } = this.#parts
    entered()
    if (service.authority.barrier === undefined) return reached()
    service.authority.barrier(this.#session, reached)
    service.requestTurnEnd()
  }

  #control(type: number, body: Uint8Array, done: (err: number) => void): void {
    const { service, entered } = this.#parts
    entered()
    if (service.authority.control === undefined) return done(ErrorCode.NotReadOnly)
    this.#cxid = (this.#cxid % cxidMax) + 1
    const write = {
      type,
      session: this.#session,
      xid: this.#cxid,
      timeMs: service.wallMs,
      identities: controlIdentities,
      applied: () => {
        if (!this.#isAbandoned) done(this.tree.result.err)
      },
    }
    service.authority.control(write, body)
    service.requestTurnEnd()
  }
}
