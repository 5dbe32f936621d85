import assert from 'node:assert/strict'
import { it } from 'node:test'
import { redactedOutput } from '../../src/debug/redaction.ts'

it('hides the secrets and session IDs that a check or a log may quote', () => {
  for (const line of [
    "Ignoring invalid environment assignment 'export OTEL_EXPORTER_OTLP_HEADERS=x-api=5ec7e7'",
    'Invalid environment assignment, ignoring: 5ec7e7',
    'warning: zoo.cfg line 8: unknown key 5ec7e7 is ignored. (CONFIG_KEY_UNKNOWN)',
    'serverCnxnFactory=https://user:5ec7e7@host/?sig=5ec7e7 has no effect',
    'WARN  Closed.  CODE session=0x5ec7e7',
    '{"level":40,"sessionId":"0x5ec7e7"}',
    'The owner 0x1000005ec7e70001 is unknown.',
  ])
    assert.doesNotMatch(redactedOutput(line), /5ec7e7/)
})

it('keeps the settings, zxids and codes that explain a failure', () => {
  const text = `  dataDir=/var/lib/quorate   /etc/quorate/zoo.cfg line 1
FATAL The log ends at 0x3e800000007.  LOG_GAP zxid=0x3e800000007
ExecMainStatus=3
NRestarts=12
`
  assert.equal(redactedOutput(text), text)
})
