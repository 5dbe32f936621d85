import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { RateLimitedLog } from '../../src/logging/rate-limited-log.ts'
import type { LogLine } from '../../src/logging/server-log.ts'

describe('RateLimitedLog', () => {
  it('passes on five lines of a code in ten seconds and counts the rest', () => {
    const lines: LogLine[] = []
    let nowMs = 0
    const log = new RateLimitedLog({ write: (line) => lines.push(line) }, () => nowMs)
    const noisy: LogLine = { level: 'warn', code: 'AUTH_FAILED', message: 'again' }
    for (let i = 0; i < 12; i++) log.write(noisy)
    log.write({ level: 'info', code: 'TERM_STARTED', message: 'once' })
    assert.deepEqual(
      lines.map((line) => line.code),
      ['AUTH_FAILED', 'AUTH_FAILED', 'AUTH_FAILED', 'AUTH_FAILED', 'AUTH_FAILED', 'TERM_STARTED'],
    )
    nowMs = 10_000
    log.write(noisy)
    assert.deepEqual(lines.at(-1), { ...noisy, fields: { suppressedCount: 7 } })
    nowMs = 25_000
    log.write(noisy)
    assert.deepEqual(lines.at(-1), noisy)
  })
})
