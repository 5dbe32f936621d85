/** The records of ClickHouse Keeper's operations. The others have those of `create`, `delete` and `getChildren2`. */
import { boolean, buffer, byte, type Codec, int, record, string, vector } from '../jute/codec.ts'
import { type Stat, stat } from './stat.ts'

/** Which children a listing includes. */
export const ChildFilter = { all: 0, persistent: 1, ephemeral: 2 } as const

/** string path · boolean watch · byte filter */
export interface FilteredListRequest {
  readonly path: string
  readonly watch: boolean
  /** One of {@link ChildFilter}. */
  readonly filter: number
}

export const filteredListRequest: Codec<FilteredListRequest> = record({
  path: string,
  watch: boolean,
  filter: byte,
})

/** string path · boolean watch · byte filter · boolean withStats · boolean withData */
export interface ListWithDataRequest extends FilteredListRequest {
  readonly withStats: boolean
  readonly withData: boolean
}

export const listWithDataRequest: Codec<ListWithDataRequest> = record({
  path: string,
  watch: boolean,
  filter: byte,
  withStats: boolean,
  withData: boolean,
})

/** vector<string> children · Stat · vector<Stat> stats · vector<buffer> values. The last two are empty unless they were requested. */
export interface ListWithDataResponse {
  readonly children: readonly string[]
  readonly stat: Stat
  readonly stats: readonly Stat[]
  readonly values: readonly (Uint8Array | null)[]
}

export const listWithDataResponse: Codec<ListWithDataResponse> = record({
  children: vector(string),
  stat,
  stats: vector(stat),
  values: vector(buffer),
})

/** string path · int limit, for removeRecursive and listRecursive */
export interface PathLimitRequest {
  readonly path: string
  /** A number of nodes. The server reads it as unsigned. */
  readonly limit: number
}

export const pathLimitRequest: Codec<PathLimitRequest> = record({ path: string, limit: int })

/** string path · int version · Stat */
export interface CheckStatRequest {
  readonly path: string
  readonly version: number
  /** A field of −1 matches any value. */
  readonly stat: Stat
}

export const checkStatRequest: Codec<CheckStatRequest> = record({
  path: string,
  version: int,
  stat,
})
