/** Which files of a directory become nodes, and which make it unusable. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdirSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, it } from 'node:test'
import { DirectorySize } from '../../src/subtree/directory-format.ts'
import { readDirectory } from '../../src/subtree/directory-reader.ts'
import { directoryWith, type Files } from './scratch-files.ts'

const limits = { valueBytesMax: 100 }

async function textsOf(directory: string): Promise<Record<string, string | undefined>> {
  const nodes = await readDirectory(directory, limits)
  return Object.fromEntries(
    nodes.map(({ path, data }) => [path, data && String(Buffer.from(data))]),
  )
}

function refuses(directory: string, message: RegExp): Promise<void> {
  return assert.rejects(readDirectory(directory, limits), {
    code: 'DIRECTORY_FILE_REFUSED',
    message,
  })
}

describe('readDirectory', () => {
  it('returns each node after its parent, with its file', async () => {
    const directory = directoryWith({ 'b/x': '1', 'b/.value': '2', 'b-c': '', 'a/.gitkeep': '' })
    assert.deepEqual(await readDirectory(directory, limits), [
      { path: '/', data: undefined, file: directory },
      { path: '/a', data: undefined, file: join(directory, 'a') },
      { path: '/b', data: Buffer.from('2'), file: join(directory, 'b/.value') },
      { path: '/b/x', data: Buffer.from('1'), file: join(directory, 'b/x') },
      { path: '/b-c', data: Buffer.from(''), file: join(directory, 'b-c') },
    ])
  })

  it('accepts its version marker as Windows saves it', async () => {
    const directory = directoryWith({ '.quorate-format': '\uFEFFquorate/1 directory\r\n', a: '1' })
    assert.deepEqual(await textsOf(directory), { '/': undefined, '/a': '1' })
  })

  it('keeps the bytes of contents and names', async () => {
    const files = {
      '100% a%2Eb': Buffer.from('\uFEFFa\r\nb\r\n'),
      'e\u0301': Buffer.from([0xff, 0xfe, 0, 0x80]),
      設定: Buffer.alloc(limits.valueBytesMax),
    }
    const [, ...nodes] = await readDirectory(directoryWith(files), limits)
    assert.deepEqual(
      Object.fromEntries(nodes.map(({ path, data }) => [path.slice(1), data])),
      files,
    )
  })

  it('ignores names that start with a dot, and reports those that no tool owns', async () => {
    const names = ['.git/config', 'a/.git', '.gitignore', '.DS_Store', '.env', '%.npmrc']
    const directory = directoryWith(Object.fromEntries(names.map((name) => [name, 'x'])))
    const warnings: string[] = []
    const nodes = await readDirectory(directory, { ...limits, warn: (text) => warnings.push(text) })
    assert.deepEqual(
      nodes.map(({ path }) => path),
      ['/', '/.npmrc', '/a'],
    )
    assert.equal(warnings.length, 1)
    assert.match(warnings.join(), /\.env".* name it "%\.env"/)
  })

  it('refuses a path that is missing or is a file', async () => {
    const directory = directoryWith({ file: '' })
    for (const path of [join(directory, 'missing'), join(directory, 'file'), ''])
      await assert.rejects(readDirectory(path, limits), { code: 'DIRECTORY_UNREADABLE' })
  })

  it('refuses a directory in which no file states a node', async () => {
    const hollow = directoryWith({ '.git/HEAD': 'x', '.gitkeep': '', 'module/.git': 'x' })
    mkdirSync(join(hollow, 'a/b'), { recursive: true })
    for (const directory of [directoryWith({}), hollow])
      await assert.rejects(readDirectory(directory, limits), { code: 'DIRECTORY_EMPTY' })
    assert.deepEqual(await textsOf(directoryWith({ '.value': 'x' })), { '/': 'x' })
    assert.ok('/a' in (await textsOf(directoryWith({ 'a/.gitkeep': '' }))))
  })

  const refusals: readonly (readonly [string, Files, RegExp])[] = [
    ['a control character in a name', { 'a\u001Bb': '' }, /a\\u001bb".*U\+001b/],
    ['an emoji in a name', { 'dir/😀/a': '' }, /dir\/😀"/],
    ['an escaped name that stands for the parent', { '%../a': '' }, /%\.\.".*relative/],
    ['a directory in place of a value', { '.value/a': '' }, /\.value": it is not a regular/],
    ['the remains of an export', { a: '', '.quorate-export.partial/b': '' }, /unfinished/],
    ['a link out of the directory', { '../key': 'x', a: { link: '../key' } }, /\/a".*leads out/],
    ['a link to the parent', { a: { link: '..' } }, /\/a".*leads out/],
    [
      'a value that is a link to the outside',
      { '../key': 'x', '.value': { link: '../key' } },
      /leads out/,
    ],
    [
      'a link to a sibling with a longer name',
      { '../config2/k': 'x', a: { link: '../config2/k' } },
      /leads out/,
    ],
    [
      'a link that leaves through a hidden one',
      { '../key': 'x', '..data': { link: '..' }, a: { link: '..data/key' } },
      /leads out/,
    ],
    ['a link into .git', { '.git/config': 'x', a: { link: '.git/config' } }, /\/a".*is ignored/],
    ['a link to an ignored file', { 'b/.env': 'x', a: { link: 'b/.env' } }, /\/a".*is ignored/],
    ['a link without a target', { a: { link: 'missing' } }, /\/a".*cannot be followed/],
    ['a link to itself', { a: { link: 'a' } }, /\/a".*cannot be followed/],
    [
      'a loop of directories',
      { 'a/x': { link: '../b' }, 'b/y': { link: '../a' } },
      /a\/x\/y".*contains it/,
    ],
    ['a later format', { '.quorate-format': 'quorate/2 directory\n', a: '' }, /later release/],
    ['a later format further down', { 'a/.quorate-format': 'quorate/2 directory' }, /a\/\.quorate/],
  ]
  for (const [title, files, message] of refusals)
    it(`refuses ${title}`, () => refuses(directoryWith(files), message))

  it('refuses a FIFO without opening it', async () => {
    const directory = directoryWith({})
    execFileSync('mkfifo', [join(directory, 'pipe')])
    await refuses(directory, /pipe": it is not a regular file/)
  })

  it('refuses a large file without reading it', async () => {
    const directory = directoryWith({ large: '' })
    truncateSync(join(directory, 'large'), 2 ** 33)
    await refuses(directory, /large": it has 8589934592 bytes.* at most 100/)
  })

  // The file systems of macOS cannot hold these names.
  if (process.platform === 'linux') {
    it('refuses a name that is not valid UTF-8', async () => {
      const directory = directoryWith({})
      writeFileSync(Buffer.concat([Buffer.from(`${directory}/gr`), Buffer.from([0xfc])]), '')
      await refuses(directory, /gr\uFFFD": its name is not valid UTF-8/)
    })

    it('refuses names that differ only in normalization, but not in case', async () => {
      await refuses(directoryWith({ '\u00E9': '', 'e\u0301': '' }), /normalization/)
      assert.equal((await readDirectory(directoryWith({ a: '', A: '' }), limits)).length, 3)
    })
  }

  it('reads a Kubernetes volume', async () => {
    const directory = directoryWith({
      '..2027_01_09/url': '1',
      '..2027_01_09/.value': '2',
      '..2027_01_09/nested/key': '3',
      '..data': { link: '..2027_01_09' },
      url: { link: '..data/url' },
      '.value': { link: '..data/.value' },
      '..2027_01_09/.quorate-format': 'quorate/1 directory\n',
      '.quorate-format': { link: '..data/.quorate-format' },
      nested: { link: '..data/nested' },
    })
    const expected = { '/': '2', '/nested': undefined, '/nested/key': '3', '/url': '1' }
    assert.deepEqual(await textsOf(directory), expected)
  })

  it('follows links within the directory, which may itself be a link to a hidden one', async () => {
    const directory = directoryWith({
      '../.checkout/shared/a': '1',
      '../.checkout/test': { link: 'shared' },
      '../current': { link: '.checkout' },
    })
    assert.equal((await textsOf(join(directory, '../current')))['/test/a'], '1')
  })
})

describe('DirectorySize', () => {
  it('allows 100,000 nodes and 256 MiB, and no more', () => {
    const many = new DirectorySize('config')
    for (let count = 0; count < 100_000; count++) many.addNode('/a', 0)
    assert.throws(() => many.addNode('/a', 0), { code: 'DIRECTORY_TOO_LARGE' })
    const large = new DirectorySize('config')
    large.addNode('/', 256 * 1_048_576 - 1)
    assert.throws(() => large.addNode('/a', 0), { code: 'DIRECTORY_TOO_LARGE' })
  })
})
