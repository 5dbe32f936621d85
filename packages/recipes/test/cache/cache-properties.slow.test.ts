/** Compares the cache with the tree whenever it claims to be exact, under random changes and connection losses. */
import assert from 'node:assert/strict'
import { before, describe, it } from 'node:test'
import {
  array,
  assert as check,
  asyncProperty,
  constant,
  constantFrom,
  oneof,
  record,
  type Arbitrary,
} from 'fast-check'
import type { ZooKeeper, Zxid } from '@quorate/client'
import { type Cache, cache, type CacheChange } from '../../src/index.ts'
import { cacheSources, server, useServer, withoutStream } from '../support/shared-server.ts'

let writer: ZooKeeper
let count = 0

const path = array(constantFrom('a', 'b', 'c'), { minLength: 0, maxLength: 3 }).map((names) =>
  names.map((name) => `/${name}`).join(''),
)

const step = oneof(
  { weight: 6, arbitrary: record({ type: constant('create' as const), path }) },
  { weight: 6, arbitrary: record({ type: constant('set' as const), path }) },
  { weight: 4, arbitrary: record({ type: constant('delete' as const), path }) },
  { weight: 3, arbitrary: record({ type: constant('replace' as const), path }) },
  { weight: 1, arbitrary: constant({ type: 'cut' as const, path: '' }) },
  { weight: 4, arbitrary: constant({ type: 'breathe' as const, path: '' }) },
  { weight: 1, arbitrary: constant({ type: 'sync' as const, path: '' }) },
)

type Step = typeof step extends Arbitrary<infer S> ? S : never
type Content = Readonly<Record<string, string>>

/** The contents of the tree after each transaction of the only writer. */
class Chronicle {
  readonly #states: { readonly zxid: Zxid; readonly content: Content }[] = []

  record(zxid: Zxid, now: Content): void {
    this.#states.push({ zxid, content: now })
  }

  at(zxid: Zxid): Content {
    return this.#states.findLast((state) => state.zxid <= zxid)?.content ?? {}
  }
}

/** Applies each change that is possible, and records the result. */
class Writer {
  readonly chronicle = new Chronicle()
  readonly #root: string
  readonly #content = new Map<string, string>()
  #valueCount = 0

  constructor(root: string) {
    this.#root = root
  }

  async apply(what: Step): Promise<void> {
    const node = this.#root + what.path
    const value = `v${++this.#valueCount}`
    const isThere = this.#content.has(node)
    const hasChildren = [...this.#content.keys()].some((other) => other.startsWith(`${node}/`))
    const parent = node.slice(0, node.lastIndexOf('/'))
    const isCreatable = !isThere && (what.path === '' || this.#content.has(parent))
    if (what.type === 'create' && isCreatable) {
      await writer.create(node, value)
      this.#content.set(node, value)
    } else if (what.type === 'set' && isThere) {
      await writer.set(node, value)
      this.#content.set(node, value)
    } else if (what.type === 'delete' && isThere && !hasChildren) {
      await writer.delete(node)
      this.#content.delete(node)
    } else if (what.type === 'replace' && isThere && !hasChildren) {
      await writer.transaction().delete(node).create(node, value).commit()
      this.#content.set(node, value)
    } else return
    this.chronicle.record(writer.lastZxid, Object.fromEntries(this.#content))
  }
}

function content(of: Cache<string>): Content {
  return Object.fromEntries([...of.nodes()].map(({ path: at, value }) => [at, value]))
}

/** Replays the cache's changes from an empty tree. The result must equal the cache's content. */
async function replay(changes: AsyncIterable<CacheChange<string>>, into: Map<string, string>) {
  for await (const change of changes) {
    if (change.type === 'added') assert.ok(!into.has(change.path), `${change.path} added twice`)
    else if (change.type !== 'invalid') assert.equal(into.get(change.path), change.old?.value)
    if (change.type === 'removed') into.delete(change.path)
    else if (change.type !== 'invalid') into.set(change.path, change.node.value)
  }
}

/** Lets the client handle its input, and the cache update its zxid. */
async function turns(amount: number): Promise<void> {
  for (let i = 0; i < amount; i++) await new Promise((resolve) => setImmediate(resolve))
}

async function checkExactCopies(numRuns: number): Promise<void> {
  const reader = await server.client()
  let exactCount = 0
  await check(
    asyncProperty(array(step, { minLength: 5, maxLength: 60 }), async (steps) => {
      const root = `/property${++count}`
      const work = new Writer(root)
      const tree = cache(reader, root)
      const told = new Map<string, string>()
      const replayed = replay(tree.changes(), told)
      const looks: { readonly zxid: Zxid; readonly content: Content }[] = []
      const changes = tree.changes()
      const watching = (async () => {
        for await (const _ of changes)
          if (tree.isExact) looks.push({ zxid: tree.zxid, content: content(tree) })
      })()
      for (const what of steps) {
        if (what.type === 'cut') server.dropConnections(reader)
        else if (what.type === 'breathe') await turns(5)
        else if (what.type === 'sync') await tree.sync()
        else await work.apply(what)
        if (tree.isExact) looks.push({ zxid: tree.zxid, content: content(tree) })
      }
      const zxid = await tree.sync()
      assert.deepEqual(content(tree), work.chronicle.at(zxid))
      await tree.close()
      await Promise.all([replayed, watching])
      assert.deepEqual(Object.fromEntries(told), content(tree))
      // Writes are recorded only when they are answered, and copies are taken at any time, so compare them at the end.
      for (const look of looks) assert.deepEqual(look.content, work.chronicle.at(look.zxid))
      exactCount += looks.length
    }),
    { numRuns },
  )
  assert.ok(exactCount > 100, `only ${exactCount} exact copies were seen`)
}

for (const [source, settings] of cacheSources)
  describe(`a cache on ${source}`, { timeout: 120_000 }, () => {
    useServer({}, settings)
    before(async () => {
      writer = await server.client()
    })
    it('equals the tree at its zxid while it is exact, and in the end', () =>
      checkExactCopies(settings === withoutStream ? 60 : 30))
  })
