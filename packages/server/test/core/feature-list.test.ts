import assert from 'node:assert/strict'
import { it } from 'node:test'
import { FeatureList } from '../../src/core/feature-list.ts'
import type { Feature } from '../../src/core/feature.ts'
import { ServerObservers } from '../../src/core/server-observers.ts'

function listOf(...features: Feature[]): FeatureList {
  const list = new FeatureList(new ServerObservers(Infinity, undefined))
  for (const feature of features) list.add(feature)
  return list
}

it('starts in order and stops in reverse, without one feature waiting for another', async () => {
  const calls: string[] = []
  const slow = Promise.withResolvers<void>()
  const feature = (name: string): Feature => ({
    start: () => slow.promise.finally(() => calls.push(`${name} started`)),
    stop: () => void calls.push(`stop ${name}`),
    ticked: () => void calls.push(`tick ${name}`),
  })
  const list = listOf(feature('a'), {}, feature('b'))
  const started = list.start()
  list.ticked()
  await list.stop()
  slow.resolve()
  await started
  assert.deepEqual(calls, ['tick a', 'tick b', 'stop b', 'stop a', 'a started', 'b started'])
})

it('answers a question by its type, and nothing else that a peer may send', async () => {
  const list = listOf({ questions: { echo: ({ text }) => ({ text }) } })
  assert.deepEqual(await list.answer({ type: 'echo', text: 'hello' }), { text: 'hello' })
  const others = [undefined, null, 'echo', {}, { type: ['echo'] }, { type: 'constructor' }]
  for (const question of others) assert.equal(await list.answer(question), undefined)
})

it('refuses a second feature for the same question or service', () => {
  const questions = { state: () => ({}) }
  assert.throws(() => listOf({ questions }, { questions }), /only one feature/)
  const services = { reportLag() {} }
  assert.throws(() => listOf({ services }, { services }), /only one feature/)
})
