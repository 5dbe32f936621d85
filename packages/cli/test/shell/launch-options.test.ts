import assert from 'node:assert/strict'
import { it } from 'node:test'
import { shellSyntax } from '../../src/shell/launch-options.ts'
import { parse } from '../tool-run.ts'

it('goes to the default server and reads commands', () => {
  assert.deepEqual(parse(shellSyntax, []), {
    servers: 'localhost:2181',
    timeoutMs: 30_000,
    acceptsReadOnly: false,
    waitsForConnection: false,
    connection: {},
    command: [],
  })
})

it('takes options up to the command, and leaves the command its own', () => {
  const args = ['-server', 'a:1/x', '--timeout', '500', '-r', '-waitforconnection', 'ls', '-s', '/']
  assert.deepEqual(parse(shellSyntax, args), {
    servers: 'a:1/x',
    timeoutMs: 500,
    acceptsReadOnly: true,
    waitsForConnection: true,
    connection: {},
    command: ['ls', '-s', '/'],
  })
})

it('says what is wrong', () => {
  assert.throws(() => parse(shellSyntax, ['-server']), /--server needs a value/)
  assert.throws(
    () => parse(shellSyntax, ['-timeout', 'soon']),
    /"soon": expected a number with the unit/,
  )
  assert.throws(() => parse(shellSyntax, ['-x']), /Unknown option -x/)
})
