/** This test is here because the build type-checks this folder. The build fails if a line with an expected error compiles. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { logCodes } from '@quorate/protocol/log-codes/log-codes'
import type { LogLine, LogSink } from '@quorate/server/logging/server-log'
import type { RoleEnd } from '../../packages/consensus/src/parts/role-life.ts'
import { RateLimitedLog } from '../../packages/server/src/logging/rate-limited-log.ts'

test('the server can write only codes of the table', () => {
  const lines: LogLine[] = []
  const sink: LogSink = { write: (line) => void lines.push(line) }
  const serverLog = new RateLimitedLog(sink, () => 0)

  serverLog.write({ level: 'warn', code: 'LEADER_LOST', message: '' })
  // @ts-expect-error the code is not in the table
  serverLog.write({ level: 'warn', code: 'LEADER_MISLAID', message: '' })

  assert.deepEqual(
    lines.map(({ code }) => code in logCodes),
    [true, false],
  )
})

test('a role can end only with a code of the table', () => {
  const ends: readonly RoleEnd[] = [
    { code: 'LEADER_LOST', reason: '' },
    // @ts-expect-error the code is not in the table
    { code: 'LEADER_MISLAID', reason: '' },
  ]
  assert.deepEqual(
    ends.map(({ code }) => code in logCodes),
    [true, false],
  )
})
