/**
 * Decides which recorded results the client of one outcome query may see. Anyone can compute a default session password, so it does not
 * prove that this client sent the writes. The result of a create would leak a path.
 *
 * 1. A created path is revealed to a client that may list every node above it, or that proves that it knows the path.
 * 2. A proof omits sequence numbers. While the parent exists, a number is revealed only to a client that may list it or create in it.
 * 3. The result of a reconfiguration is revealed to a client that may read or change the configuration.
 */
import { Perms } from '@quorate/protocol/client/acl'
import { burstWritesMax } from '@quorate/protocol/client/bursts'
import { multiResponse } from '@quorate/protocol/client/multi-records'
import { createdPathsProof, withoutSequenceNumber } from '@quorate/protocol/client/outcome-records'
import { slash } from '@quorate/protocol/client/path'
import { statLength } from '@quorate/protocol/client/stat'
import { bytesEqual, readInt32 } from '@quorate/protocol/jute/bytes'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { utf8Decode, utf8Encode } from '@quorate/protocol/platform/utf8'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { parentOf } from '@quorate/protocol/client/path-relations'
import { absent } from '@quorate/tree/store/node-store'
import type { Tree } from '@quorate/tree/tree'

/** Bounds the work of one query, whose lookups may block on the store. Beyond it, results that need a lookup stay hidden. */
const lookupsMax = burstWritesMax
/** The last header of a multi's result. No path, Stat or configuration ends like it. */
const multiEnd = Uint8Array.of(0xff, 0xff, 0xff, 0xff, 1, 0xff, 0xff, 0xff, 0xff)

export class OutcomeAccess {
  readonly #tree: Tree
  readonly #permits: (node: number, perms: number) => boolean
  readonly #nodeByPath = new Map<string, number>()
  /** Caches the access decision for each write, so that repeating a query entry costs nothing and allows no further guess at the path. */
  readonly #verdictByZxid = new Map<Zxid, boolean>()

  /** @param permits whether the querying client has one of the permissions on a node */
  constructor(tree: Tree, permits: (node: number, perms: number) => boolean) {
    this.#tree = tree
    this.#permits = permits
  }

  maySee(zxid: Zxid, body: Uint8Array, proof: Uint8Array | undefined): boolean {
    const verdict = this.#verdictByZxid.get(zxid) ?? this.#decide(zxid, body, proof)
    this.#verdictByZxid.set(zxid, verdict)
    return verdict
  }

  #decide(zxid: Zxid, body: Uint8Array, proof: Uint8Array | undefined): boolean {
    const disclosure = disclosureOf(body)
    if (disclosure !== 'configuration')
      return disclosure.length === 0 || this.#mayName(disclosure, zxid, proof)
    const config = this.#find('/zookeeper/config', zxid)
    return config !== undefined && this.#permitsOrIsGone(config, Perms.read | Perms.write)
  }

  #mayName(paths: readonly string[], zxid: Zxid, proof: Uint8Array | undefined): boolean {
    const isProven = proof !== undefined && bytesEqual(proof, createdPathsProof(paths))
    if (!isProven) return paths.every((path) => this.#mayListAbove(path, zxid))
    return paths.every((path) => {
      if (withoutSequenceNumber(path) === path) return true
      const parent = this.#find(parentOf(path), zxid)
      return parent !== undefined && this.#permitsOrIsGone(parent, Perms.read | Perms.create)
    })
  }

  #mayListAbove(path: string, zxid: Zxid): boolean {
    for (let above = path; above !== '/';) {
      above = parentOf(above)
      const node = this.#find(above, zxid)
      if (node === undefined || node === absent || !this.#permits(node, Perms.read)) return false
    }
    return true
  }

  #permitsOrIsGone(node: number, perms: number): boolean {
    return node === absent || this.#permits(node, perms)
  }

  /** @returns `absent` also for a node that was created after the write, and undefined once the query has made `lookupsMax` lookups */
  #find(path: string, zxid: Zxid): number | undefined {
    const { znodes } = this.#tree
    let node = this.#nodeByPath.get(path)
    if (node === undefined) {
      if (this.#nodeByPath.size === lookupsMax) return undefined
      const bytes = utf8Encode(path)
      node = znodes.find(bytes, 0, bytes.length)
      this.#nodeByPath.set(path, node)
    }
    return node !== absent && znodes.czxid(node) > zxid ? absent : node
  }
}

/** The created paths that a result names, or the configuration. The table does not record the type of a write, so this goes by shape. */
export function disclosureOf(body: Uint8Array): readonly string[] | 'configuration' {
  if (bytesEqual(body.subarray(-multiEnd.length), multiEnd)) {
    const results = multiResponse.decode(new JuteReader(body))
    return results.flatMap((result) => ('path' in result ? [result.path] : []))
  }
  const pathEnd = body[4] === slash ? 4 + readInt32(body, 0) : -1
  if (pathEnd > 0 && (pathEnd === body.length || pathEnd + statLength === body.length))
    return [utf8Decode(body, 4, pathEnd)]
  return body.length <= statLength ? [] : 'configuration'
}
