/**
 * The part of a group's history that a recovery needs: the control table, the sessions, and the nodes down to the units' top nodes.
 * The contents of the units are skipped, so a group that is larger than memory can be read.
 */
import type { Acl } from '@quorate/protocol/client/acl'
import { OpCode } from '@quorate/protocol/client/op-code'
import { readInt32 } from '@quorate/protocol/jute/bytes'
import { decode, encode } from '@quorate/protocol/jute/codec'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import { PageReader } from '@quorate/protocol/txn/partition-txn'
import { txn, txnType } from '@quorate/protocol/txn/txn-records'
import { formatSessionId, type SessionId, sessionIdOf, type Zxid } from '@quorate/protocol/txn/zxid'
import { isAtOrBelow } from '@quorate/protocol/client/path-relations'
import type { TreeLoader } from '@quorate/tree/snapshot/snapshot-image'
import { Tree } from '@quorate/tree/tree'
import type { SessionKey } from '../model/commands.ts'
import type { UnitPatterns } from '../model/unit-patterns.ts'
import { attachmentKey } from '../rules/control-keys.ts'

/** The offset of ephemeralOwner in a persisted Stat. */
const ownerAt = 44

/** Load a snapshot into it, and then pass it the transactions that follow. */
export class GroupOutline implements TreeLoader {
  readonly patterns: UnitPatterns
  readonly #owners = new Set<SessionId>()
  #tree: Tree
  #loader: TreeLoader

  constructor(patterns: UnitPatterns) {
    this.patterns = patterns
    this.#tree = this.#newTree()
    this.#loader = this.#tree.loader()
  }

  /** It omits transactions, so its last zxid, its digest and its Stats are not the group's. */
  get tree(): Tree {
    return this.#tree
  }

  /** The sessions that are attached to the group, or may own one of its snapshot's or imported nodes. */
  get sessions(): ReadonlySet<SessionKey> {
    const prefix = attachmentKey('')
    const attached = Array.from(this.#tree.control.entries(prefix), ([key]) =>
      key.slice(prefix.length),
    )
    return new Set([...attached, ...Array.from(this.#owners, (id) => formatSessionId(id))])
  }

  /** Discards a snapshot that failed to load. */
  forget(): void {
    this.#owners.clear()
    this.#tree = this.#newTree()
    this.#loader = this.#tree.loader()
  }

  addSession(id: SessionId, timeoutMs: number): void {
    this.#loader.addSession(id, timeoutMs)
  }

  addAcl(aclId: number, acl: readonly Acl[]): void {
    this.#loader.addAcl(aclId, acl)
  }

  addNode(...node: Parameters<TreeLoader['addNode']>): void {
    const [bytes, pathStart, pathEnd] = node
    this.#addOwner(bytes, node[6])
    if (this.#keeps(bytes.subarray(pathStart, pathEnd))) this.#loader.addNode(...node)
  }

  finish(zxid: Zxid): void {
    this.#loader.finish(zxid)
  }

  transaction(bytes: Uint8Array): void {
    const type = txnType(bytes, 0)
    if (type === OpCode.partition || type === OpCode.closeSession)
      return this.#apply(this.#withoutPage(bytes))
    const paths = Tree.pathsOf(bytes, 0, bytes.length)
    if (type === OpCode.createSession || paths.some((path) => this.#keeps(path))) this.#apply(bytes)
  }

  #apply(bytes: Uint8Array): void {
    this.#tree.apply(bytes, 0, bytes.length)
  }

  /** Also notes the owners that the transaction adds or removes. */
  #withoutPage(bytes: Uint8Array): Uint8Array {
    const { header, body } = decode(txn, bytes)
    this.#owners.delete(body.type === OpCode.partition ? body.cleanUp : header.clientId)
    if (body.type !== OpCode.partition || body.page === null) return bytes
    for (const entry = new PageReader(body.page); entry.next();)
      if (entry.exists) this.#addOwner(body.page, entry.statAt)
    return encode(txn, { header, body: { ...body, page: null }, digest: undefined })
  }

  #addOwner(bytes: Uint8Array, statAt: number): void {
    const high = readInt32(bytes, statAt + ownerAt)
    const low = readInt32(bytes, statAt + ownerAt + 4)
    const isUnownedOrContainer = (high & 0x7fff_ffff) === 0 && low === 0
    const isTtl = high >>> 8 === 0xff_0000
    if (!isUnownedOrContainer && !isTtl) this.#owners.add(sessionIdOf(high, low))
  }

  #keeps(bytes: Uint8Array): boolean {
    const path = utf8Decode(bytes, 0, bytes.length) || '/'
    const { patterns } = this
    return (
      patterns.unitOf(path) === path ||
      patterns.isAboveUnits(path) ||
      isAtOrBelow(path, '/zookeeper')
    )
  }

  #newTree(): Tree {
    return new Tree({ extendedTypesEnabled: true })
  }
}
