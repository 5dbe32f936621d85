import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { openAcl, Perms } from '@quorate/protocol/client/acl'
import {
  ChangeFlag,
  type ChangeRecord,
  ChangeScope,
  ChangeStatus,
  ChangeType,
} from '@quorate/protocol/client/change-records'
import { digestId } from '@quorate/protocol/client/digest-auth'
import { juteMaxBufferDefault } from '@quorate/protocol/jute/jute-reader'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import * as fc from 'fast-check'
import { create, remove, setData } from '../../replica-fixture.ts'
import {
  caughtUp,
  createOp,
  endsListing,
  lineOf,
  lists,
  multi,
  ownerAcl,
  put,
  scene,
  StreamClient,
} from './stream-fixture.ts'

const endsTransaction = ({ flags }: ChangeRecord): boolean =>
  (flags & ChangeFlag.endsTransaction) !== 0

describe('changes', () => {
  test('each scope gets its changes once, in order', () => {
    const { owner, writer } = scene()
    const { cursor } = owner.open()
    for (const path of ['/app/a', '/app/a/b', '/apple']) put(writer, path)
    setData(writer, '/app', 'y')
    remove(writer, '/app/a/b')
    const lines = (scope: number): string[] => owner.lines({ cursor, scope })
    assert.deepEqual(lines(ChangeScope.node), ['changed /app y'])
    assert.deepEqual(lines(ChangeScope.children), ['created /app/a x', 'changed /app y'])
    assert.deepEqual(lines(ChangeScope.subtree), [
      'created /app/a x',
      'created /app/a/b x',
      'changed /app y',
      'deleted /app/a/b',
    ])
    assert.deepEqual(owner.lines(), [])
  })

  for (const pageBytes of [1, 100_000])
    test(`the cursor of each change resumes right after it, with pages of ${pageBytes} bytes`, () => {
      const { owner, writer } = scene({ limits: { pageBytes } })
      owner.open()
      multi(
        writer,
        ['/app/a', '/b', '/app/c', '/app/d', '/e'].map((path) => createOp(path)),
      )
      put(writer, '/app/f')
      const changes = owner.changes()
      assert.deepEqual(changes.map(endsTransaction), [false, false, true, true])
      for (const [at, { cursorSuffix: cursor }] of changes.entries())
        assert.deepEqual(owner.lines({ cursor }), changes.slice(at + 1).map(lineOf))
    })

  test('a page that ends within a transaction does not report its zxid as complete', () => {
    const { owner, writer } = scene({ limits: { pageBytes: 1 } })
    owner.open()
    multi(writer, [createOp('/app/a'), createOp('/app/b')])
    const [first, second] = owner.pages()
    assert.deepEqual([first.zxid + 1, second.zxid], [first.changes[0].zxid, first.changes[0].zxid])
  })

  test('each page of a catch-up is bounded in what it sends and in what it reads', () => {
    const { owner, writer } = scene({ limits: { scanBytes: 500 } })
    owner.open()
    for (let i = 0; i < 20; i++) put(writer, `/other${i}`)
    put(writer, '/app/a')
    const pages = owner.pages()
    assert.ok(pages.length >= 5)
    assert.deepEqual(pages.flatMap(({ changes }) => changes).map(lineOf), ['created /app/a x'])
  })

  test('a page is also bounded in the ACLs that it reads from the disk', () => {
    const { world, leader, owner, writer } = scene({
      limits: { scanBytes: 5_000 },
      journal: { chunkBytes: 1_000, cacheBytes: 1 },
    })
    const id = { scheme: 'digest', id: `${'x'.repeat(5_000)}:hash` }
    put(writer, '/other', '', [...openAcl, { perms: Perms.read, id }])
    owner.open()
    for (let i = 0; i < 20; i++) setData(writer, '/other', '')
    world.run(2_000)
    const journal = leader.member.changeJournal!
    const countBefore = journal.status().readChunkCount
    owner.page()
    assert.equal(
      journal.status().readChunkCount - countBefore,
      2,
      "the cursor's chunk and the next",
    )
  })

  test('values near jute.maxbuffer arrive whole, one per page', () => {
    const { world, owner, writer } = scene()
    owner.open()
    const data = new Uint8Array(juteMaxBufferDefault - 100).fill(7)
    for (const path of ['/app/a', '/app/b']) create(writer, path, { data })
    world.run(10)
    for (const pages of [owner.pages(), owner.pages({ cursor: null, flags: lists })]) {
      const large = pages.map(({ changes }) => changes.filter(({ path }) => path !== '/app'))
      assert.deepEqual(
        large.map((changes) => changes.map(({ value }) => value?.length)),
        [[data.length], [data.length]],
      )
    }
  })

  test('a delete at the retention boundary is delivered, and an older cursor has expired', () => {
    const { world, leader, owner, writer } = scene({ journal: { bytesMax: 8_000, chunkBytes: 1 } })
    owner.open()
    const changes: ChangeRecord[] = []
    for (let i = 0; i < 30; i++) {
      put(writer, '/app/a')
      remove(writer, '/app/a')
      changes.push(...owner.changes())
    }
    world.run(2_000)
    const at = changes.findIndex(({ zxid }) => zxid === leader.member.changeJournal!.begin.zxid)
    assert.ok(at > 0)
    const rest = owner.lines({ cursor: changes[at].cursorSuffix })
    assert.deepEqual(rest, changes.slice(at + 1).map(lineOf))
    const page = owner.page({ cursor: changes[at - 1].cursorSuffix })
    assert.deepEqual([page.status, page.cursor], [ChangeStatus.expired, null])
  })
})

describe('a listing', () => {
  test('has parents first and siblings by name, within its scope', () => {
    const { owner, writer } = scene({ limits: { listedNodes: 1 } })
    for (const path of ['/app/b', '/app/a-', '/app/a', '/app/a/z', '/apple']) put(writer, path)
    const paths = (scope: number, path = '/app'): string[] =>
      owner.changes({ cursor: null, flags: lists, scope, path }).map((change) => change.path)
    assert.deepEqual(paths(ChangeScope.node), ['/app'])
    assert.deepEqual(paths(ChangeScope.children), ['/app', '/app/a', '/app/a-', '/app/b'])
    assert.deepEqual(paths(ChangeScope.subtree), [
      '/app',
      '/app/a',
      '/app/a/z',
      '/app/a-',
      '/app/b',
    ])
    assert.deepEqual(paths(ChangeScope.children, '/'), ['/', '/app', '/apple', '/zookeeper'])
  })

  test('ends its pages before children that are still being indexed, and skips none', () => {
    const { owner, writer } = scene()
    const children = Array.from({ length: 600 }, (_, i) => `/app/a/${i}`.padEnd(1_000, '.'))
    const paths = ['/app/a', ...children, '/app/b']
    multi(
      writer,
      paths.map((path) => createOp(path)),
    )
    const pages = owner.pages({ flags: lists }).map(({ changes }) => changes.map((it) => it.path))
    assert.deepEqual(pages.slice(0, 2), [['/app', '/app/a'], []])
    assert.deepEqual(pages.flat(), ['/app', ...paths.toSorted()])
  })

  test('always marks its end, also if it is empty or resumed after its last entry', () => {
    const { owner } = scene()
    assert.equal(owner.page({ flags: lists, path: '/missing' }).flags, caughtUp | endsListing)
    const [{ cursorSuffix }] = owner.changes({ cursor: null, flags: lists })
    const page = owner.page({ cursor: cursorSuffix })
    assert.deepEqual([page.flags, page.changes], [caughtUp | endsListing, []])
    assert.equal(owner.page().flags, caughtUp)
    assert.equal(owner.page({ cursor: cursorSuffix, path: '/' }).status, ChangeStatus.invalid)
  })

  test('passes more hidden nodes than a page lists', () => {
    const replica = { superDigest: digestId('owner:secret') }
    const { leader, writer } = scene({ replica, limits: { listedNodes: 1 } })
    for (const name of ['', '/a', '/b']) put(writer, `/zookeeper/cluster${name}`)
    const reader = new StreamClient(leader, { flags: lists, path: '/zookeeper/cluster' })
    const pages = [reader.page(), reader.page(), reader.page()]
    assert.ok(pages.some(({ flags }) => (flags & endsListing) !== 0))
    assert.deepEqual(
      pages.flatMap(({ changes }) => changes.map(({ path }) => path)),
      ['/zookeeper/cluster'],
    )
  })

  test('equals the tree at its end, whatever changes and whichever servers answer meanwhile', () => {
    const limits = { listedNodes: 2, pageBytes: 300 }
    const { leader, followers, owner, writer } = scene({ count: 3, storedIds: [1], limits })
    const readers = [leader, ...followers].map((machine) => new StreamClient(machine))
    const paths = fc
      .array(fc.constantFrom('a', 'b', 'c'), { minLength: 1, maxLength: 2 })
      .map((names) => `/app/${names.join('/')}`)
    const writes = fc.array(fc.tuple(fc.nat(3), paths), { maxLength: 4 })
    let count = 0
    fc.assert(
      fc.property(fc.infiniteStream(writes), (rounds) => {
        const mirror = new Map<string, string>()
        let cursor: Uint8Array | null = null
        for (let flags = 0; (flags & endsListing) === 0;) {
          for (const [kind, path] of rounds.next().value as [number, string][])
            if (kind === 0) remove(writer, path)
            else if (kind === 1) setData(writer, path, String(count++))
            else create(writer, path)
          const page = readers[count++ % 3].page({ cursor, flags: lists })
          for (const change of page.changes) apply(mirror, change)
          ;({ cursor, flags } = page)
        }
        const tree = new Map<string, string>()
        for (const change of owner.changes({ cursor: null, flags: lists })) apply(tree, change)
        assert.deepEqual(mirror, tree)
      }),
      { numRuns: 12 },
    )
  })

  test('makes few blocking reads of a stored tree for each page', () => {
    const { world, leader, writer } = scene({ storedIds: [1] })
    multi(
      writer,
      Array.from({ length: 1_000 }, (_, i) => createOp(`/app/${i}`)),
    )
    world.run(500)
    const storage = leader.member.tree.storage!
    const reader = new StreamClient(leader)
    const readsAtStart = storage.blockingReads
    let count = 0
    for (let flags = 0; (flags & endsListing) === 0;) {
      const readsBefore = storage.blockingReads
      const page = reader.page({ flags: lists })
      assert.ok(storage.blockingReads - readsBefore < 80)
      count += page.changes.length
      flags = page.flags
    }
    assert.equal(count, 1_001)
    const readCount = storage.blockingReads - readsAtStart
    assert.ok(readCount > 900 && readCount < 1_070, `each name is read about once: ${readCount}`)
  })

  for (const storedIds of [[], [1]])
    test(`stops at a node that the reader may not list${storedIds.length > 0 ? ', in a stored tree' : ''}`, () => {
      const { leader, owner, writer } = scene({ storedIds, limits: { listedNodes: 1 } })
      put(writer, '/app/p', 'x', ownerAcl)
      for (const path of ['/app/p/a', '/app/p/a/b', '/app/p/c', '/app/q']) put(writer, path)
      const reader = new StreamClient(leader, { flags: lists })
      assert.deepEqual(reader.lines(), ['existing /app', 'existing /app/p ?', 'existing /app/q x'])
      const children = (path: string): string[] =>
        reader.lines({ cursor: null, path, scope: ChangeScope.children })
      assert.deepEqual(children('/app/p'), ['existing /app/p ?'])
      assert.deepEqual(children('/app/p/a'), ['existing /app/p/a x', 'existing /app/p/a/b x'])
      const { cursorSuffix: cursor } = owner
        .changes({ flags: lists })
        .find(({ path }) => path === '/app/p/a')!
      assert.deepEqual(reader.lines({ cursor }), ['existing /app/q x'])
    })
})

/** Also checks that no effect arrives twice, or before the node. */
function apply(mirror: Map<string, string>, { type, path, value }: ChangeRecord): void {
  assert.equal(mirror.has(path), type !== ChangeType.existing && type !== ChangeType.created, path)
  if (value === null) mirror.delete(path)
  else mirror.set(path, utf8Decode(value, 0, value.length))
}
