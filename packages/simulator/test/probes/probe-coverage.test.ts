import assert from 'node:assert/strict'
import { test } from 'node:test'
import { describeCoverage } from '../../src/probes/probe-coverage.ts'
import { probeNames } from '../../src/probes/probe-names.ts'

test('a probe that no run reached is listed only for its own engine', () => {
  const missed = probeNames.find((name) => name.startsWith('zab.'))!
  const reports = new Map(probeNames.map((name) => [`PROBE ${name}`, 1]))
  reports.delete(`PROBE ${missed}`)
  assert.ok(describeCoverage(reports, 'zab').endsWith(`; not reached: ${missed}`))
  assert.match(describeCoverage(reports, 'raft'), /^code probes: (\d+) of \1 reached$/)
})

test('a long list of probes is shortened', () => {
  assert.match(describeCoverage(new Map()), /not reached: (\S+ ){20}and \d+ more$/)
})
