import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { CommittedTree } from '../../history/committed-tree.ts'
import { isSystemPath } from '../../history/model-tree.ts'
import type { HistoryRead, Observation, StreamEvent } from '../../history/observation.ts'
import { formatZxid } from '../../history/txn-chronicle.ts'
import type { Checker } from '../checker.ts'
import { CommittedChanges, describeChange, type Lanes, singleLane } from './committed-changes.ts'
import { historyProblem } from './node-history.ts'
import { StreamPosition } from './stream-position.ts'

interface Reader {
  position: StreamPosition
  /** Whether it has no cursor yet. */
  isNew: boolean
  /** How many changes were committed when the reader called `sync`, and when it made the last call that has returned. */
  syncingCount: number
  syncedCount: number
  /** Whether it has called `sync` since the faults ended, and whether it has caught up after that. */
  recovery: 'none' | 'syncing' | 'caught up'
  /** The latest beginning of the history on any server that may have answered this stream. */
  beginZxid: Zxid
  readonly savedByCursor: Map<number, StreamPosition>
}

/** The errors with which a stream may end at any time. */
const endingCodes: ReadonlySet<string> = new Set([
  'Aborted',
  'Closed',
  'ConnectionLoss',
  'SessionExpired',
])

/**
 * A change stream equals the committed history, also when it continues from a cursor in another session and on another server.
 *
 * 1. It has every change of its nodes exactly once, with its value and Stat, and nothing else. The changes of one unit are in order.
 * 2. The changes of a transaction come together, and the last one says so.
 * 3. A listing, amended by the changes that arrive during it, is the state of the nodes at `ready`.
 * 4. Neither a progress item nor a cursor is past a change that the reader was not given.
 * 5. Values are withheld exactly as the ACLs demand.
 * 6. No genuine cursor is foreign or invalid. It expires only if its server's history has no change at or before it.
 * 7. Every reader catches up after the faults.
 * 8. A node's history has the same changes, newest first.
 * 9. No stream opens at a cursor that reaches further back than a genuine one.
 *
 * The root node and the nodes below /zookeeper are not modelled.
 */
export class ChangeStreams implements Checker {
  readonly name = 'change-streams'
  readonly reads: Checker['reads'] = [
    'streamed',
    'historyRead',
    'retained',
    'connected',
    'disconnected',
    'faultsEnded',
    'ended',
  ]
  readonly #changes: CommittedChanges
  readonly #readers = new Map<string, Reader>()
  readonly #beginZxidByServer = new Map<string, Zxid>()
  /** A client may still be reading from its previous server. */
  readonly #lastServersByClient = new Map<string, readonly string[]>()
  /** A client's process has further sessions, such as one that queries outcomes. */
  readonly #openByConnection = new Map<
    number,
    { readonly client: string; readonly server: string }
  >()
  #haveFaultsEnded = false

  constructor(committed: CommittedTree, lanes: Lanes = singleLane) {
    this.#changes = new CommittedChanges(committed, lanes)
  }

  observe(observation: Observation): string | undefined {
    if (observation.type === 'faultsEnded') this.#haveFaultsEnded = true
    if (observation.type === 'retained') {
      this.#beginZxidByServer.set(observation.server, observation.beginZxid)
      for (const client of this.#readers.keys()) this.#noteBeginning(client)
    } else if (observation.type === 'connected') {
      const { client, server } = observation
      const previous = this.#lastServersByClient.get(client)?.slice(-1) ?? []
      this.#lastServersByClient.set(client, [...previous, server])
      this.#openByConnection.set(observation.connection, observation)
      this.#noteBeginning(client)
    } else if (observation.type === 'disconnected')
      this.#openByConnection.delete(observation.connection)
    if (observation.type === 'ended') return this.#ended()
    if (observation.type === 'historyRead') return this.#historyRead(observation)
    if (observation.type !== 'streamed') return undefined
    const { client, event } = observation
    this.#changes.update()
    if (event.type === 'begun') return this.#begun(client, event)
    const reader = this.#readers.get(client)!
    const problem = this.#streamed(reader, event)
    if (problem === undefined) return undefined
    const { scope, path } = reader.position.target
    return `${client} gets ${describeEvent(event)} from its stream of ${path} (${scope}), but ${problem}`
  }

  #begun(client: string, { target, from }: StreamEvent & { readonly type: 'begun' }): undefined {
    const { recovery, savedByCursor = new Map<number, StreamPosition>() } =
      this.#readers.get(client) ?? {}
    const isNew = from === undefined
    this.#readers.set(client, {
      position: isNew ? new StreamPosition(this.#changes, target) : savedByCursor.get(from)!.copy(),
      isNew,
      syncingCount: 0,
      syncedCount: 0,
      recovery: recovery === 'caught up' ? recovery : 'none',
      beginZxid: 0,
      savedByCursor,
    })
    this.#noteBeginning(client)
  }

  /** A server verifies a cursor by the last change at or before it. */
  #mayExpire({ beginZxid, position }: Reader): boolean {
    const changes = [...this.#changes.byLane.values()].flat()
    return beginZxid > 0 && !changes.some(({ zxid }) => zxid > beginZxid && zxid <= position.zxid)
  }

  /** A gateway may ask any replica. */
  #noteBeginning(client: string): void {
    const reader = this.#readers.get(client)
    if (reader === undefined) return
    const servers = [...(this.#lastServersByClient.get(client) ?? [])]
    for (const open of this.#openByConnection.values())
      if (open.client === client) servers.push(open.server)
    for (const [server, zxid] of this.#beginZxidByServer)
      if (this.#changes.lanes !== singleLane || servers.includes(server))
        reader.beginZxid = Math.max(reader.beginZxid, zxid)
  }

  #streamed(
    reader: Reader,
    event: Exclude<StreamEvent, { readonly type: 'begun' }>,
  ): string | undefined {
    const { position } = reader
    switch (event.type) {
      case 'opened':
        if (reader.isNew) position.started()
        reader.isNew = false
        return undefined
      case 'forgeryAccepted':
        return 'it has no login, and no server has signed that cursor'
      case 'saved':
        reader.savedByCursor.set(event.cursor, position.copy())
        return undefined
      case 'syncing':
        reader.syncingCount = this.#changes.count
        if (this.#haveFaultsEnded && reader.recovery === 'none') reader.recovery = 'syncing'
        return undefined
      case 'synced':
        reader.syncedCount = reader.syncingCount
        return undefined
      case 'caughtUp':
        if (reader.recovery === 'syncing') reader.recovery = 'caught up'
        return position.caughtUp(reader.syncingCount)
      case 'failed':
        if (event.code === 'CursorExpired')
          return this.#mayExpire(reader)
            ? undefined
            : `its server has every change after ${formatZxid(reader.beginZxid)}`
        // A gateway cannot start a stream while one of its groups has no quorum.
        if (event.code === 'ThrottledOp' && reader.isNew) return undefined
        // The flood's subtree may have a limit on sessions or watches.
        if (event.code === 'QuotaExceeded' && /^\/flood(\/|$)/.test(reader.position.target.path))
          return undefined
        return endingCodes.has(event.code) ? undefined : 'no fault can cause that'
      case 'ready':
        return position.ready(event.zxid)
      case 'progress':
        return position.progressed(event.zxid)
      default:
        if (event.path === '/' || isSystemPath(event.path)) return undefined
        if (event.type === 'existing') return position.listed(event)
        return position.changed(event, event.endsTransaction, reader.syncedCount)
    }
  }

  #historyRead(read: HistoryRead): string | undefined {
    const { client, path } = read
    this.#changes.update()
    const knownCount = this.#readers.get(client)?.syncedCount ?? 0
    const problem = historyProblem(read, this.#changes.lastOf(path), knownCount)
    return problem && `${client} reads the history of ${path}, and ${problem}`
  }

  #ended(): string | undefined {
    for (const [client, { recovery }] of this.#readers)
      if (recovery !== 'caught up') return `${client} has not caught up since the faults ended`
    return undefined
  }
}

function describeEvent(event: StreamEvent): string {
  if ('path' in event) return describeChange(event)
  if ('code' in event) return event.code
  return 'zxid' in event && event.zxid >= 0
    ? `${event.type} at ${formatZxid(event.zxid)}`
    : event.type
}
