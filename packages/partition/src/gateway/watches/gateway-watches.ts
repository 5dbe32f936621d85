/**
 * The watches of a gateway's connections in all groups, as the four-letter words report them. No group is asked, so a watch is absent
 * while it is being handed over. A recursive watch above the units is set in every group, and counts once.
 */
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { WatchesView } from '@quorate/replica/monitoring/inspection'
import { type GroupId, rootGroup } from '../../model/records.ts'
import type { LaneWatches, LaneWatchParts, UnitWatcher } from './lane-watches.ts'

export interface WatchingConnection {
  readonly sessionId: SessionId
  readonly lanes: readonly { readonly group: GroupId; readonly watches: LaneWatches }[]
}

type SharedTable = Pick<LaneWatchParts, 'table'>

export class GatewayWatches implements WatchesView {
  readonly #connections: Iterable<WatchingConnection>
  readonly #shared: SharedTable | undefined

  /** @param connections all of the gateway's if `shared` is given, and otherwise a single one */
  constructor(connections: Iterable<WatchingConnection>, shared?: SharedTable) {
    this.#connections = connections
    this.#shared = shared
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
    return this.#shared?.table.dataWatchCounts().pathCount ?? this.watchCount
  }

  get pathsBySessionId(): WatchesView['pathsBySessionId'] {
    return this.#bySessionId(dataPathsOf)
  }

  get sessionIdsByPath(): WatchesView['sessionIdsByPath'] {
    if (this.#shared !== undefined) return sessionIdsByPath(this.#shared)
    return [...this.pathsBySessionId].flatMap(([id, paths]) =>
      Array.from(paths, (path) => [path, [id]] as const),
    )
  }

  sweep(): boolean {
    return this.#shared?.table.sweep() === true
  }

  /** The length of {@link entries}. */
  get entryCount(): number {
    return this.#sum(({ lanes }) =>
      lanes.reduce(
        (sum, { group, watches }) =>
          sum + watches.entryCount({ isInUnitsOnly: group !== rootGroup }),
        0,
      ),
    )
  }

  /** The watches of every kind. */
  *entries(): ReturnType<LaneWatches['entries']> {
    for (const { lanes } of this.#connections)
      for (const { group, watches } of lanes)
        yield* watches.entries({ isInUnitsOnly: group !== rootGroup })
  }

  *#bySessionId<Paths>(
    pathsOf: (connection: WatchingConnection) => Paths,
  ): Iterable<readonly [SessionId, Paths]> {
    for (const connection of Array.from(this.#connections))
      if (dataCountOf(connection) > 0) yield [connection.sessionId, pathsOf(connection)]
  }

  #sum(countOf: (connection: WatchingConnection) => number): number {
    let sum = 0
    for (const connection of this.#connections) sum += countOf(connection)
    return sum
  }
}

function* sessionIdsByPath({ table }: SharedTable): WatchesView['sessionIdsByPath'] {
  for (const [path, watchers] of table.dataWatchersByPath()) {
    const connections = new Set(watchers.map((watcher) => (watcher as UnitWatcher).connection))
    yield [utf8Decode(path, 0, path.length), Array.from(connections, (it) => it.sessionId)]
  }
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
