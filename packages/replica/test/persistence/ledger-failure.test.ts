/** A ledger fails at each step of each operation. It must report that once, confirm nothing, and leave nothing open. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { DiskError } from '@quorate/log/disk/memory-file'
import type { DiskLedger } from '../../src/persistence/disk-ledger.ts'
import {
  holdSyncs,
  proposals,
  stateOf,
  streamOf,
  TestLedger,
  treeOf,
} from './disk-ledger-fixture.ts'
import { checkpoint, commit, filesOf, StoredMachine } from './stored-fixture.ts'

const all = proposals(1, [1, 2, 3, 4])
const states = [2, 3, 4].map((count) => stateOf(treeOf(all.slice(0, count))))
type Operation = (ledger: DiskLedger, done: () => void) => void

function install(stream: () => Uint8Array): Operation {
  let bytes: Uint8Array | undefined
  return (ledger, done) => {
    const receiver = ledger.receiveState(all[3].zxid)
    receiver.push((bytes ??= stream()), 0, bytes.length)
    receiver.install(done)
  }
}

const operations: Record<string, Operation> = {
  start: (ledger, done) => ledger.start(done),
  conversion: (ledger, done) => ledger.start(done),
  truncation: (ledger, done) => ledger.truncate(all[1].zxid, done),
  'truncation of the tail'(ledger, done) {
    ledger.append(all[3])
    ledger.truncate(all[2].zxid, done)
  },
  installation: install(() => streamOf(treeOf(all))),
  copy: install(() => filesOf(all)),
  'change of epoch': (ledger, done) => ledger.writeEpoch('acceptedEpoch', 2, done),
  stop(ledger, done) {
    ledger.append(all[3])
    ledger.apply(all[3])
    ledger.close(done)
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
  const { ledger, failures } = new TestLedger(machine.disk, {
    ...machine.options(mode),
    pauseLoad: (load) => steps.push(() => load.resume()),
  })
  if (name !== 'start' && name !== 'conversion') ledger.start(() => {})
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
  operations[name](ledger, () => doneCount++)
  while (steps.length > 0) {
    if (cause === 'log' && left-- === 0) ledger.append(proposals(1, [9])[0])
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
  if (doneCount > 0 && name !== 'stop') ledger.close(() => {})
  assert.deepEqual(
    [machine.disk.openCount, machine.openCount, ledger.logStep, ledger.storeStatus()],
    [0, 0, undefined, undefined],
    where,
  )
  if (cause === 'power') {
    machine.crash()
    const state = stateOf(machine.start(mode).ledger.tree)
    assert.ok(left < 0 ? states.includes(state) : state === stateOf(ledger.tree), where)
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
