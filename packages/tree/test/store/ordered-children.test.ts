import assert from 'node:assert/strict'
import { it } from 'node:test'
import { utf8Decode, utf8Encode } from '@quorate/protocol/platform/utf8'
import { absent } from '../../src/store/node-store.ts'
import { OrderedChildLists, OrderedNodeStore } from '../../src/store/ordered-children.ts'

/** Counts the paths that are looked at, as a measure of work. */
class CountingStore extends OrderedNodeStore {
  pathReads = 0

  override pathChunk(node: number): Uint8Array {
    this.pathReads++
    return super.pathChunk(node)
  }
}

class Parent {
  readonly nodes = new CountingStore()
  readonly nodesByName = new Map<string, number>()
  readonly #lists = new OrderedChildLists(this.nodes)
  readonly #root = this.#add(absent, '/')
  #node = this.#add(this.#root, '/p')

  toggle(name: string): void {
    const node = this.nodesByName.get(name)
    if (node === undefined) this.nodesByName.set(name, this.#add(this.#node, `/p/${name}`))
    else {
      this.nodes.remove(node)
      this.nodesByName.delete(name)
    }
  }

  /** Takes the number of the node that was deleted last. */
  addElsewhere(name: string): void {
    this.#add(this.#root, `/${name}`)
  }

  index(names: number): boolean {
    return this.#lists.index(this.#node, { names })
  }

  renumberAll(): void {
    this.#node = this.nodes.renumber(this.#node)
    for (const [name, node] of this.nodesByName)
      this.nodesByName.set(name, this.nodes.renumber(node))
  }

  page(after: string, limit: number): string[] {
    const names = this.#lists.names(this.#node, utf8Encode(after), limit)
    return names.map((name) => utf8Decode(name, 0, name.length))
  }

  #add(parent: number, path: string): number {
    const bytes = utf8Encode(path)
    return this.nodes.add(parent, bytes, 0, bytes.length)
  }
}

function seeded(seed: number): (bound: number) => number {
  let state = seed
  return (bound) => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0
    return Math.floor((state / 2 ** 32) * bound)
  }
}

it('lists pages like a sorted list while children come and go', () => {
  for (let seed = 1; seed <= 4; seed++) {
    const below = seeded(seed)
    const parent = new Parent()
    const name = (): string => below(2000 * seed).toString(36)
    for (let i = 0; i < 3000 * seed; i++) parent.toggle(name())
    for (let round = 0; round < 60; round++) {
      const after = round % 10 === 0 ? '' : name()
      const limit = 1 + below(900)
      const sorted = [...parent.nodesByName.keys()].filter((other) => other > after).toSorted()
      assert.deepEqual(parent.page(after, limit), sorted.slice(0, limit), `seed ${seed}`)
      for (let i = below(300); i > 0; i--) parent.toggle(name())
      parent.addElsewhere(`other-${round}`)
    }
  }
})

it('builds the order in bounded slices while children come, go and are renumbered', () => {
  const below = seeded(5)
  const parent = new Parent()
  const name = (): string => `node-${below(8000).toString(3)}`
  for (let i = 0; i < 12_000; i++) parent.toggle(name())
  const next = [...parent.nodesByName.keys()][200]
  assert.equal(parent.index(200), false)
  parent.toggle(next)
  for (let isComplete = false; !isComplete;) {
    for (let i = 0; i < 100; i++) parent.toggle(name())
    parent.renumberAll()
    parent.nodes.pathReads = 0
    isComplete = parent.index(200)
    assert.ok(parent.nodes.pathReads < 3000)
  }
  while (parent.nodesByName.size > 0) {
    assert.ok(parent.index(0))
    assert.deepEqual(parent.page('', 8000), [...parent.nodesByName.keys()].toSorted())
    for (const oldest of [...parent.nodesByName.keys()].slice(0, 300)) parent.toggle(oldest)
  }
})

it('lists a child once however often it was deleted and created again', () => {
  const parent = new Parent()
  for (let i = 0; i < 2000; i++) parent.toggle(`n${i}`)
  parent.page('', 1)
  for (let i = 0; i < 6000; i++) parent.toggle('n1000')
  assert.deepEqual(parent.page('', 3000), [...parent.nodesByName.keys()].toSorted())
})

it('does work in proportion to the page once paging has begun', () => {
  const below = seeded(7)
  const parent = new Parent()
  for (let i = 0; i < 60_000; i++) parent.toggle(`${below(1e9)}-${i}`)
  let page = parent.page('', 100)
  const costs: number[] = []
  for (let i = 0; page.length > 0; i++) {
    parent.toggle(`${below(1e9)}+${i}`)
    parent.nodes.pathReads = 0
    page = parent.page(page.at(-1)!, 100)
    costs.push(parent.nodes.pathReads)
  }
  assert.ok(costs.reduce((sum, cost) => sum + cost) / costs.length < 100 * 60)
})

it('drops the order of a node whose children have been deleted', () => {
  const parent = new Parent()
  for (let i = 0; i < 1000; i++) parent.toggle(`n${i}`)
  parent.page('', 1)
  assert.equal(parent.nodes.ordersByParent.size, 1)
  for (let i = 0; i < 700; i++) parent.toggle(`n${i}`)
  assert.equal(parent.nodes.ordersByParent.size, 0)
})
