import assert from 'node:assert/strict'
import { test } from 'node:test'
import { decode, string, vector } from '@quorate/protocol/jute/codec'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import * as fc from 'fast-check'
import { LinkedChildLists } from '../../src/store/child-lists.ts'
import { absent, NodeStore, rootNode } from '../../src/store/node-store.ts'

/** Parents whose children have names so long that a list of two is kept. */
class Parents {
  readonly nodes = new NodeStore()
  readonly #lists = new LinkedChildLists(this.nodes)
  readonly #namesByParent = new Map<string, Set<string>>()

  constructor(parents: readonly string[]) {
    this.#add(absent, '/')
    for (const parent of parents) {
      this.#add(rootNode, parent)
      this.#namesByParent.set(parent, new Set())
      this.toggle(parent, 'a')
      this.toggle(parent, 'b')
    }
  }

  toggle(parent: string, letter: string): void {
    const names = this.#namesByParent.get(parent)!
    const name = letter.repeat(64)
    if (names.delete(name)) return this.nodes.remove(this.find(`${parent}/${name}`))
    names.add(name)
    this.#add(this.find(parent), `${parent}/${name}`)
  }

  assertListed(parent: string): void {
    const writer = new JuteWriter()
    writer.writeByte(0)
    this.#lists.write(this.find(parent), writer)
    const names = decode(vector(string), writer.written().subarray(1))
    assert.deepEqual(names, [...this.#namesByParent.get(parent)!])
    // A kept list must not share the writer's memory.
    writer.bytes.fill(0)
  }

  find(path: string): number {
    const bytes = utf8Encode(path)
    return this.nodes.find(bytes, 0, bytes.length)
  }

  #add(parent: number, path: string): void {
    const bytes = utf8Encode(path)
    this.nodes.add(parent, bytes, 0, bytes.length)
  }
}

test('a child list is kept from its second read until it changes', () => {
  const parents = new Parents(['/p'])
  const isKept = (): boolean => parents.nodes.recentLists.find(parents.find('/p')) !== undefined
  parents.assertListed('/p')
  assert.equal(isKept(), false)
  parents.assertListed('/p')
  assert.equal(isKept(), true)
  parents.toggle('/p', 'c')
  assert.equal(isKept(), false)
})

test('a child list is current after any creates, deletes and changes of node numbers', () => {
  const paths = ['/p', '/q', '/r']
  const step = fc.record({
    parent: fc.constantFrom(...paths),
    action: fc.constantFrom('list', 'list', 'list', 'renumber', 'a', 'c'),
  })
  fc.assert(
    fc.property(fc.array(step, { minLength: 100, maxLength: 200 }), (steps) => {
      const parents = new Parents(paths)
      for (const { parent, action } of steps) {
        if (action === 'list') parents.assertListed(parent)
        else if (action === 'renumber') parents.nodes.renumber(parents.find(parent))
        else parents.toggle(parent, action)
      }
    }),
  )
})
