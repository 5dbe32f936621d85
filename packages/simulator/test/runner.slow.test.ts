import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Runner, type Steps } from '../src/runner.ts'

test('a wait that exceeds its bound fails the run with what is missing', async () => {
  const runner = new Runner({ seed: 1 })
  await runner.run(() => runner.until(() => 'the move is not finished', 100))
  assert.equal(runner.violation?.message, 'after 100 ms, the move is not finished')
})

test('events that keep the time from advancing are reported as a hang', async () => {
  const runner = new Runner({ seed: 1 })
  const spin = (): void => void runner.scheduler.after(0, 'server', 'spins', spin)
  spin()
  await runner.run(() => runner.sleep(1))
  assert.equal(runner.violation?.checker, 'hang')
})

test('a promise that is settled between two phases continues before the next event', async () => {
  const seen: string[] = []
  class Phases extends Runner {
    *steps(): Steps {
      this.scheduler.after(1, 'server', 'runs', () => seen.push('event'))
      this.turns.begin()
      void Promise.resolve().then(() => seen.push('continuation'))
      yield* this.runUntil(Infinity, () => false)
    }
    play = (): Promise<void> => this.drive(this.steps())
  }
  await new Phases({ seed: 1 }).play()
  assert.deepEqual(seen, ['continuation', 'event'])
})
