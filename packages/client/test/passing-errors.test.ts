import assert from 'node:assert/strict'
import { it } from 'node:test'
import { mayPass, Setbacks } from '../src/passing-errors.ts'
import { ZooKeeperError } from '../src/zookeeper-error.ts'
import { FakeWorld } from './support/fake-world.ts'

it('only work that has run waits for a shortage or a denial', () => {
  const codes = ['ThrottledOp', 'NotReadOnly', 'SystemError', 'AuthFailed', 'InvalidACL'] as const
  const passing = (hasRun: boolean) =>
    codes.filter((code) => mayPass(new ZooKeeperError(code), hasRun))
  assert.deepEqual([passing(false), passing(true)], [codes.slice(0, 2), codes.slice(0, 4)])
})

it('a series of refusals has growing, bounded pauses and one warning', async () => {
  const world = new FakeWorld()
  let warningCount = 0
  const warn = () => void warningCount++
  const setbacks = new Setbacks({ clock: world.clock, random: { next: () => 0 }, warn }, 'The job')
  const fail = () => setbacks.failed(new ZooKeeperError('NoAuth'))
  assert.deepEqual(Array.from({ length: 9 }, fail), [25, 50, 100, 200, 400, 800, 1600, 2500, 2500])
  assert.equal(warningCount, 1)
  await world.advance(31_000)
  assert.deepEqual([fail(), warningCount], [25, 2])
})

it('work resumes promptly in each of many new sessions', () => {
  const { clock } = new FakeWorld()
  const setbacks = new Setbacks({ clock, random: { next: () => 0 } }, 'The job')
  const fail = () => setbacks.failed(new ZooKeeperError('SessionExpired'))
  assert.deepEqual(Array.from({ length: 4 }, fail), [25, 25, 25, 25])
})
