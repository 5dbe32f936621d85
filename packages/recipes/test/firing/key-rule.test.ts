import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { describe, it } from 'node:test'
import { dayMs, hourMs, minuteMs } from '../../src/firing/key-time.ts'
import { type FiringKey, oncePerFiring, type RecipeError } from '../../src/index.ts'
import { zk } from '../support/in-memory-server.ts'
import { recordOf090, setClock, startMs, useServersClock, warnings } from './servers-clock.ts'

useServersClock()

const path = '/jobs/report'
const yearMs = 365 * dayMs

/** @returns `ran`, `silent`, `warning` or the code of the error */
async function fire(timeMs: number, key: FiringKey): Promise<string> {
  setClock(timeMs)
  warnings.length = 0
  try {
    if (await oncePerFiring(zk, path).claim(key)) return 'ran'
    return warnings.length === 0 ? 'silent' : 'warning'
  } catch (error) {
    return (error as RecipeError).code
  }
}

function times(count: number, stepMs: number, firstMs = startMs): number[] {
  return Array.from({ length: count }, (_, at) => firstMs + at * stepMs)
}

/** Fires with the keys that GNU date prints for a format. */
async function fireAll(timesMs: readonly number[], format: string): Promise<string[]> {
  const input = timesMs.map((one) => `@${one / 1_000}\n`).join('')
  const options = { input, encoding: 'utf8', env: { ...process.env, LC_ALL: 'C' } } as const
  const keys = execFileSync('date', ['-u', '-f', '-', `+${format}`], options).split('\n')
  const results: string[] = []
  for (const [at, timeMs] of timesMs.entries()) results.push(await fire(timeMs, keys[at]))
  return results
}

function kindsOf(results: readonly string[]): string[] {
  return [...new Set(results)]
}

describe('a daily job', () => {
  for (const format of ['%F', '%Y%m%d', '%Y/%m/%d', '%FT%TZ', '%F %H:%M', '%s', '%Y-%j', '%y%m%d'])
    it(`runs once a day without a warning with the key ${format}`, async () => {
      const results = await fireAll(
        times(60, dayMs).flatMap((one) => [one, one]),
        format,
      )
      assert.deepEqual(
        results,
        times(60, 1).flatMap(() => ['ran', 'silent']),
      )
    })

  for (const format of ['%H%M', '%H', '%T', '%R', '%p', '%m', '%b', '%V', 'nightly'])
    it(`warns of each firing that it leaves out with the key ${format}`, async () => {
      assert.deepEqual(kindsOf(await fireAll(times(10, dayMs), format)), ['ran', 'warning'])
    })

  for (const format of ['%a', '%A', '%u', '%d', '%e'])
    it(`fails as soon as the key ${format} has come round`, async () => {
      const results = await fireAll(times(35, dayMs), format)
      assert.equal(
        results.find((one) => one !== 'ran'),
        'FiringKeyRepeated',
      )
      assert.ok(!results.includes('silent'))
    })

  for (const format of ['%d.%m.%Y', '%d-%m-%Y', '%a %b %e %Y'])
    it(`warns that the key ${format} does not increase, before it is refused`, async () => {
      assert.deepEqual(kindsOf(await fireAll(times(25, dayMs), format)), ['ran'])
      assert.match(warnings[0].message, /do not increase/)
    })

  it('fails if daylight saving time gives two nights the same date in UTC', async () => {
    const nights = times(3, dayMs, startMs - 2.5 * hourMs)
    const results = await fireAll([...nights, nights[2] + 23 * hourMs], '%F')
    assert.deepEqual(results, ['ran', 'ran', 'ran', 'FiringKeyRepeated'])
  })

  it('warns of that if the job has no history', async () => {
    const nightMs = startMs - 2.5 * hourMs
    assert.deepEqual(await fireAll([nightMs, nightMs + 23 * hourMs], '%F'), ['ran', 'warning'])
    assert.match(warnings[0].message, /claimed that key 23 hours ago/)
  })
})

describe('a key that comes again is no problem', () => {
  for (const format of ['%F', '%Y%m%d', '%Y-%m', '%Y%m', '%Y', '%G-W%V', '%d %b %Y'])
    it(`if a program polls every hour with ${format}`, async () => {
      const results = await fireAll(times(100, hourMs, startMs - 3 * hourMs), format)
      assert.deepEqual(kindsOf(results), ['ran', 'silent'])
    })

  it('if a program is started now and then with the month', async () => {
    assert.deepEqual(await fireAll(times(3, 10 * dayMs), '%Y-%m'), ['ran', 'silent', 'silent'])
  })

  it('if a replica is late', async () => {
    await fire(startMs, '0300')
    assert.equal(await fire(startMs + 20 * minuteMs, '0300'), 'silent')
    await fire(startMs, new Date(startMs))
    assert.equal(await fire(startMs + 6 * hourMs, new Date(startMs)), 'silent')
  })

  it('if a replica is several short periods behind', async () => {
    for (const key of [1, 2, 3, 4]) await fire(startMs + key * minuteMs, key)
    assert.equal(await fire(startMs + 4 * minuteMs, 1), 'silent')
  })
})

it('warns a program once for each key', async () => {
  const job = oncePerFiring(zk, path, { id: 'web-1' })
  for (const timeMs of times(4, dayMs)) {
    setClock(timeMs)
    await job.claim('v1')
  }
  assert.equal(warnings.length, 1)
  assert.match(warnings[0].message, /"web-1" claimed that key 24 hours ago/)
})

it('finds the age of a claim of release 0.9.0', async () => {
  await zk.create(`${path}/firings`, recordOf090(['Mon', 'Tue', 'Wed']), { createParents: true })
  assert.equal(await fire(startMs + minuteMs, 'Wed'), 'silent')
  assert.equal(await fire(startMs + dayMs, 'Mon'), 'warning')
})

it('does not refuse a program that goes through its numbered steps at each start', async () => {
  for (const key of [1, 2, 3, 4]) await fire(startMs + key * 100, key)
  assert.equal(await fire(startMs + dayMs, 1), 'warning')
})

it('does not refuse the earlier steps of a program that gains one in each weekly release', async () => {
  for (const [at, hours] of [0, 2.4, 1.2, 3.7].entries()) {
    const timeMs = startMs + at * 7 * dayMs + hours * hourMs
    for (let step = 0; step < at; step++) assert.equal(await fire(timeMs, step), 'warning')
    assert.equal(await fire(timeMs, at), 'ran')
  }
})

it('refuses a key that has increased until a timer has come round', async () => {
  const mondayMs = startMs + 3 * dayMs
  assert.equal((await fireAll(times(8, dayMs, mondayMs), '%u')).at(-1), 'FiringKeyRepeated')
})

for (const [format, stepMs] of [
  ['%F', dayMs],
  ['%FT%H', hourMs],
] as const)
  it(`does not refuse a timer that first catches up on the last two keys ${format}`, async () => {
    for (const timeMs of times(6, stepMs)) {
      const keys = times(3, stepMs, timeMs - 2 * stepMs).map((one) =>
        new Date(one).toISOString().slice(0, format === '%F' ? 10 : 13),
      )
      for (const key of keys) assert.notEqual(await fire(timeMs, key), 'FiringKeyRepeated')
    }
  })

it('does not refuse a daily timer whose key is the last working day', async () => {
  await fireAll(times(3, dayMs, startMs - 2 * dayMs), '%F')
  assert.equal(await fire(startMs + dayMs, '2027-01-08'), 'warning')
})

describe('with a clock that is ahead', () => {
  it('a replica is refused if its key leaps by a year', async () => {
    await fire(startMs, new Date(startMs))
    assert.equal(await fire(startMs, new Date(startMs + yearMs)), 'FiringInFuture')
  })

  const keyForms = {
    date: (timeMs: number) => new Date(timeMs),
    minute: (timeMs: number) => timeMs / minuteMs,
  }
  for (const [name, keyOf] of Object.entries(keyForms)) {
    it(`a replica never pushes out right keys of the form ${name}`, async () => {
      for (const timeMs of times(120, minuteMs)) {
        assert.equal(await fire(timeMs, keyOf(timeMs)), 'ran')
        await fire(timeMs, keyOf(timeMs + 5 * hourMs))
        assert.equal(await fire(timeMs, keyOf(timeMs)), 'silent')
      }
    })

    it(`the only replica runs again after the correction, with keys of the form ${name}`, async () => {
      for (const timeMs of times(60, minuteMs)) await fire(timeMs, keyOf(timeMs + yearMs))
      for (const timeMs of times(60, minuteMs, startMs + hourMs))
        for (const expected of ['ran', 'silent'])
          assert.equal(await fire(timeMs, keyOf(timeMs)), expected)
    })
  }

  it('a record that release 0.9.0 has filled refuses only a firing that may have run', async () => {
    const [forgotten, ...keys] = times(51, minuteMs, startMs + yearMs).map((one) =>
      new Date(one).toISOString(),
    )
    await zk.create(`${path}/firings`, recordOf090(keys, forgotten), { createParents: true })
    assert.equal(await fire(startMs, new Date(startMs)), 'FiringTooOld')
    assert.equal(await fire(startMs + minuteMs, new Date(startMs + minuteMs)), 'ran')
  })

  it('keys that are always ahead of the servers run once', async () => {
    const keys = times(60, dayMs, startMs + yearMs).map((one) => new Date(one))
    for (const key of keys) assert.equal(await fire(startMs, key), 'ran')
    for (const key of keys) assert.notEqual(await fire(startMs, key), 'ran')
  })

  it("right keys run after the servers' clock has gone back by a year", async () => {
    await fire(startMs, new Date(startMs))
    assert.equal(await fire(startMs - yearMs, new Date(startMs + 60 * dayMs)), 'ran')
  })
})
