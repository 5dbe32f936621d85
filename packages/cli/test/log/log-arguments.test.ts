import assert from 'node:assert/strict'
import { test } from 'node:test'
import { logSyntax } from '../../src/log/log-arguments.ts'
import { parse } from '../tool-run.ts'

test('each option is its own action, and files alone are listed', () => {
  const cases: readonly [string[], string][] = [
    [['f', 'g', '--json'], 'list'],
    [['--verify', 'f'], 'verify'],
    [['f', '--recover', '--output', 'g'], 'recover'],
    [['f', '--chop', '0x1a'], 'chop'],
  ]
  for (const [args, action] of cases) assert.equal(parse(logSyntax, args).action, action)
})

test('a zxid is hex behind 0x and decimal otherwise', () => {
  assert.equal(parse(logSyntax, ['f', '--chop', '0x10000000A']).zxid, 0x1_0000_000a)
  assert.equal(parse(logSyntax, ['f', '--chop', '26']).zxid, 26)
})

test('arguments that say nothing clear are refused', () => {
  const wrong: readonly [string[], RegExp][] = [
    [[], /No log file/],
    [['f', '--verify', '--recover'], /only one of/],
    [['f', '--output', 'g'], /--recover or --chop/],
    [['f', 'g', '--recover', '--output', 'h'], /2 were given/],
    [['f', '--chop', '1a'], /--chop 1a/],
    [['f', '--chop', '0xffffffffffffffff'], /epoch below/],
    [['f', '--verify', '--path', '/a'], /cannot be combined/],
    [['f', '--path', 'a'], /Invalid --path/],
    [['f', '--from-time', '2026-03-01T14:30'], /with its zone/],
    [['f', '--from-time', '2026-03-02T00:00Z', '--to-time', '2026-03-01T00:00Z'], /is after/],
    [['.', '--recover'], /not a directory/],
    [['f', '--all'], /--all/],
  ]
  for (const [args, expected] of wrong) assert.throws(() => parse(logSyntax, args), expected)
})
