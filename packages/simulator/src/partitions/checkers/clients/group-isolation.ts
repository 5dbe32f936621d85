import type { GroupId } from '@quorate/partition/model/records'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { Txn } from '@quorate/protocol/txn/txn-records'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { Checker } from '../../../checkers/checker.ts'
import { writesIn } from '../../../client/operation.ts'
import type { Connected, Invoked, Observation } from '../../../history/observation.ts'
import { isTenant } from '../../../workload/guarded.ts'
import { usPerMs } from '../../../world.ts'
import type { CombinedChronicle, Commit } from '../../model/combined-chronicle.ts'
import { isAtOrBelow, unitOf } from '../../model/units.ts'

interface Connection {
  readonly units: Set<string>
  /** The groups that owned a subtree used by this connection while it was open. Paths outside movable subtrees count as the root group. */
  readonly groups: Set<GroupId>
  /** Whether the connection has a recursive watch above the movable subtrees, or has sent a request that goes to all groups. */
  usesAllGroups: boolean
  isLeaving: boolean
  handshake?: Connected
}

/** A client notices within this time that a replica has lost its state. */
const noticeUs = 2_000 * usPerMs
const fanOutTypes: ReadonlySet<string> = new Set([
  'getEphemerals',
  'getAllChildrenNumber',
  'deleteSubtree',
])

/**
 * For runs whose only disturbances are moves and orderly changes of a group's leader.
 *
 * 1. Neither an election nor a move disconnects anybody.
 * 2. A replica that starts, stops or reloads its tree has lost its lanes and its journal. That may disconnect only the clients of its group.
 * 3. As an exception to rule 1, a new term of the root group disconnects a client whose timeout is not the one in the log. The new leader
 *    learns the timeout from its reconnect.
 */
export class GroupIsolation implements Checker {
  readonly name = 'group-isolation'
  readonly #chronicle: CombinedChronicle
  readonly #connections = new Map<number, Connection>()
  /** The client library also leaves a server of its own accord, and is still connected at the final power failure. */
  readonly #realClients = new Set<string>()
  readonly #resetAtUsByGroup = new Map<GroupId, number>()
  /** The replicas that have not served since they loaded their tree. */
  readonly #loaded = new Set<string>()
  readonly #loggedTimeoutMsBySession = new Map<SessionId, number>()
  readonly #rootTermAtUsByServer = new Map<string, number>()

  constructor(chronicle: CombinedChronicle) {
    this.#chronicle = chronicle
  }

  observeReplica(group: GroupId, observation: Observation, atUs: number): void {
    const { type } = observation
    if (type === 'termStarted' && group === 0)
      this.#rootTermAtUsByServer.set(observation.server, atUs)
    // A replica gives up its tree before it loads the next one, and a client may notice that first.
    if (type === 'synchronised' && observation.kind !== 'DIFF')
      this.#resetAtUsByGroup.set(group, atUs)
    // It has no leader while the snapshot for it is being written.
    if (type === 'syncPlanned' && observation.sendsSnapshot === true)
      this.#resetAtUsByGroup.set(group, atUs)
    if (type !== 'loaded' && type !== 'serverEnded' && type !== 'termStarted') return
    const replica = `${group} ${observation.server}`
    if (type === 'loaded') this.#loaded.add(replica)
    if (type === 'termStarted' && !this.#loaded.delete(replica)) return
    const units = [...this.#chronicle.unitRecords.values()]
    const hasServed =
      type === 'serverEnded' || (type === 'loaded' && observation.cause !== 'recovered')
    if (hasServed || units.some((record) => record.group === group))
      this.#resetAtUsByGroup.set(group, atUs)
  }

  observeRootCommit({ header, body }: Txn): void {
    if (body.type === OpCode.createSession)
      this.#loggedTimeoutMsBySession.set(header.clientId, body.timeOut)
  }

  #committing({ control }: Commit): undefined {
    for (const [unit, record] of control?.units ?? [])
      for (const { units, groups } of this.#connections.values())
        if (units.has(unit)) groups.add(record?.move?.to ?? record?.group ?? 0)
  }

  observe(observation: Observation, atUs: number): string | undefined {
    if (observation.type === 'committing') return this.#committing(observation.commit)
    if (observation.type === 'dialled') this.#realClients.add(observation.client)
    if (observation.type === 'connected')
      this.#connection(observation.connection).handshake = observation
    if (observation.type === 'invoked') this.#invoked(observation)
    if (observation.type !== 'disconnected') return undefined
    const connection = this.#connection(observation.connection)
    this.#connections.delete(observation.connection)
    // A tenant also loses its connection with its password.
    if (this.#realClients.has(observation.client) || isTenant(observation.client)) return undefined
    if (this.#mustRenegotiate(connection, atUs)) return undefined
    const reset = [...this.#resetAtUsByGroup]
      .filter(([, resetAtUs]) => atUs - resetAtUs < noticeUs)
      .map(([group]) => group)
    const { groups, usesAllGroups, isLeaving } = connection
    if (isLeaving || reset.some((group) => usesAllGroups || groups.has(group))) return undefined
    return `${observation.client} lost n${observation.connection}; it used the groups [${[...groups].join(', ')}], and the groups in which a replica has recently lost its state are [${reset.join(', ')}]`
  }

  #mustRenegotiate({ handshake }: Connection, atUs: number): boolean {
    if (handshake === undefined) return false
    const termAtUs = this.#rootTermAtUsByServer.get(handshake.server) ?? -Infinity
    const loggedMs = this.#loggedTimeoutMsBySession.get(handshake.session) ?? handshake.timeoutMs
    return loggedMs !== handshake.timeoutMs && atUs - termAtUs < noticeUs
  }

  #invoked({ connection: id, operation }: Invoked): void {
    const connection = this.#connection(id)
    const paths = writesIn(operation).map(({ path }) => path)
    if ('path' in operation) paths.push(operation.path)
    if (operation.type === 'multiRead') paths.push(...operation.paths)
    if (operation.type === 'setWatches') paths.push(...Object.values(operation.watches).flat())
    if (operation.type === 'closeSession') connection.isLeaving = true
    const isRecursive =
      (operation.type === 'addWatch' && operation.isRecursive) ||
      (operation.type === 'setWatches' && operation.watches.recursive.length > 0)
    if (fanOutTypes.has(operation.type)) connection.usesAllGroups = true
    for (const path of paths) {
      const unit = unitOf(path)
      const move = this.#chronicle.unitRecords.get(unit ?? '/')?.move
      connection.groups.add(this.#chronicle.ownerOf(unit))
      if (move !== undefined) connection.groups.add(move.from).add(move.to)
      if (unit !== undefined) connection.units.add(unit)
      else if (isRecursive && !isAtOrBelow(path, '/shared')) connection.usesAllGroups = true
    }
  }

  #connection(id: number): Connection {
    let connection = this.#connections.get(id)
    if (connection === undefined) {
      connection = { units: new Set(), groups: new Set(), usesAllGroups: false, isLeaving: false }
      this.#connections.set(id, connection)
    }
    return connection
  }
}
