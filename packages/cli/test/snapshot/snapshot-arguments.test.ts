import assert from 'node:assert/strict'
import { test } from 'node:test'
import { snapshotSyntax } from '../../src/snapshot/snapshot-arguments.ts'
import { parse } from '../tool-run.ts'

test('a summary takes the path behind it, if there is one', () => {
  const cases: readonly [string[], string, string[]][] = [
    [['f', '--summary'], '/', ['f']],
    [['--summary', 'f'], '/', ['f']],
    [['f', 'g', '--summary', '/a/b'], '/a/b', ['f', 'g']],
    [['f', '--summary=/a'], '/a', ['f']],
    [['--summary', '--depth', '0', '/data/f'], '/', ['/data/f']],
  ]
  for (const [args, path, files] of cases) {
    const parsed = parse(snapshotSyntax, args)
    assert.deepEqual([parsed.action, parsed.summary.path], ['summarise', path], args.join(' '))
    assert.deepEqual(parsed.files, files, args.join(' '))
  }
  assert.equal(parse(snapshotSyntax, ['f', '--summary']).summary.depthMax, 1)
})

test('without an action the nodes are printed', () => {
  const { action, wantsData, wantsJson } = parse(snapshotSyntax, ['f', '--data', '--json'])
  assert.deepEqual([action, wantsData, wantsJson], ['list', true, true])
  assert.equal(parse(snapshotSyntax, ['f', '--verify']).action, 'verify')
})

test('arguments that say nothing clear are refused', () => {
  const wrong: readonly [string[], RegExp][] = [
    [['--summary', '/data/snapshot.0'], /No snapshot file/],
    [['f', '--summary', '--verify'], /cannot be combined/],
    [['f', '--depth', '1'], /--summary/],
    [['f', '--summary', '--depth', 'all'], /--depth all/],
    [['f', '--summary=/a/'], /--summary=\/a\//],
    [['f', '--verify', '--data'], /--data/],
  ]
  for (const [args, expected] of wrong) assert.throws(() => parse(snapshotSyntax, args), expected)
})
