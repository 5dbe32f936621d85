import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Done, inSteps, rethrow, type Step, StepQueue } from '@quorate/log'

const failure = new Error('EIO')
const throwing: Step = () => rethrow(failure)

test('steps end at one that throws, also when the one before it was done late', () => {
  const held: Done[] = []
  const ends: unknown[] = []
  const holding: Step = (done) => void held.push(done)
  inSteps([holding, throwing, holding], (error) => ends.push(error))
  assert.equal(ends.length, 0)
  held[0]()
  assert.deepEqual([ends, held.length], [[failure], 1])
})

test('what is thrown when the steps are done is no failure of theirs', () => {
  let count = 0
  const done = (): void => {
    count++
    throw failure
  }
  assert.throws(() => inSteps([(next) => next(), (next) => next()], done), failure)
  assert.equal(count, 1)
})

test('a queue goes on behind a failure, and calls nobody who waits while a step is left', () => {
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
