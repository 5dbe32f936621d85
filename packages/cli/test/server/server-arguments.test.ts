import assert from 'node:assert/strict'
import { test } from 'node:test'
import { serverSyntax } from '../../src/server/server-arguments.ts'
import { parse } from '../tool-run.ts'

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
    const expected = { message: /^(?![^]*walnut)/ }
    assert.throws(() => parse(serverSyntax, args), expected, args.join(' '))
  }
})
