/** The build type-checks this file: each expected error fails it if the line compiles. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { logCodes } from '@quorate/consensus'
import type { LogLine, LogSink } from '../src/index.ts'
import { RateLimitedLog } from '../src/rate-limited-log.ts'

test('a public sink accepts any code, but the server can write only codes of the table', () => {
  const lines: LogLine[] = []
  const sink: LogSink = { write: (line) => void lines.push(line) }
  const serverLog = new RateLimitedLog(sink, () => 0)

  sink.write({ level: 'info', code: 'APPLICATION_STARTED', message: '' })
  serverLog.write({ level: 'warn', code: 'LEADER_LOST', message: '' })
  // @ts-expect-error the code is not in the table
  serverLog.write({ level: 'warn', code: 'LEADER_MISLAID', message: '' })

  assert.deepEqual(
    lines.map(({ code }) => code in logCodes),
    [false, true, false],
  )
})
