import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { stripVTControlCharacters } from 'node:util'
import * as fc from 'fast-check'
import { logText } from '../../src/logging/log-text.ts'

const time = new Date(2030, 0, 1, 9, 5, 7, 42).getTime()

function textOf(event: object, hasColors = false): string {
  const line = {
    level: 30,
    pid: 1,
    hostname: 'host',
    time,
    code: 'SERVER_SERVING',
    msg: 'Serving.',
  }
  return logText(`${JSON.stringify({ ...line, ...event })}\n`, { hasColors })
}

describe('the log on a terminal', () => {
  it('shows time, level, message, code and fields', () => {
    assert.equal(
      textOf({ level: 40, id: 1, peers: [2, 3], reason: 'no answer' }),
      '09:05:07.042 WARN  Serving.  SERVER_SERVING id=1 peers=[2,3] reason="no answer"\n',
    )
  })

  it('does not repeat fields that the message states', () => {
    assert.equal(
      textOf({ msg: 'Serving on 127.0.0.1:2181.', address: '127.0.0.1', port: 2181, id: 1 }),
      '09:05:07.042 INFO  Serving on 127.0.0.1:2181.  SERVER_SERVING id=1\n',
    )
  })

  it('adds only colors when the terminal has them', () => {
    assert.notEqual(textOf({}, true), textOf({}))
    assert.equal(stripVTControlCharacters(textOf({}, true)), textOf({}))
  })

  it('never passes a control character to the terminal', () => {
    const text = fc.string({
      unit: fc.constantFrom(...'a "\\\n\r\u001B\u007F\u009B\u202E\u2028'.split('')),
    })
    fc.assert(
      fc.property(text, text, text, (msg, field, value) => {
        const line = textOf({ msg, [field]: value, nested: { value } })
        assert.match(line, /^[^\p{Cc}\p{Zl}\p{Bidi_Control}]*\n$/u)
      }),
      { seed: 1, numRuns: 300 },
    )
  })
})
