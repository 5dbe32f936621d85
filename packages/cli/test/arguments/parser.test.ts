import assert from 'node:assert/strict'
import { it } from 'node:test'
import * as fc from 'fast-check'
import { defineSyntax } from '../../src/arguments/syntax.ts'
import { whole } from '../../src/arguments/values.ts'
import { quorate } from '../../src/commands.ts'
import { sessionArgumentsOf, sessionOptions } from '../../src/connection/tool-session.ts'
import { parse, runTool } from '../tool-run.ts'

const syntax = defineSyntax({
  name: 'sample',
  usage: ['[options]'],
  description: '',
  operandsMax: 2,
  options: {
    output: { value: 'FILE', help: '' },
    id: { value: 'N', read: whole(), multiple: true, help: '' },
    'dry-run': { help: '' },
    'no-tls': { help: '' },
    ...sessionOptions,
  },
  examples: [],
  exitCodes: {},
  parse: (values, operands, { given }) => ({
    ...values,
    operands,
    session: sessionArgumentsOf(values, given),
  }),
})

it('reads options anywhere, in both spellings, and operands after --', () => {
  const line = 'a --id 1 --output=--x --id=2 --tls --no-tls -- --dry-run'
  const { id, output, tls, operands } = parse(syntax, line.split(' '))
  assert.deepEqual([id, output, tls, operands], [[1, 2], '--x', false, ['a', '--dry-run']])
})

it('takes the servers and the login from variables, unless an option is given', () => {
  const environment = {
    QUORATE_SERVERS: 'a,b/app',
    QUORATE_TLS: 'true',
    QUORATE_TLS_CA: '',
    QUORATE_SASL_USER: 'alice',
  }
  const { servers, flags } = parse(syntax, [], environment).session
  assert.deepEqual([servers, flags], ['a,b/app', { tls: true, 'sasl-user': 'alice' }])
  const { session } = parse(syntax, ['--server', 'c', '--kerberos'], environment)
  assert.deepEqual([session.servers, session.flags], ['c', { tls: true, kerberos: true }])
  assert.throws(() => parse(syntax, [], { QUORATE_TLS: 'ture' }), /Invalid QUORATE_TLS "ture"/)
})

it('says what is wrong, without repeating a value that may be a password', () => {
  for (const [line, message] of [
    ['--outptu=secret', 'Unknown option --outptu. Did you mean --output?'],
    ['-server a', 'Unknown option -server. Did you mean --server?'],
    ['--dry-run=secret', '--dry-run takes no value.'],
    ['--output', '--output needs a value, as in --output FILE.'],
    ['--output --dry-run', '--output needs a value, as in --output FILE.'],
    ['a b secret', 'Too many arguments: expected at most 2, but got 3.'],
  ])
    assert.throws(() => parse(syntax, line.split(' ')), { message })
})

it('points to the variable when an option would take a password', () => {
  assert.throws(
    () => parse(syntax, ['--digest-password', 'secret']),
    /^(?!.*secret).*--digest-password-file.*QUORATE_DIGEST_PASSWORD/,
  )
})

it('reports any command line in its own words', () => {
  const words = [
    '-',
    '--',
    '---',
    '-=',
    '--=',
    '',
    'a',
    '1',
    '-1',
    '--id',
    '--id=',
    '--tls',
    '-x',
    '--constructor',
    '--output',
  ]
  const known = /^(Unknown option|Too many arguments|Invalid --|--\S+ (needs a|takes no) value)/
  const property = fc.property(fc.array(fc.constantFrom(...words), { maxLength: 5 }), (args) => {
    try {
      parse(syntax, args)
    } catch (error) {
      assert.match((error as Error).message, known)
    }
  })
  fc.assert(property, { seed: 1, numRuns: 300 })
})

it('reads a negative number as an operand or as a value', () => {
  const { output, operands } = parse(syntax, ['-12', '--output', '-1e-5', '-.5'])
  assert.deepEqual([output, operands], ['-1e-5', ['-12', '-.5']])
})

it('leaves everything from the first operand on to a command that stops there', () => {
  const line = ['--dry-run', 'ls', '--output', '-h']
  const values = parse({ ...syntax, operandsMax: Infinity, stopsAtOperand: true }, line)
  assert.deepEqual([values['dry-run'], values.operands], [true, line.slice(1)])
})

it('suggests a command for a typo, and exits with 2', async () => {
  const { code, notices } = await runTool(quorate, ['partitions', 'lsit'])
  assert.match(
    `${code} ${notices.join()}`,
    /^2 .*"lsit"\. Did you mean list\?.*COMMAND_LINE_INVALID/,
  )
  assert.equal((await runTool(quorate, [])).code, 2)
})

it('prints grouped help, also for "help COMMAND"', async () => {
  assert.match((await runTool(quorate, ['help'])).output, /^Run servers:\n {2}server /m)
  const { code, output } = await runTool(quorate, ['help', 'partitions', 'move'])
  assert.equal(code, 0)
  assert.match(
    output,
    /^Usage: quorate partitions move [^]*\nLogin and TLS[^]*\nExamples:[^]*\nExit codes:/,
  )
})
