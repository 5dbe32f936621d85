/**
 * The watches of a gateway's connections in all groups, as the four-letter words report them. No group is asked, so a watch is absent
 * while it is being handed over. A recursive watch above the units is set in every group, and counts once.
 */
import type { SessionId } from '@quorate/protocol'
import type { WatchesView } from '@quorate/replica'
import { type GroupId, rootGroup } from '../../model/records.ts'
import type { LaneWatches } from './lane-watches.ts'

export interface WatchingConnection {
  readonly sessionId: SessionId
  readonly lanes: readonly { readonly group: GroupId; readonly watches: LaneWatches }[]
}

/** Only so many watches are examined for the number of distinct paths. Each further one counts as a path of its own. */
const examinedCountMax = 250_000
/** The index by path ends when its text would have this many characters, because no answer can be longer. */
const indexLengthMax = 64 * 1_048_576
const sessionIdLengthMin = 16

export class GatewayWatches implements WatchesView {
  readonly #connections: Iterable<WatchingConnection>

  constructor(connections: Iterable<WatchingConnection>) {
    this.#connections = connections
  }

  get connectionCount(): number {
    return this.#sum((connection) => Math.sign(dataCountOf(connection)))
  }

  get watchCount(): number {
    return this.#sum(dataCountOf)
  }

  /** `watch_count` of `mntr`, which includes child watches. */
  get totalCount(): number {
    const childCount = this.#sum(({ lanes }) =>
      lanes.reduce((sum, { watches }) => sum + watches.childCount, 0),
    )
    return this.watchCount + childCount
  }

  get pathCount(): number {
    const paths = new Set<string>()
    let examinedCount = 0
    for (const connection of this.#connections)
      for (const path of dataPathsOf(connection)) {
        if (examinedCount === examinedCountMax) return paths.size + this.watchCount - examinedCount
        examinedCount++
        paths.add(path)
      }
    return paths.size
  }

  get pathsBySessionId(): WatchesView['pathsBySessionId'] {
    return pathsBySessionId(this.#connections)
  }

  get sessionIdsByPath(): WatchesView['sessionIdsByPath'] {
    const idsByPath = new Map<string, SessionId[]>()
    let length = 0
    for (const connection of this.#connections)
      for (const path of dataPathsOf(connection)) {
        if (length > indexLengthMax) return idsByPath
        const ids = idsByPath.get(path)
        if (ids === undefined) idsByPath.set(path, [connection.sessionId])
        else ids.push(connection.sessionId)
        length += sessionIdLengthMin + (ids === undefined ? path.length : 0)
      }
    return idsByPath
  }

  /** The watches of every kind. */
  *entries(): ReturnType<LaneWatches['entries']> {
    for (const { lanes } of this.#connections)
      for (const { group, watches } of lanes)
        yield* watches.entries({ isInUnitsOnly: group !== rootGroup })
  }

  #sum(countOf: (connection: WatchingConnection) => number): number {
    let sum = 0
    for (const connection of this.#connections) sum += countOf(connection)
    return sum
  }
}

function* pathsBySessionId(
  connections: Iterable<WatchingConnection>,
): WatchesView['pathsBySessionId'] {
  for (const connection of connections)
    if (dataCountOf(connection) > 0) yield [connection.sessionId, [...dataPathsOf(connection)]]
}

function dataCountOf({ lanes }: WatchingConnection): number {
  let count = 0
  for (const { group, watches } of lanes)
    count += watches.dataCount - (group === rootGroup ? 0 : watches.outsideUnitsCount)
  return count
}

function* dataPathsOf({ lanes }: WatchingConnection): Iterable<string> {
  for (const { group, watches } of lanes)
    yield* watches.dataPaths({ isInUnitsOnly: group !== rootGroup })
}
