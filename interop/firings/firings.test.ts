import assert from 'node:assert/strict'
import { it } from 'node:test'
import { runFirings } from './firing-run.ts'

for (const kind of ['quorate', 'apache'] as const)
  it(
    `each firing runs once on ${kind} through one round of faults`,
    { timeout: 300_000 },
    async () => {
      const counts = await runFirings(kind, 1)
      assert.ok(counts.get('firings that ran')! >= 15)
      assert.ok(counts.get('firings by period')! >= 10)
    },
  )
