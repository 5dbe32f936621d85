/** The replies to {@link OpCode.getNodeType}, whose request is a path, and to {@link OpCode.getNode}. */
import { buffer, type Codec, int, long, record, vector } from '../jute/codec.ts'
import { type Acl, acl } from './acl.ts'
import { readPlainStat, type Stat, stat } from './stat.ts'

/** The position in this list is the number on the wire. */
export const nodeTypeNames = ['persistent', 'ephemeral', 'container', 'ttl'] as const

/** int type · long ttl */
export interface GetNodeTypeResponse {
  readonly type: number
  /** In milliseconds; 0 unless it is a TTL node. */
  readonly ttl: number
}

export const getNodeTypeResponse: Codec<GetNodeTypeResponse> = record({ type: int, ttl: long })

/** Stat · vector<ACL> · int type · long ttl · buffer data. The request is `string path · int limit`. */
export interface GetNodeResponse {
  readonly stat: Stat
  /** As getACL shows it. */
  readonly acl: readonly Acl[]
  readonly nodeType: GetNodeTypeResponse
  /** Also null if the value has more bytes than the request's limit. */
  readonly data: Uint8Array | null
}

export const getNodeResponse: Codec<GetNodeResponse> = record({
  stat: { encode: (writer, value: Stat) => stat.encode(writer, value), decode: readPlainStat },
  acl: vector(acl),
  nodeType: getNodeTypeResponse,
  data: buffer,
})
