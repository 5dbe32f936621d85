/** The markers of the live chunks, and the ACLs of their `deletions`. */
import type { Acl } from '@quorate/protocol/client/acl'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { ChunkContent, JournalMarker } from './chunk.ts'
import type { ChunkList } from './chunk-list.ts'

export interface DeletedNode {
  readonly zxid: Zxid
  readonly czxid: Zxid
  readonly acl: readonly Acl[]
  readonly bytes: number
}

/** Estimates of the memory of a deleted node and of an ACL entry, without their text. */
const nodeBytes = 160
const aclEntryBytes = 100

export class JournalIndex {
  /** Oldest first. */
  markers: readonly JournalMarker[] = []
  bytes = 0
  readonly #deletedByKey = new Map<string, DeletedNode>()
  /** The index is complete after this zxid. */
  #afterZxid = Infinity

  get hasDeletions(): boolean {
    return this.#deletedByKey.size > 0
  }

  /** @param czxid 0 for the path's last indexed node */
  find(path: string, czxid: Zxid): DeletedNode | undefined {
    return this.#deletedByKey.get(keyOf(path, czxid))
  }

  /** Adds what a chunk has in a range of zxids that is not indexed yet. */
  add(content: ChunkContent, range: { readonly after: Zxid; readonly until: Zxid }): void {
    const isInRange = ({ zxid }: { readonly zxid: Zxid }): boolean =>
      zxid > range.after && zxid <= range.until
    for (const { zxid, czxid, path, acl: index } of content.deletions.filter(isInRange)) {
      const acl = content.acls[index]!
      const aclBytes = acl.reduce((sum, { id }) => sum + aclEntryBytes + id.id.length, 0)
      const bytes = nodeBytes + path.length + aclBytes
      const node = { zxid, czxid: czxid || zxid, acl, bytes }
      this.#set(keyOf(path, czxid), node)
      if (czxid !== 0) this.#set(path, { ...node, bytes: 0 })
    }
    const markers = content.markers.filter(({ position }) => isInRange(position))
    if (markers.length === 0) return
    this.markers = [...this.markers, ...markers].toSorted(
      (a, b) => a.position.zxid - b.position.zxid,
    )
  }

  /** Follows a change of where the live chunks begin. */
  cover(chunks: ChunkList): void {
    const indexedZxid = this.#afterZxid
    if (chunks.begin.zxid === indexedZxid) return
    for (const chunk of chunks.live.toReversed()) {
      if (!chunk.isIndexed || chunk.from.zxid >= indexedZxid) continue
      const content = chunks.contentOf(chunk)
      if (content === undefined) break
      this.add(content, { after: chunk.from.zxid, until: Math.min(chunk.to.zxid, indexedZxid) })
    }
    const afterZxid = (this.#afterZxid = chunks.begin.zxid)
    if (afterZxid < indexedZxid) return
    this.markers = this.markers.filter(({ position }) => position.zxid > afterZxid)
    for (const [key, { zxid, bytes }] of this.#deletedByKey) {
      if (zxid > afterZxid) continue
      this.#deletedByKey.delete(key)
      this.bytes -= bytes
    }
  }

  #set(key: string, node: DeletedNode): void {
    const known = this.#deletedByKey.get(key)
    if (known !== undefined && known.zxid > node.zxid) return
    this.#deletedByKey.set(key, node)
    this.bytes += node.bytes - (known?.bytes ?? 0)
  }
}

function keyOf(path: string, czxid: Zxid): string {
  return czxid === 0 ? path : `${czxid}${path}`
}
