import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { ensembleSyntax } from '../../src/ensemble/ensemble-options.ts'
import { parse } from '../tool-run.ts'

describe('arguments of quorate ensemble', () => {
  it('leaves open what was not asked for', () => {
    const none = { size: undefined, observers: undefined, clientPort: undefined }
    assert.deepEqual(parse(ensembleSyntax, []), { folder: 'quorate-data', ...none })
  })

  it('takes the last of several sizes, so that npm start -- --size wins over the script', () => {
    assert.equal(parse(ensembleSyntax, ['--size', '3', '--size', '1']).size, 1)
  })

  it('refuses numbers out of bounds and options that it does not know', () => {
    for (const [args, message] of [
      [['--size', '0'], /Invalid --size "0": expected a whole number from 1 to 9/],
      [['--size', 'three'], /Invalid --size "three"/],
      [['--observers', '10'], /Invalid --observers "10": expected a whole number from 0 to 9/],
      [['--client-port', '70000'], /Invalid --client-port "70000"/],
      [['--autoscale', '3..1'], /Invalid --autoscale "3..1": expected MIN..MAX/],
      [['--autoscale', '0..10'], /Invalid --autoscale "0..10"/],
      [['--port', '1'], /--port/],
    ] as const)
      assert.throws(() => parse(ensembleSyntax, args), message)
  })
})
