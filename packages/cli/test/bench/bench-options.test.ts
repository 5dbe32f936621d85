import assert from 'node:assert/strict'
import { test } from 'node:test'
import { benchSyntax } from '../../src/bench/bench-options.ts'
import { parse } from '../tool-run.ts'

test('options become numbers, and what is left out has its default', () => {
  const { mode, wantsJson, options } = parse(benchSyntax, [
    'load',
    '--server',
    '[::1]:2182,localhost:2183',
    '--connections',
    '20',
    '--server-pid',
    '17,18',
    '--json',
  ])
  assert.equal(mode, 'load')
  assert.equal(wantsJson, true)
  assert.deepEqual(options.servers, [
    { host: '::1', port: 2182 },
    { host: 'localhost', port: 2183 },
  ])
  assert.equal(options.connectionCount, 20)
  assert.equal(options.depth, 1)
  assert.deepEqual(options.serverPids, [17, 18])
})

test('a wrong value is refused with what is allowed', () => {
  const wrong: readonly (readonly [string, string, RegExp])[] = [
    ['--depth', 'many', /--depth "many": expected a number from 1 to 10000/],
    ['--keys', '1.5', /--keys "1.5": expected a whole number/],
    ['--reads', '101', /--reads "101": expected a number from 0 to 100/],
    ['--server', 'localhost/app', /cannot use the chroot/],
    ['--seconds', '', /--seconds "": expected a number/],
  ]
  for (const [name, value, message] of wrong) {
    assert.throws(() => parse(benchSyntax, ['load', name, value]), { message })
  }
})
