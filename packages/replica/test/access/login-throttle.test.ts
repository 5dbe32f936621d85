import assert from 'node:assert/strict'
import { test } from 'node:test'
import { loginBurst, loginIntervalMs, LoginThrottle } from '../../src/access/login-throttle.ts'

const wrong = { address: 'host', name: 'a', isWrong: true }
const guess = (at: number) => ({ ...wrong, guess: `${at}` })

test('every failed SASL login counts, and nobody overtakes the queue, which has one timer', () => {
  const throttle = new LoginThrottle()
  const timers: (() => void)[] = []
  const served: number[] = []
  const wait = (sinceMs: number) =>
    throttle.wait({ ...wrong, sinceMs, proceed: () => served.push(sinceMs) }, 0, (_, run) =>
      timers.push(run),
    )
  for (let count = 0; count < loginBurst; count++)
    for (const isWrong of [false, true]) assert.ok(throttle.admits({ ...wrong, isWrong }, 0))
  assert.ok(!throttle.admits(wrong, 0))
  for (const sinceMs of [2, 1]) wait(sinceMs)
  assert.ok(!throttle.admits(wrong, loginIntervalMs))
  throttle.ticked(2 * loginIntervalMs)
  wait(3)
  timers.shift()!()
  assert.deepEqual([served, timers.length], [[1, 2], 1])
  timers.shift()!()
  assert.deepEqual([served, timers.length], [[1, 2, 3], 0])
})

test('a wrong password is known until it becomes right, or 16,384 others have followed', () => {
  const throttle = new LoginThrottle()
  for (let at = 0; at <= 16_384; at++) throttle.admits(guess(at), at * loginIntervalMs)
  assert.deepEqual(
    [guess(0), guess(1), { ...guess(1), isWrong: false }].map((it) => throttle.isRepeat(it)),
    [false, true, false],
  )
})
