import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { MemoryDisk } from '@quorate/log/disk/memory-disk'
import { LogGate } from '../../../src/storage/space/log-gate.ts'

/** The first write fits the overdraft, and the other two wait. */
function overdrawn(t: TestContext) {
  t.mock.timers.enable({ apis: ['setTimeout', 'Date'] })
  t.mock.method(performance, 'now', () => Date.now())
  const owner = { grown: t.mock.fn(), isFreeingSpace: (): boolean => true }
  const gate = new LogGate(owner)
  const disk = new MemoryDisk()
  disk.makeDirectory('/d')
  const file = gate.guard(disk.openForWrite('/d/log.1', { truncate: true }))
  const written: number[] = []
  gate.grant({ creditBytes: 50, overdraftBytes: 100, stepBytes: Infinity })
  for (const bytes of [100, 2_048_000, 1])
    file.write(new Uint8Array(bytes), 0, bytes, 0, () => written.push(bytes))
  const pass = (durationMs: number) => {
    for (let ms = 0; ms < durationMs; ms++) t.mock.timers.tick(1)
  }
  pass(900)
  assert.deepEqual([written, gate.isOverdrawn, owner.grown.mock.callCount()], [[100], true, 2])
  return { gate, owner, written, pass }
}

const releases: Record<string, (state: ReturnType<typeof overdrawn>) => unknown> = {
  'with new credit': ({ gate }) =>
    gate.grant({ creditBytes: 3e6, overdraftBytes: 0, stepBytes: 0 }),
  'when no more space can be freed': ({ owner }) => (owner.isFreeingSpace = () => false),
  'at the minimum rate': ({ pass }) => pass(100),
}

for (const [name, release] of Object.entries(releases))
  test(`delayed log writes continue in order ${name}`, (t) => {
    const state = overdrawn(t)
    release(state)
    state.pass(10)
    assert.deepEqual(state.written, [100, 2_048_000, 1])
  })
