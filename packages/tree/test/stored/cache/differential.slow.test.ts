/** A stored tree with a tiny cache answers as the in-memory tree does, whenever it is flushed, evicted, prefetched or reopened. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Perms } from '@quorate/protocol/client/acl'
import { OpCode } from '@quorate/protocol/client/op-code'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { sessionIdOf } from '@quorate/protocol/txn/zxid'
import { absent, rootNode } from '../../../src/store/node-store.ts'
import type { CleanableKind } from '../../../src/store/owner-index.ts'
import type { Pin } from '../../../src/stored/cache/prefetcher.ts'
import { Tree } from '../../../src/tree.ts'
import * as fc from 'fast-check'
import { KeyKind, kindRange } from '../../../src/stored/format/keys.ts'
import { scanAll } from '../../../src/stored/ports/key-order.ts'
import type { NaiveOp } from '../../naive-tree.ts'
import { digestOf, freshTree, Leader } from '../../tree-fixture.ts'
import { openList } from '../../tree-steps.ts'
import { CachedTree, find, readAll, textOf } from './cached-tree.ts'

/** The last one looks like a TTL. */
const sessions = [
  sessionIdOf(0, 1),
  sessionIdOf(0x0100_0000, 2),
  sessionIdOf(0xff00_0000 | 0, 0x0400_0003),
]
const long = 'x'.repeat(255)
const names = ['a', 'a', 'b', 'b', 'ü', long, `${long}1`, `${long}2`, `${long}${long}3`]
const oddPaths = ['', '/', '//', '//a', 'a', 'a/b', '/a/', '/a//b', '/a\0', '/zookeeper/config']
const quotaOps: NaiveOp[] = [
  ['/zookeeper/quota/a', ''],
  ['/zookeeper/quota/a/zookeeper_limits', 'count=-1,bytes=-1=;byteHardLimit=2000;countHardLimit=9'],
  ['/zookeeper/quota/a/zookeeper_stats', 'count=0,bytes=0'],
].map(([path, text]) => ({
  type: OpCode.create,
  path,
  data: utf8Encode(text),
  acl: openList,
}))
const createKinds = [
  [OpCode.create, 0, 0],
  [OpCode.create2, 0, 0],
  [OpCode.create2, 2, 0],
  [OpCode.create, 1, 0],
  [OpCode.create, 3, 0],
  [OpCode.createContainer, 4, 0],
  [OpCode.createTTL, 5, 1_000],
  [OpCode.createTTL, 5, 0x0400_0003],
] as const

class Run {
  readonly #numbers: Iterator<number>
  readonly #stored: CachedTree
  readonly #memory = freshTree()
  #leaders: readonly [Leader, Leader]
  readonly #pins: Pin[] = []
  #zxid = 0

  constructor(numbers: Iterator<number>, cacheBytes: number) {
    this.#numbers = numbers
    this.#stored = new CachedTree(cacheBytes)
    this.#leaders = this.#lead()
  }

  step(): void {
    const { storage, steps } = this.#stored
    const choice = this.#below(100)
    if (choice < 40) this.#propose()
    else if (choice < 60) this.#apply(1 + this.#below(4))
    else if (choice < 70)
      this.#compareAt(this.#below(8) === 0 ? this.#pick(oddPaths) : this.#path())
    else if (choice < 73) this.#compareIndexes()
    else if (choice < 80) this.#prefetch()
    else if (choice < 86) {
      if (!storage.isFrozen) {
        const frozen = storage.freeze()
        steps.push(() => frozen.write({ isDurable: true }, assert.ifError))
      }
    } else if (choice < 98) {
      for (let i = 0; i < 3; i++) steps.splice(this.#below(steps.length + 1), 1)[0]?.()
    } else if (choice < 99) this.#compareView()
    else this.#reopen()
    if (this.#below(3) > 0) this.#stored.storage.endTurn()
  }

  finish(): void {
    this.#reopen()
    for (const path of pathsOf(this.#memory)) this.#compareAt(path)
    this.#compareIndexes()
    const { store, tree } = this.#stored
    const count = (kind: number): number => [...scanAll(store, kindRange(kind))].length
    const { znodes } = this.#memory
    const longData = [...znodes.descendants(rootNode), rootNode].filter(
      (node) => znodes.dataLength(node) > 512,
    )
    const cleanable = znodes.cleanableCount('container') + znodes.cleanableCount('ttl')
    assert.equal(count(KeyKind.node), znodes.count)
    assert.equal(count(KeyKind.data), longData.length)
    assert.equal(count(KeyKind.owned), tree.ephemeralCount + cleanable)
    assert.deepEqual(pathsOf(tree), pathsOf(this.#memory))
  }

  #lead(): readonly [Leader, Leader] {
    const options = { enforceQuota: true }
    return [new Leader(this.#stored.tree, options), new Leader(this.#memory, options)]
  }

  #reopen(): void {
    this.#apply(Infinity)
    this.#stored.reopen()
    this.#leaders = this.#lead()
  }

  #propose(): void {
    const zxid = ++this.#zxid
    const context = { session: this.#pick(sessions), zxid, timeMs: zxid, identities: [] }
    const choice = this.#below(40)
    const random = [this.#op(), this.#op(), this.#op()]
    const ops = choice === 0 ? quotaOps : random.filter(({ type }) => type !== OpCode.setACL)
    const [found, expected] = this.#leaders.map((leader) => {
      if (choice < 6) return leader.prepareMulti(ops, context)
      if (choice === 6) return leader.prepareCloseSession(context)
      if (choice === 7) return leader.prepareCreateSession(4_000, context)
      if (choice === 8) return leader.prepareDeleteContainer(random[0].path, context)
      return leader.prepare(random[0], context)
    })
    // The ephemerals of one multi may be listed in either order.
    const comparable = (bytes: Uint8Array): Uint8Array => (choice === 6 ? bytes.toSorted() : bytes)
    assert.deepEqual(comparable(found.proposed.bytes), comparable(expected.proposed.bytes))
  }

  #op(): NaiveOp {
    const choice = this.#below(10)
    const length = this.#pick([-1, 0, 3, 3, 512, 513, 700])
    const data = length < 0 ? null : new Uint8Array(length).fill(this.#below(256))
    const own = [{ perms: Perms.read, id: { scheme: 'ip', id: `10.0.0.${this.#below(50)}` } }]
    const acl = this.#below(3) === 0 ? [...openList, ...own] : openList
    if (choice < 4) {
      const [type, flags, ttl] = this.#pick(createKinds)
      return { type, flags, ttl, path: this.#newPath(), data, acl }
    }
    const type = choice < 7 ? OpCode.delete : choice < 9 ? OpCode.setData : OpCode.setACL
    return { type, path: this.#path(), data, acl }
  }

  #apply(count: number): void {
    for (let i = 0; i < count && this.#leaders[0].inFlight.length > 0; i++) {
      const [found, expected] = this.#leaders.map((leader) => {
        leader.apply(1)
        const { result, digest } = leader.tree
        return [result.err, result.body.written().slice(result.start), digestOf(digest)]
      })
      assert.deepEqual(found, expected)
    }
  }

  #prefetch(): void {
    const next = this.#leaders[0].inFlight[0]?.bytes
    const paths = [this.#path(), this.#newPath(), this.#pick(oddPaths)].map(utf8Encode)
    if (next !== undefined) paths.push(...Tree.pathsOf(next, 0, next.length))
    this.#pins.push(this.#stored.storage.prefetch(paths, assert.ifError))
    if (this.#below(3) > 0) for (const pin of this.#pins.splice(0)) pin.release()
  }

  #compareAt(path: string): void {
    const { tree } = this.#stored
    const limit = 1 + this.#below(3)
    const after = this.#below(2) === 0 ? undefined : utf8Encode(this.#pick(names))
    const [found, expected] = [tree, this.#memory].map((one) => {
      const node = find(one, path)
      const page = node === absent ? [] : one.znodes.childNames(node, after, limit).map(textOf)
      return [page, readAll(one, path)]
    })
    assert.deepEqual(found, expected, path)
  }

  #compareIndexes(): void {
    assert.deepEqual(indexesOf(this.#stored.tree), indexesOf(this.#memory))
  }

  #compareView(): void {
    const view = this.#stored.storage.openView()
    const entries = [...scanAll(view, kindRange(KeyKind.node))]
    assert.equal(entries.length, this.#memory.znodes.count)
    assert.deepEqual(view.scan(kindRange(KeyKind.node), 3), entries.slice(0, 3))
    this.#stored.flush()
    assert.deepEqual(entries, [...scanAll(this.#stored.store, kindRange(KeyKind.node))])
    view.close()
  }

  /** Mostly one that exists. */
  #path(): string {
    return this.#below(5) === 0 ? this.#newPath() : this.#pick(pathsOf(this.#memory))
  }

  #newPath(): string {
    const parents = pathsOf(this.#memory).filter((path) => !path.startsWith('/zookeeper'))
    const parent = this.#below(3) === 0 ? this.#pick(['/', '/a']) : this.#pick(parents)
    return `${parent === '/' ? '' : parent}/${this.#pick(names)}`
  }

  #below(bound: number): number {
    return Number(this.#numbers.next().value) % bound
  }

  #pick<T>(items: readonly T[]): T {
    return items[this.#below(items.length)]
  }
}

function pathsOf({ znodes }: Tree): string[] {
  return ['/', ...Array.from(znodes.descendants(rootNode), (n) => znodes.pathText(n)).toSorted()]
}

function indexesOf(tree: Tree): unknown {
  const { znodes } = tree
  const cleanable = (kind: CleanableKind): unknown => {
    const paths: string[] = []
    let cursor: Uint8Array | undefined
    do {
      const page = znodes.cleanablePage(kind, cursor, 2)
      paths.push(...page.paths.map(textOf))
      cursor = page.next
    } while (cursor !== undefined)
    return [znodes.cleanableCount(kind), paths.toSorted()]
  }
  return {
    totals: [znodes.count, znodes.contentBytes, tree.ephemeralCount, tree.lastZxid],
    sessions: tree.timeoutMsBySession,
    closedOwners: tree.closedOwners,
    owners: new Set(znodes.ephemeralOwners()),
    ephemerals: sessions.map((id) => znodes.ephemeralPaths(id).map(textOf).toSorted()),
    lazyEphemerals: sessions.map((id) => {
      const lazy = new Set(Array.from(znodes.lazyEphemeralPaths(id), textOf))
      return znodes.ephemeralPaths(id).every((path) => lazy.has(textOf(path)))
    }),
    containers: cleanable('container'),
    ttlNodes: cleanable('ttl'),
  }
}

test('a stored tree gives the same transactions, replies and digests as a tree in memory', () => {
  const numbers = fc.noShrink(fc.noBias(fc.infiniteStream(fc.nat(), { noHistory: true })))
  fc.assert(
    fc.property(numbers, fc.constantFrom(0, 1_500, 6_000, 1 << 20), (stream, cacheBytes) => {
      const run = new Run(stream, cacheBytes)
      for (let i = 0; i < 500; i++) run.step()
      run.finish()
    }),
    { seed: 25, numRuns: 12 },
  )
})
