import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { makeZxid } from '@quorate/protocol/txn/zxid'
import { range } from '../../../log/test/log-builder.ts'
import { proposals, started, stateOf, type TestLedger, treeOf } from './disk-ledger-fixture.ts'
import { checkpoint, commit, copy, failing, filesOf, StoredMachine } from './stored-fixture.ts'

const all = proposals(1, range(1, 30))
const stateAt = (count: number): string => stateOf(treeOf(all.slice(0, count)))
const zxidAt = (count: number): number => makeZxid(1, count)

/** `prepare` returns the operation to interrupt, which returns the states that a restart may find. */
function atEveryStep(prepare: (machine: StoredMachine) => () => readonly string[]): void {
  for (const mode of ['stored', 'memory'] as const)
    for (let step = 0, isDead = true; isDead; step++) {
      const machine = new StoredMachine()
      const run = prepare(machine)
      machine.disk.left = step
      const allowed = run()
      isDead = machine.disk.isDead
      assert.ok(isDead || step > 3, 'the operation has steps')
      machine.crash()
      machine.fault = undefined
      const test = machine.start(mode)
      const state = stateOf(test.ledger.tree)
      assert.ok(allowed.includes(state), `step ${step}, ${mode}: ${state}`)
      const next = proposals(9, [1])
      commit(test, next)
      const after = stateOf(test.ledger.tree)
      machine.crash()
      assert.equal(stateOf(machine.start().ledger.tree), after)
    }
}

function fill(machine: StoredMachine): TestLedger {
  const test = machine.start()
  commit(test, all.slice(0, 4))
  checkpoint(test)
  commit(test, all.slice(4, 8))
  return test
}

describe('a crash at every step', () => {
  it('of a first start, flushes and checkpoints loses no acknowledged write', () => {
    atEveryStep((machine) => () => {
      const test = machine.attempt()
      let count = 0
      for (const first of [0, 2, 4]) {
        commit(test, all.slice(first, first + 2), () => count++)
        checkpoint(test)
      }
      return [stateAt(count), stateAt(count + 1)]
    })
  })

  it('of the migration to a store loses nothing', () => {
    atEveryStep((machine) => {
      const test = started(machine.disk)
      test.log(all.slice(0, 5))
      test.snapshot(machine.disk)
      test.log(all.slice(5, 8))
      machine.crash()
      return () => (machine.attempt(), [stateAt(8)])
    })
  })

  it('of the migration to memory loses nothing', () => {
    atEveryStep((machine) => {
      fill(machine)
      machine.crash()
      return () => (machine.attempt('memory'), [stateAt(8)])
    })
  })

  it('of a fallback to a checkpoint loses nothing', () => {
    atEveryStep((machine) => {
      fill(machine)
      machine.crash()
      machine.fault = failing('open', 1)
      return () => (machine.attempt(), [stateAt(8)])
    })
  })

  it('of a truncation leaves a prefix that reaches the truncation point', () => {
    atEveryStep((machine) => {
      const { ledger } = fill(machine)
      return () => {
        let allowed = range(6, 8)
        ledger.truncate(zxidAt(6), () => (allowed = [6]))
        return allowed.map(stateAt)
      }
    })
  })

  it('of a copy of files leaves the old state or the new one', () => {
    // The second has the zxid of one of the receiver's checkpoints.
    for (const received of [proposals(1, range(1, 6), 'b'), all.slice(0, 4)]) {
      const stream = filesOf(received)
      const state = stateOf(treeOf(received))
      atEveryStep((machine) => {
        const test = fill(machine)
        return () =>
          copy(test, stream, received.length) === 'installed' ? [state] : [state, stateAt(8)]
      })
    }
  })

  it('of an installation leaves the old state or the new one', () => {
    const received = treeOf(proposals(1, range(1, 6), 'b'))
    atEveryStep((machine) => {
      const test = fill(machine)
      return () => [stateOf(received), ...(test.replace(received) ? [] : [stateAt(8)])]
    })
  })
})
