import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Done } from '../../src/disk/disk.ts'
import { inSteps, rethrow, type Step, StepQueue } from '../../src/disk/steps.ts'

const failure = new Error('EIO')
const throwing: Step = () => rethrow(failure)

test('steps stop at one that throws, even if the previous one completed asynchronously', () => {
  const held: Done[] = []
  const ends: unknown[] = []
  const holding: Step = (done) => void held.push(done)
  inSteps([holding, throwing, holding], (error) => ends.push(error))
  assert.equal(ends.length, 0)
  held[0]()
  assert.deepEqual([ends, held.length], [[failure], 1])
})

test('an exception from the final callback is not treated as a failed step', () => {
  let count = 0
  const done = (): void => {
    count++
    throw failure
  }
  assert.throws(() => inSteps([(next) => next(), (next) => next()], done), failure)
  assert.equal(count, 1)
})

test('a queue continues after a failure, and calls no waiter while a step remains', () => {
  const queue = new StepQueue()
  const held: Done[] = []
  const told: unknown[] = []
  const hold = (): void => queue.add((done) => void held.push(done), rethrow)
  hold()
  queue.whenIdle(() => {
    told.push('first')
    hold()
  })
  queue.whenIdle(() => told.push('second'))
  queue.add(throwing, (error) => told.push(error))
  held[0]()
  assert.deepEqual(told, [failure, 'first'])
  held[1]()
  assert.deepEqual(told, [failure, 'first', 'second'])
})
