import assert from 'node:assert/strict'
import {
  chmodSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { it } from 'node:test'
import { CodeCache, filesMax } from '../../src/launch/code-cache.ts'
import { scratchFolder } from '../scratch-folder.ts'

const scratch = scratchFolder()
const userId = process.geteuid!()
const data = Buffer.from('bytecode')

/** A cache that has the entry `get`. */
function setUp() {
  const parent = mkdtempSync(join(scratch, 'parent-'))
  const cache = new CodeCache(parent, userId)
  cache.write('get', () => data)
  const directory = join(parent, `quorate-cache-${userId}`)
  return { cache, parent, directory, file: join(directory, 'get.bytecode') }
}

function assertUnused(cache: CodeCache, directory: string): void {
  assert.equal(cache.read('get'), undefined)
  cache.write('set', () => data)
  assert.deepEqual(readdirSync(directory), ['get.bytecode'])
}

it('returns what was written, and keeps it private', () => {
  const { cache, directory, file } = setUp()
  assert.deepEqual(cache.read('get'), data)
  assert.equal(cache.read('set'), undefined)
  assert.equal(statSync(directory).mode & 0o777, 0o700)
  assert.equal(statSync(file).mode & 0o777, 0o600)
})

it('does not use a directory that others can write to', () => {
  const { cache, directory } = setUp()
  chmodSync(directory, 0o777)
  assertUnused(cache, directory)
})

it('does not use a directory of another user', () => {
  const { parent, directory } = setUp()
  const foreign = join(parent, `quorate-cache-${userId + 1}`)
  renameSync(directory, foreign)
  assertUnused(new CodeCache(parent, userId + 1), foreign)
})

it('does not follow a symbolic link to a directory', () => {
  const { cache, directory } = setUp()
  renameSync(directory, `${directory}.moved`)
  symlinkSync(`${directory}.moved`, directory)
  assertUnused(cache, directory)
})

it('does not read a file that others can write to', () => {
  const { cache, file } = setUp()
  chmodSync(file, 0o666)
  assert.equal(cache.read('get'), undefined)
})

it('does not return the data of a damaged or truncated file', () => {
  const { cache, file } = setUp()
  const intact = readFileSync(file)
  for (const [at, byte] of intact.entries()) {
    writeFileSync(file, intact.with(at, byte ^ 1))
    assert.equal(cache.read('get'), undefined, `byte ${at} is damaged`)
    writeFileSync(file, intact.subarray(0, Math.max(at, 1)))
    assert.equal(cache.read('get'), undefined, `the file ends near byte ${at}`)
  }
})

it('stays empty if its directory cannot be created', () => {
  const cache = new CodeCache(join(scratch, 'missing'), userId)
  cache.write('get', () => data)
  assert.equal(cache.read('get'), undefined)
})

it('removes the oldest file when it is full', () => {
  const { cache, directory, file } = setUp()
  utimesSync(file, 0, 0)
  for (let i = 0; i < filesMax; i++) cache.write(`command${i}`, () => data)
  assert.equal(readdirSync(directory).length, filesMax)
  assert.equal(cache.read('get'), undefined)
})
