/** A group's tree with its leader's preparer, in memory or in a store behind a cache of a few nodes. Digest mismatches fail the test. */
import assert from 'node:assert/strict'
import { type Acl, openAcl } from '@quorate/protocol/client/acl'
import {
  createRequest,
  pathVersionRequest,
  setAclRequest,
  setDataRequest,
} from '@quorate/protocol/client/client-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { type Codec, encode } from '@quorate/protocol/jute/codec'
import { juteMaxBufferDefault, JuteReader } from '@quorate/protocol/jute/jute-reader'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { superIdentity } from '@quorate/tree/acl/identity'
import type { PartitionChange } from '@quorate/tree/partition/partition-change'
import type { Preparer } from '@quorate/tree/prepare/preparer'
import type { RequestContext } from '@quorate/tree/prepare/request-context'
import { absent } from '@quorate/tree/store/node-store'
import type { KeyValueStore } from '@quorate/tree/stored/ports/key-value-store'
import { MemoryStoreDirectory } from '@quorate/tree/stored/ports/memory-store-directory'
import { Tree } from '@quorate/tree/tree'
import { findNode } from '../../src/rules/unit-pins.ts'

export interface Operation {
  readonly kind: 'create' | 'delete' | 'setData' | 'setACL'
  readonly path: string
  readonly data?: Uint8Array | null
  readonly acl?: readonly Acl[]
  readonly flags?: number
  readonly session?: number
}

const codecs = {
  create: createRequest,
  delete: pathVersionRequest,
  setData: setDataRequest,
  setACL: setAclRequest,
}

export function requestOf(operation: Operation): JuteReader {
  const fields = { data: null, acl: openAcl, flags: 0, version: -1, ...operation }
  return new JuteReader(encode(codecs[operation.kind] as Codec<typeof fields>, fields))
}

export class GroupTree {
  readonly tree: Tree
  readonly preparer: Preparer
  /** Every transaction that has been prepared. */
  readonly log: Uint8Array[] = []
  #appliedCount = 0
  readonly #steps: (() => void)[] = []
  readonly #store: KeyValueStore | undefined

  constructor(isStored = false) {
    const defer = (step: () => void): void => void this.#steps.push(step)
    this.#store = isStored ? new MemoryStoreDirectory({ defer }).create() : undefined
    this.tree = this.#open()
    this.tree.createSystemNodes()
    this.preparer = this.tree.preparer({
      extendedTypesEnabled: true,
      enforceQuota: false,
      skipAcl: false,
      digestEnabled: true,
      juteMaxBuffer: juteMaxBufferDefault,
    })
  }

  context(session = 1): RequestContext {
    const zxid = this.log.length + 1
    const identities = [superIdentity]
    return { sessionHigh: 0, sessionLow: session, cxid: 1, zxid, timeMs: zxid, identities }
  }

  /** Returns the error code. */
  write(operation: Operation): number {
    return this.#propose(operation.session, (context, writer) =>
      this.preparer.prepare(OpCode[operation.kind], requestOf(operation), context, writer),
    )
  }

  create(...paths: readonly string[]): this {
    for (const path of paths)
      assert.equal(this.write({ kind: 'create', path, data: utf8Encode(path) }), 0, path)
    return this.apply()
  }

  change(change: PartitionChange): this {
    this.#propose(0, (context, writer) => this.preparer.preparePartition(change, context, writer))
    return this
  }

  openSession(session: number): this {
    this.#propose(session, (context, writer) =>
      this.preparer.prepareCreateSession(4_000, context, writer),
    )
    return this
  }

  closeSession(session: number): this {
    this.#propose(session, (context, writer) => this.preparer.prepareCloseSession(context, writer))
    return this
  }

  /** Applies the oldest proposals. A stored tree takes one step of a flush before each. */
  apply(count = Infinity): this {
    const { storage } = this.tree
    for (const bytes of this.log.slice(this.#appliedCount, this.#appliedCount + count)) {
      this.#steps.shift()?.()
      if (this.#steps.length === 0) storage?.freeze().write({ isDurable: true }, assert.ifError)
      storage?.endTurn()
      this.tree.apply(bytes, 0, bytes.length)
      this.preparer.applied(++this.#appliedCount)
    }
    return this
  }

  /** Another tree on the same store, after a flush. */
  reopened(): Tree {
    while (this.#steps.length > 0) this.#steps.shift()!()
    this.tree.storage!.freeze().write({ isDurable: true }, assert.ifError)
    while (this.#steps.length > 0) this.#steps.shift()!()
    return this.#open()
  }

  #propose<T>(
    session: number | undefined,
    prepare: (context: RequestContext, writer: JuteWriter) => T,
  ): T {
    const writer = new JuteWriter()
    const result = prepare(this.context(session), writer)
    this.log.push(writer.copy())
    return result
  }

  #open(): Tree {
    return new Tree({
      extendedTypesEnabled: true,
      digestMismatched: (mismatch) => assert.fail(`digest mismatch ${JSON.stringify(mismatch)}`),
      storage: this.#store && { store: this.#store, cacheBytes: 1_024 },
    })
  }
}

/** Everything that a client can read of a node. */
export function nodeAt(tree: Tree, path: string): unknown {
  const node = findNode(tree, path)
  const stat = new Uint8Array(68)
  tree.writeStat(node, stat, 0)
  return { stat, data: tree.znodes.dataCopy(node), acl: tree.acl(node), kind: tree.ownerKind(node) }
}

export function subtreeAt(tree: Tree, top: string): Map<string, unknown> {
  const node = findNode(tree, top)
  if (node === absent) return new Map()
  const paths = [node, ...tree.znodes.descendants(node)].map((each) => tree.znodes.pathText(each))
  return new Map(paths.map((path) => [path, nodeAt(tree, path)]))
}
