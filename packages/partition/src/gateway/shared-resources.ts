/** What all connections of a gateway use: its dependencies, its front end and its totals. It has no state of any one connection. */
import type { FrontConnection } from '@quorate/replica/front/front-connection'
import type { FrontEnd } from '@quorate/replica/front/front-end'
import type { WatchTable } from '@quorate/tree/watches/watch-table'
import type { ChangeFeeds } from './changes/change-feeds.ts'
import type { GatewayCounters, GatewayParts } from './gateway-parts.ts'

export interface SharedResources extends GatewayParts {
  readonly counters: GatewayCounters
  readonly front: FrontEnd<FrontConnection>
  readonly changeFeeds: ChangeFeeds
  /** The watches of all lanes. Only `LaneWatches` changes it. */
  readonly watchTable: WatchTable
  /** The requests in flight of all connections. Only `RequestQueue` changes it. */
  readonly inFlight: { count: number; bytes: number }
  /** The held replies and events of all connections. Only `ReleaseOrder` changes it. */
  readonly held: { bytes: number }
}
