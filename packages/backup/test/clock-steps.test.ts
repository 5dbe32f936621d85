import assert from 'node:assert/strict'
import { test } from 'node:test'
import { checkClocks } from '../src/restore/clock-steps.ts'
import type { RestorePorts } from '../src/restore/restore-ports.ts'

const ports = {
  files: { disk: { list: () => [] } },
  fetch: async () => {},
  warn: assert.fail,
} as unknown as RestorePorts

function backupOf(path: string, fromMs: number, untilMs: number, start: number, end: number) {
  const taken = { format: 1 as const, history: 'h', serverId: 1, zxid: start, bytes: 1 }
  const logs = { starts: { 0: start }, ends: { 0: end } }
  return { path, manifest: { ...taken, isPartitioned: true, fromMs, untilMs, ...logs } }
}

const chosen = backupOf('first', 1_000, 5_000, 10, 50)

test('a later backup that has no logs yet does not compete with the times at which its snapshot was written', async () => {
  const later = backupOf('second', 5_100, 3_000, 51, 51)
  await assert.doesNotReject(checkClocks(chosen, [chosen, later], 4_000, ports))
})

test('a later backup that has no logs yet competes if its snapshot was complete by the requested time', async () => {
  const later = backupOf('second', 3_500, 3_000, 51, 51)
  await assert.rejects(checkClocks(chosen, [chosen, later], 4_000, ports), /set back/)
})

test('a later backup competes if a clock was set back while it archived its logs', async () => {
  const later = backupOf('second', 5_100, 3_000, 51, 60)
  await assert.rejects(checkClocks(chosen, [chosen, later], 4_000, ports), /set back/)
})
