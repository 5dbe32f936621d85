/** The records of {@link OpCode.getChildrenPage} and {@link OpCode.deleteSubtree}. */
import { boolean, type Codec, int, record, string, vector } from '../jute/codec.ts'
import { multiResponse, type MultiResult } from './multi-records.ts'
import { type Stat, stat } from './stat.ts'

/** A server returns at most this many names in a page, whatever the request's limit. */
export const childrenPageNamesMax = 10_000

/** string path · string after · int limit */
export interface ChildrenPageRequest {
  readonly path: string
  /** Only names that sort after this one, by their UTF-8 bytes, are listed. Empty for the first page. */
  readonly after: string
  /** At least 1. */
  readonly limit: number
}

export const childrenPageRequest: Codec<ChildrenPageRequest> = record({
  path: string,
  after: string,
  limit: int,
})

/** vector<string> children · boolean hasMore · Stat */
export interface ChildrenPageResponse {
  /** In ascending order. Not empty if `hasMore` is set. */
  readonly children: readonly string[]
  readonly hasMore: boolean
  readonly stat: Stat
}

export const childrenPageResponse: Codec<ChildrenPageResponse> = record({
  children: vector(string),
  hasMore: boolean,
  stat,
})

/** string path · int version · int limit */
export interface DeleteSubtreeRequest {
  readonly path: string
  /** The version that the subtree's root must have, or -1. */
  readonly version: number
  /** The most nodes that this request deletes. At least 1. */
  readonly limit: number
}

export const deleteSubtreeRequest: Codec<DeleteSubtreeRequest> = record({
  path: string,
  version: int,
  limit: int,
})

/** int type · string path: the operation that the client is not permitted to perform. */
export interface SubtreeRefusal {
  /** OpCode.getChildren or OpCode.delete. */
  readonly type: number
  readonly path: string
}

/**
 * The server runs each deleteSubtree as a multi and returns that multi's reply. The multi starts with a check of the subtree's root unless
 * it ends by deleting that root. If the server refuses without proposing, the reply is one error result and a `SubtreeRefusal`.
 */
export interface DeleteSubtreeResponse {
  readonly results: readonly MultiResult[]
  readonly refusal?: SubtreeRefusal
}

const subtreeRefusal: Codec<SubtreeRefusal> = record({ type: int, path: string })

export const deleteSubtreeResponse: Codec<DeleteSubtreeResponse> = {
  encode(writer, { results, refusal }) {
    multiResponse.encode(writer, results)
    if (refusal !== undefined) subtreeRefusal.encode(writer, refusal)
  },
  decode(reader) {
    const results = multiResponse.decode(reader)
    return reader.remaining > 0 ? { results, refusal: subtreeRefusal.decode(reader) } : { results }
  },
}
