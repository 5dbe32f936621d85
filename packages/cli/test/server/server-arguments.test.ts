import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseServerArguments } from '../../src/server/server-arguments.ts'

test('a usage error of quorate server does not repeat a password', () => {
  for (const args of [
    ['--set', 'ssl.keyStore.password:walnut'],
    ['--set', 'ssl.keyStore.password walnut=='],
    ['--set', 'ssl.keyStore.password', 'walnut'],
    ['--set', 'ssl.keyStore.password=big', 'walnut'],
    ['ssl.keyStore.password=walnut'],
    ['-Dzookeeper.ssl.keyStore.password=walnut'],
    ['--password=walnut'],
    ['--password walnut'],
    ['--check=walnut'],
  ]) {
    const expected = { code: 'COMMAND_LINE_INVALID', message: /^(?![^]*walnut)/ }
    assert.throws(() => parseServerArguments(args), expected, args.join(' '))
  }
})
