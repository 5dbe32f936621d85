/** A subtree as a directory: the round trip, and what happens to existing files. */
import assert from 'node:assert/strict'
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { describe, it } from 'node:test'
import { childPath } from '@quorate/client/nodes/subtree'
import * as fc from 'fast-check'
import { fileNameOf, nodeNameOf } from '../../src/subtree/directory-format.ts'
import { readDirectory } from '../../src/subtree/directory-reader.ts'
import { type NodeTree, writeDirectory } from '../../src/subtree/directory-writer.ts'
import { directoryWith } from './scratch-files.ts'

function node(path: string, text: string | null, ...children: NodeTree[]): NodeTree {
  return { path, data: text === null ? null : Buffer.from(text), children }
}

function filesIn(directory: string): readonly string[] {
  return readdirSync(directory, { recursive: true, encoding: 'utf8' }).toSorted()
}

const parts = [
  '%',
  '.',
  '.value',
  '.git',
  '.gitkeep',
  '.quorate-export.partial',
  '.quorate-format',
  'a',
  ' ',
  '%2E',
  '\\',
  'ß',
  '設',
]
const anyName = fc
  .array(fc.constantFrom(...parts), { minLength: 1, maxLength: 3 })
  .map((list) => list.join(''))
const nodeName = anyName.filter((name) => name !== '.' && name !== '..')
const value = fc.oneof(fc.constant(null), fc.constant(new Uint8Array(0)), fc.uint8Array())

function trees(path: string, depth: number): fc.Arbitrary<NodeTree> {
  const names = fc.uniqueArray(nodeName, { minLength: path === '/' ? 1 : 0, maxLength: depth })
  const children = names.chain((list) =>
    fc.tuple(...list.toSorted().map((name) => trees(childPath(path, name), depth - 1))),
  )
  return fc.record({ path: fc.constant(path), data: value, children })
}

function flatten({ path, data, children }: NodeTree): readonly unknown[] {
  return [[path, data === null ? undefined : Buffer.from(data)], ...children.flatMap(flatten)]
}

describe('the names of files', () => {
  it('correspond one to one to the names of nodes', () => {
    const property = fc.property(anyName, (name) => {
      assert.equal(nodeNameOf(fileNameOf(name)), name)
      if (!name.startsWith('.')) assert.equal(fileNameOf(nodeNameOf(name)!), name)
    })
    fc.assert(property, { seed: 1, numRuns: 2_000 })
  })

  it('are those of the nodes, unless they start with a dot', () => {
    for (const name of ['a.json', '100%', '%20', '%2Evalue', 'a b', '_value', 'grüße'])
      assert.equal(fileNameOf(name), name)
  })
})

describe('writeDirectory', () => {
  it('writes what readDirectory reads back exactly', async () => {
    const property = fc.asyncProperty(trees('/', 3), async (tree) => {
      const directory = directoryWith({})
      writeDirectory(directory, tree)
      const nodes = await readDirectory(directory, { valueBytesMax: 1_000, warn: assert.fail })
      assert.deepEqual(
        nodes.map(({ path, data }) => [path, data]),
        flatten(tree),
      )
      // Git would lose an empty directory.
      for (const { file, data } of nodes) assert.ok(data ?? readdirSync(file).length > 0)
    })
    await fc.assert(property, { seed: 1, numRuns: 200 })
  })

  it('creates a directory whose files only the owner can read', () => {
    const directory = join(directoryWith({}), 'new')
    writeDirectory(directory, node('/', null, node('/a', '1', node('/a/b', '2'))))
    const modes = ['', ...filesIn(directory)].map((name) => [
      name,
      statSync(join(directory, name)).mode & 0o777,
    ])
    assert.deepEqual(modes, [
      ['', 0o700],
      ['.quorate-format', 0o600],
      ['a', 0o700],
      ['a/.value', 0o600],
      ['a/b', 0o600],
    ])
  })

  it('writes beside the hidden files of a checkout', () => {
    const directory = directoryWith({ '.git/HEAD': 'head', '.gitkeep': '', '.quorate-format': '' })
    writeDirectory(directory, node('/', '1', node('/.git', '2')))
    assert.deepEqual(filesIn(directory), [
      '%.git',
      '.git',
      '.git/HEAD',
      '.gitkeep',
      '.quorate-format',
      '.value',
    ])
    assert.equal(readFileSync(join(directory, '.quorate-format'), 'utf8'), 'quorate/1 directory\n')
    assert.equal(readFileSync(join(directory, '.git/HEAD'), 'utf8'), 'head')
  })

  it('leaves a directory alone that has a node, a value or another export', () => {
    for (const name of ['other', '.value', '.quorate-export.partial']) {
      const directory = directoryWith({ [name]: 'mine' })
      const write = (): void => writeDirectory(directory, node('/', '1', node('/a', '2')))
      assert.throws(write, { code: 'EXPORT_DIRECTORY_IN_USE' })
      assert.deepEqual(filesIn(directory), [name])
    }
  })

  const refusals = [
    ['is too long', [`/z/${'x'.repeat(300)}`], /export \/z\/x{300} .*too long/],
    ['looks like another one', ['/z/\u00E9', '/z/e\u0301'], /export \/z\/\u00E9 .*normalization/],
    // Equal names stand in for those that a case-insensitive file system cannot tell apart.
    ['the file system takes for another one', ['/z/same', '/Z/same'], /export \/Z\/same .*by case/],
  ] as const
  for (const [title, paths, message] of refusals)
    it(`refuses a name that ${title}, and leaves nothing behind`, () => {
      const tree = node(
        '/',
        '1',
        node('/a', '2'),
        node('/z', null, ...paths.map((path) => node(path, '3'))),
      )
      const checkout = directoryWith({ '.gitignore': '' })
      for (const directory of [checkout, join(checkout, 'new')])
        assert.throws(() => writeDirectory(directory, tree), {
          code: 'EXPORT_NAME_REFUSED',
          message,
        })
      assert.deepEqual(filesIn(checkout), ['.gitignore'])
    })

  it('refuses a file, and a directory whose parent is missing', () => {
    const parent = directoryWith({ file: 'mine' })
    for (const name of ['file', 'missing/new'])
      assert.throws(() => writeDirectory(join(parent, name), node('/', '1')), {
        code: 'EXPORT_DIRECTORY_UNWRITABLE',
      })
    assert.ok(!existsSync(join(parent, 'missing')))
  })
})
