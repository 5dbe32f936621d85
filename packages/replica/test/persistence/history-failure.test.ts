/** A history fails at each step of each operation. It must report that once, confirm nothing, and leave nothing open. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { DiskError } from '@quorate/log/disk/memory-file'
import type { DiskHistory } from '../../src/persistence/disk-history.ts'
import {
  holdSyncs,
  proposals,
  stateOf,
  streamOf,
  TestHistory,
  treeOf,
} from './disk-history-fixture.ts'
import { checkpoint, commit, filesOf, StoredMachine } from './stored-fixture.ts'

const all = proposals(1, [1, 2, 3, 4])
const states = [2, 3, 4].map((count) => stateOf(treeOf(all.slice(0, count))))
type Operation = (history: DiskHistory, done: () => void) => void

function install(stream: () => Uint8Array): Operation {
  let bytes: Uint8Array | undefined
  return (history, done) => {
    const receiver = history.receiveState(all[3].zxid)
    receiver.push((bytes ??= stream()), 0, bytes.length)
    receiver.install(done)
  }
}

const operations: Record<string, Operation> = {
  start: (history, done) => history.start(done),
  conversion: (history, done) => history.start(done),
  truncation: (history, done) => history.truncate(all[1].zxid, done),
  'truncation of the tail'(history, done) {
    history.append(all[3])
    history.truncate(all[2].zxid, done)
  },
  installation: install(() => streamOf(treeOf(all))),
  copy: install(() => filesOf(all)),
  'change of epoch': (history, done) => history.writeEpoch('acceptedEpoch', 2, done),
  stop(history, done) {
    history.append(all[3])
    history.apply(all[3])
    history.close(done)
  },
}

/** @returns whether the operation has so many steps */
function failsAt(
  name: string,
  mode: 'stored' | 'memory',
  cause: 'store' | 'log' | 'power',
  step: number,
): boolean {
  const machine = new StoredMachine()
  const steps = holdSyncs(machine.disk, () => machine.held !== undefined)
  const first = machine.start((name === 'conversion') === (mode === 'stored') ? 'memory' : 'stored')
  commit(first, all.slice(0, 1))
  checkpoint(first)
  commit(first, all.slice(1, 3))
  machine.crash()
  const { history, failures } = new TestHistory(machine.disk, {
    ...machine.options(mode),
    pauseLoad: (load) => steps.push(() => load.resume()),
  })
  if (name !== 'start' && name !== 'conversion') history.start(() => {})
  while (steps.length > 0) steps.shift()!()
  machine.held = steps
  let left = step
  let doneCount = 0
  if (cause === 'store')
    machine.fault = (operation) =>
      operation !== 'get' && operation !== 'scan' && left-- === 0
        ? new DiskError('ENOSPC', 'injected')
        : undefined
  if (cause === 'power') machine.disk.left = step
  operations[name](history, () => doneCount++)
  while (steps.length > 0) {
    if (cause === 'log' && left-- === 0) history.append(proposals(1, [9])[0])
    steps.shift()!()
  }
  if (cause === 'power') ({ left } = machine.disk)
  const where = `${cause} fails at step ${step}`
  assert.equal(failures.length + doneCount, 1, where)
  // A copy that cannot be stored is only refused.
  if (name !== 'copy' || cause === 'log') assert.equal(failures.length, left < 0 ? 1 : 0, where)
  if (left < 0) assert.ok(!machine.codes.includes('STORE_COPIED'), where)
  machine.fault = machine.held = undefined
  machine.disk.left = Infinity
  if (doneCount > 0 && name !== 'stop') history.close(() => {})
  assert.deepEqual(
    [machine.disk.openCount, machine.openCount, history.logStep, history.storeStatus()],
    [0, 0, undefined, undefined],
    where,
  )
  if (cause === 'power') {
    machine.crash()
    const state = stateOf(machine.start(mode).history.tree)
    assert.ok(left < 0 ? states.includes(state) : state === stateOf(history.tree), where)
    assert.ok(!machine.disk.paths.some((path) => path.includes('received')), where)
  }
  return left < 0
}

for (const mode of ['stored', 'memory'] as const)
  for (const name of Object.keys(operations).filter((it) => it !== 'copy' || mode === 'stored'))
    for (const cause of ['store', 'log', 'power'] as const)
      test(`a ${cause} failure at any step of its ${name} ends a ${mode} history cleanly`, () => {
        for (let step = 0; failsAt(name, mode, cause, step); step++);
      })
