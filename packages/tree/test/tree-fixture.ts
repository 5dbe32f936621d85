/** A tree with its preparer, asked with records instead of bytes, and ways to look at all of it. */
import assert from 'node:assert/strict'
import type { Acl } from '@quorate/protocol/client/acl'
import {
  createRequest,
  createTtlRequest,
  pathVersionRequest,
  setAclRequest,
  setDataRequest,
} from '@quorate/protocol/client/client-records'
import { type MultiOp, multiRequest } from '@quorate/protocol/client/multi-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { Codec } from '@quorate/protocol/jute/codec'
import { juteMaxBufferDefault, JuteReader } from '@quorate/protocol/jute/jute-reader'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { utf8Decode, utf8Encode } from '@quorate/protocol/platform/utf8'
import { txn, type Txn } from '@quorate/protocol/txn/txn-records'
import { type SessionId, sessionIdHigh, sessionIdLow } from '@quorate/protocol/txn/zxid'
import type { DigestHalves } from '../src/snapshot/snapshot-image.ts'
import type { CleanableKind } from '../src/store/owner-index.ts'
import type { Tree } from '../src/tree.ts'
import type { Preparer } from '../src/prepare/preparer.ts'
import type { PreparerOptions, RequestContext } from '../src/prepare/request-context.ts'
import type { NaiveContext, NaiveOp } from './naive-tree.ts'
import { checkedTreeOptions, createTree, emptyCache, endTurn } from './test-storage.ts'
import { people, sessions, type Step } from './tree-steps.ts'
import { mock } from 'node:test'
import { NodeStore, rootNode } from '../src/store/node-store.ts'

/** A transaction that was prepared but not applied. */
export interface Proposed {
  readonly bytes: Uint8Array
  readonly contentCrc: number
  readonly zxid: number
}

export interface PrepareOutcome {
  readonly err: number
  readonly proposed: Proposed
}

const requestCodecs = new Map<number, Codec<never>>([
  [OpCode.create, createRequest],
  [OpCode.create2, createRequest],
  [OpCode.createContainer, createRequest],
  [OpCode.createTTL, createTtlRequest],
  [OpCode.delete, pathVersionRequest],
  [OpCode.setData, setDataRequest],
  [OpCode.setACL, setAclRequest],
  [OpCode.check, pathVersionRequest],
] as unknown as [number, Codec<never>][])

/** A tree that must never see a digest that is not its own. */
export function emptyTree(): Tree {
  return createTree(checkedTreeOptions)
}

export function freshTree(): Tree {
  const tree = emptyTree()
  tree.createSystemNodes()
  return tree
}

export function digestOf({ high, low }: DigestHalves): bigint {
  return (BigInt(high >>> 0) << 32n) | BigInt(low >>> 0)
}

export function findNode(tree: Tree, path: string): number {
  const bytes = utf8Encode(path)
  return tree.znodes.find(bytes, 0, bytes.length)
}

export class Leader {
  readonly tree: Tree
  preparer: Preparer
  readonly inFlight: Proposed[] = []

  constructor(tree: Tree = freshTree(), options: Partial<PreparerOptions> = {}) {
    this.tree = tree
    this.preparer = tree.preparer({
      extendedTypesEnabled: true,
      enforceQuota: false,
      skipAcl: false,
      digestEnabled: true,
      juteMaxBuffer: juteMaxBufferDefault,
      ...options,
    })
  }

  prepare(op: NaiveOp, context: NaiveContext): PrepareOutcome {
    const defaults = { data: null, acl: null, flags: 0, ttl: 0, version: -1 }
    const request = encoded(requestCodecs.get(op.type)!, { ...defaults, ...op })
    return this.#propose(context, (real, writer) =>
      this.preparer.prepare(op.type, request, real, writer),
    )
  }

  prepareMulti(ops: readonly NaiveOp[], context: NaiveContext): PrepareOutcome {
    const defaults = { data: null, acl: null, flags: 0, ttl: 0, version: -1 }
    const whole = ops.map((op) => ({ ...defaults, ...op })) as unknown as readonly MultiOp[]
    const request = encoded(multiRequest as Codec<never>, whole)
    return this.#propose(context, (real, writer) => {
      this.preparer.prepareMulti(request, real, writer)
      return 0
    })
  }

  prepareCloseSession(context: NaiveContext): PrepareOutcome {
    return this.#propose(context, (real, writer) => {
      this.preparer.prepareCloseSession(real, writer)
      return 0
    })
  }

  prepareCreateSession(timeoutMs: number, context: NaiveContext): PrepareOutcome {
    return this.#propose(context, (real, writer) => {
      this.preparer.prepareCreateSession(timeoutMs, real, writer)
      return 0
    })
  }

  prepareDeleteContainer(path: string, context: NaiveContext): PrepareOutcome {
    return this.#propose(context, (real, writer) =>
      this.preparer.prepareDeleteContainer(utf8Encode(path), real, writer),
    )
  }

  /** Applies the oldest proposals. */
  apply(count: number = this.inFlight.length): void {
    for (const { bytes, contentCrc, zxid } of this.inFlight.splice(0, count)) {
      this.tree.apply(bytes, 0, bytes.length, contentCrc)
      this.preparer.applied(zxid)
    }
  }

  #propose(
    context: NaiveContext,
    prepare: (real: RequestContext, writer: JuteWriter) => number,
  ): PrepareOutcome {
    endTurn(this.tree)
    const writer = new JuteWriter()
    const session = context.session as SessionId
    const err = prepare(
      {
        ...context,
        sessionHigh: sessionIdHigh(session),
        sessionLow: sessionIdLow(session),
        cxid: 1,
      },
      writer,
    )
    const { contentCrc } = this.preparer
    const proposed = { bytes: writer.copy(), contentCrc, zxid: context.zxid }
    this.inFlight.push(proposed)
    return { err, proposed }
  }
}

export function decodeTxn(bytes: Uint8Array): Txn {
  return txn.decode(new JuteReader(bytes))
}

/** All that a client or a snapshot can see of a node. */
export interface NodePicture {
  readonly data: Uint8Array | null
  readonly acl: readonly Acl[]
  readonly czxid: number
  readonly mzxid: number
  readonly pzxid: number
  readonly ctime: number
  readonly mtime: number
  readonly version: number
  readonly cversion: number
  readonly aversion: number
  readonly owner: bigint
}

export function picture(tree: Tree): Map<string, NodePicture> {
  const nodes = tree.znodes
  const pictures = new Map<string, NodePicture>()
  for (const node of [0, ...nodes.descendants(0)]) {
    assert.equal(findNode(tree, nodes.pathText(node)), node)
    pictures.set(nodes.pathText(node), {
      data: nodes.dataCopy(node),
      acl: tree.acl(node),
      czxid: nodes.czxid(node),
      mzxid: nodes.mzxid(node),
      pzxid: nodes.pzxid(node),
      ctime: nodes.ctime(node),
      mtime: nodes.mtime(node),
      version: nodes.version(node),
      cversion: nodes.cversion(node),
      aversion: nodes.aversion(node),
      owner: digestOf({ high: nodes.ownerHigh(node), low: nodes.ownerLow(node) }),
    })
  }
  return pictures
}

function names(paths: readonly Uint8Array[]): string[] {
  return paths.map((path) => utf8Decode(path)).toSorted()
}

/** The names of the nodes that are registered as special. */
export function registers(tree: Tree): unknown {
  const { znodes } = tree
  const cleanable = (kind: CleanableKind): string[] =>
    names(znodes.cleanablePage(kind, undefined, 1_000_000).paths)
  return {
    containers: cleanable('container'),
    ttlNodes: cleanable('ttl'),
    ephemerals: Array.from(znodes.ephemeralOwners(), (session) => [
      session,
      names(znodes.ephemeralPaths(session)),
    ]).toSorted(([a], [b]) => (String(a) < String(b) ? -1 : 1)),
    ephemeralCount: tree.ephemeralCount,
    sessions: Array.from(tree.timeoutMsBySession).toSorted(([a], [b]) => (a < b ? -1 : 1)),
  }
}

/** Everything about two trees is the same. */
export function assertSameTree(actual: Tree, expected: Tree): void {
  emptyCache(actual)
  assert.deepEqual(picture(actual), picture(expected))
  assert.deepEqual(registers(actual), registers(expected))
  assert.equal(digestOf(actual.digest), digestOf(expected.digest))
  assert.equal(actual.lastZxid, expected.lastZxid)
}

function encoded(codec: Codec<never>, value: object): JuteReader {
  const writer = new JuteWriter()
  codec.encode(writer, value as never)
  return new JuteReader(writer.copy())
}

/** Prepares what a step of a random run asks for, and applies what it says. */
export function take(leader: Leader, one: Step, zxid: number): void {
  if (one.kind === 'apply') {
    leader.apply(one.count)
    return
  }
  const context = {
    session: sessions['session' in one ? one.session : 0],
    zxid,
    timeMs: 1_000 + zxid,
    identities: people['who' in one ? one.who : 0],
  }
  if (one.kind === 'single') leader.prepare(one.op, context)
  else if (one.kind === 'multi') leader.prepareMulti(one.ops, context)
  else if (one.kind === 'deleteContainer') leader.prepareDeleteContainer(one.path, context)
  else if (one.kind === 'closeSession') leader.prepareCloseSession(context)
  else leader.prepareCreateSession(4_000, context)
}

/** The private records of a tree, for a test that needs a state which no short sequence of transactions produces. */
export function nodeStoreOf(tree: Tree): NodeStore {
  const { mock: spy } = mock.method(NodeStore.prototype, 'pathCopy')
  tree.znodes.pathCopy(rootNode)
  spy.restore()
  return spy.calls[0].this as NodeStore
}
