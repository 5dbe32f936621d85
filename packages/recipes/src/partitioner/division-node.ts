/**
 * The node in which the members of a partitioner agree on their division.
 *
 * 1. Every write is conditional on the node that it was derived from.
 * 2. The node is ephemeral, so a partitioner leaves nothing behind. When its creator leaves, another member creates it again.
 */
import { ZooKeeperError } from '@quorate/client/core'
import { lenientText } from '@quorate/client/codecs/value-codec'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import type { CachedNode } from '../cache/cache-change.ts'
import { type Cache, cache } from '../cache/cache.ts'
import type { BytesClient } from '../foundation/bytes-client.ts'
import type { Limit } from '../foundation/limit.ts'
import { hasEnded, ownerOf, sessionOf, unless } from '../foundation/outcome.ts'
import { removeNodeIf } from '../foundation/removal.ts'

export class DivisionNode {
  readonly cache: Cache<string>
  readonly #zk: BytesClient
  readonly #path: string
  #mayBeOurs = false

  constructor(zk: BytesClient, path: string) {
    this.#zk = zk
    this.#path = path
    this.cache = cache(zk, path, { scope: 'node', codec: lenientText })
  }

  get current(): CachedNode<string> | undefined {
    return this.cache.node(this.#path)
  }

  /**
   * Does nothing if another member has changed the node first. The cache reports either change.
   * @throws ZooKeeperError InvalidValue if the node is not a partitioner's; a server error
   */
  async replace(found: CachedNode<string> | undefined, text: string, limit: Limit): Promise<void> {
    const path = this.#path
    const bytes = utf8Encode(text)
    if (found === undefined) {
      this.#mayBeOurs = true
      const write = this.#zk.create(path, bytes, { ephemeral: true, ...limit.call })
      await unless(write, 'NodeExists', 'NoNode')
    } else if (found.ephemeralOwner === 0n) {
      const message = `The partitioner needs the name ${path}, but a persistent node has it. Move that node, or give the partitioner another path.`
      throw new ZooKeeperError('InvalidValue', { path, message })
    } else {
      const write = this.#zk.set(path, bytes, { version: found.version, ...limit.call })
      await unless(write, 'BadVersion', 'NoNode')
    }
  }

  /** Deletes the node if this session owns it. */
  async remove(): Promise<void> {
    const zk = this.#zk
    if (this.#mayBeOurs && !hasEnded(zk))
      await removeNodeIf(zk, this.#path, (stat) => ownerOf(stat) === sessionOf(zk))
  }
}
