import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { Perms, ZooKeeperError } from '@quorate/client/core'
import * as fc from 'fast-check'
import { dayMs, hourMs, minuteMs } from '../../src/firing/key-time.ts'
import { bytesClient } from '../../src/foundation/bytes-client.ts'
import { oncePerFiring } from '../../src/index.ts'
import { other, server, zk } from '../support/in-memory-server.ts'
import { recordOf090, setClock, startMs, useServersClock, warnings } from './servers-clock.ts'

useServersClock()

const path = '/jobs/report'

/** Fires a timer at each of these hours after the start. @returns those at which the job has run */
async function runsAt(hours: readonly number[], everyMs = dayMs, at = path): Promise<number[]> {
  const runs: number[] = []
  for (const hour of hours) {
    setClock(startMs + Math.round(hour * hourMs))
    await oncePerFiring(zk, at, { everyMs }).run(() => runs.push(hour))
  }
  return runs
}

function steps(count: number, step: number, first = 0): number[] {
  return Array.from({ length: count }, (_, at) => first + at * step)
}

describe('a daily job', () => {
  it('runs once a day with timers that are early and late', async () => {
    const offsets = fc.array(fc.integer({ min: -5, max: 5 }), { minLength: 1, maxLength: 3 })
    let jobCount = 0
    const property = fc.asyncProperty(fc.array(offsets, { maxLength: 8 }), async (days) => {
      const hours = days.map((all, day) =>
        all.map((one) => 24 * day + one).toSorted((a, b) => a - b),
      )
      const runs = await runsAt(hours.flat(), dayMs, `/job-${jobCount++}`)
      assert.deepEqual(
        runs,
        hours.map(([first]) => first),
      )
    })
    await fc.assert(property, { numRuns: 20, seed: 1 })
  })

  it('runs on days of 23 and 25 hours', async () => {
    const hours = [0, 24, 47, 71, 96, 120]
    assert.deepEqual(await runsAt(hours.flatMap((one) => [one, one + 0.01])), hours)
  })

  it('keeps its rate with five intervals of different phases', async () => {
    const hours = steps(10, 24).flatMap((day) => [0, 5, 10, 14, 19].map((phase) => day + phase))
    assert.deepEqual(await runsAt(hours), [0, ...steps(10, 24, 14)])
  })

  it('keeps its rate with a timer that fires every hour', async () => {
    assert.deepEqual(await runsAt(steps(100, 1)), [0, 12, 36, 60, 84])
  })

  it('ignores a manual call soon after a firing, and lets a later one replace the next', async () => {
    assert.deepEqual(await runsAt([0, 7, 24, 40, 48, 72, 96]), [0, 24, 40, 72, 96])
  })

  it('makes up for no firing after an outage', async () => {
    assert.deepEqual(await runsAt([0, 240, 240.1, 241, 264]), [0, 240, 264])
  })

  it('follows a shorter period at once', async () => {
    await runsAt([0])
    assert.deepEqual(await runsAt([0.1, 1, 2], hourMs), [1, 2])
  })

  it('follows a longer period at once', async () => {
    await runsAt([0, 1], hourMs)
    assert.deepEqual(await runsAt([2, 3, 24, 48]), [24, 48])
  })

  it('gives each firing its own key, and remembers the latest', async () => {
    const hours = steps(60, 24)
    assert.deepEqual(await runsAt(hours), hours)
    const firings = await oncePerFiring(other, path).recent()
    assert.equal(new Set(firings.map(({ key }) => key)).size, 50)
    assert.deepEqual(
      firings.map(({ startedAt }) => (startedAt!.getTime() - startMs) / hourMs),
      hours.slice(10).toReversed(),
    )
  })
})

describe("after the servers' clock has jumped", () => {
  it('a year ahead and back, the job runs again without a double run', async () => {
    const hours = [0, 8_784, 8_784.1, 24.2, 24.3, 48, 72]
    assert.deepEqual(await runsAt(hours), [0, 8_784, 48, 72])
    assert.deepEqual(
      warnings.map(({ code }) => code),
      ['FiringClockMoved'],
    )
  })

  it('back by a few hours, nothing changes', async () => {
    assert.deepEqual(await runsAt([0, -3, 21, 45]), [0, 21, 45])
    assert.deepEqual(warnings, [])
  })
})

describe('a claim by period', () => {
  it('counts from its write if the process was paused after it read the clock', async (context) => {
    await runsAt([0])
    const client = bytesClient(zk)
    const set = client.set.bind(client)<string, 'bytes'>
    context.mock.method(client, 'set', (...args: Parameters<typeof set>) => {
      if (args[0].endsWith('/firings')) setClock(startMs + 72 * hourMs)
      return set(...args)
    })
    setClock(startMs + 24 * hourMs)
    assert.equal(await oncePerFiring(zk, path, { everyMs: dayMs }).claim(), true)
    assert.equal(await oncePerFiring(other, path, { everyMs: dayMs }).claim(), false)
  })

  it('wins once although its reply is lost', async (context) => {
    const client = bytesClient(zk)
    const set = client.set.bind(client)<string, 'bytes'>
    const lostPaths = new Set<string>()
    context.mock.method(client, 'set', async (...args: Parameters<typeof set>) => {
      const stat = await set(...args)
      if (lostPaths.has(args[0])) return stat
      lostPaths.add(args[0])
      throw new ZooKeeperError('ConnectionLoss', { applied: 'unknown' })
    })
    const runs = runsAt([0, 0])
    await server.advance(1_000)
    assert.deepEqual(await runs, [0])
    assert.equal(lostPaths.size, 2)
    assert.equal((await oncePerFiring(other, path).recent()).length, 1)
  })

  it('does not write the record if it loses', async () => {
    await runsAt([0])
    const before = await zk.exists(`${path}/firings`)
    await runsAt([1, 2])
    assert.deepEqual(await zk.exists(`${path}/firings`), before)
  })

  it('needs no permission but to read and write the record', async () => {
    const anyone = { scheme: 'world', id: 'anyone' }
    await zk.create(`${path}/firings`, recordOf090(['a']), { createParents: true })
    await zk.setAcl(path, [{ perms: Perms.read, id: anyone }])
    assert.deepEqual(await runsAt(steps(40, 1)), [12, 36])
    assert.deepEqual(await zk.children(path), ['firings'])
  })

  it('is finished without a key', async () => {
    const job = oncePerFiring(zk, path, { everyMs: dayMs })
    await assert.rejects(job.finish('failed'), { code: 'BadArguments' })
    await job.claim({ deadlineMs: 1_000 })
    await server.advance(250)
    await job.finish('succeeded')
    const { outcome, durationMs } = (await job.last())!
    assert.deepEqual({ outcome, durationMs }, { outcome: 'succeeded', durationMs: 250 })
  })

  it('refuses a key, and an invalid period', async () => {
    await assert.rejects(oncePerFiring(zk, path, { everyMs: 1 }).claim(1), /takes no key/)
    await assert.rejects(oncePerFiring(zk, path).claim(), /option everyMs/)
    for (const everyMs of [0, -1, Number.NaN, Infinity, '1d' as never])
      assert.throws(() => oncePerFiring(zk, path, { everyMs }), { code: 'BadArguments' })
  })
})

describe('a job that changes from keys to a period', () => {
  it('does not repeat the firing that release 0.9.0 has just run', async () => {
    await zk.create(`${path}/firings`, recordOf090(['a']), { createParents: true })
    assert.deepEqual(await runsAt([0.1, 24]), [24])
  })

  const minute = startMs / minuteMs
  for (const [everyMs, last, ...next] of [
    [dayMs, '2027-01-08', '2027-01-09', '2027-01-11'],
    [dayMs, 'report-20270108', 'report-20270109', 'report-20270111'],
    [30 * dayMs, '2027-01', '2027-02', '2027-04'],
    [hourMs, '2027-01-08T03:00:00.000Z', '2027-01-08T04:00:00.000Z', '2027-01-08T06:00:00.000Z'],
    [minuteMs, `${minute}`, `${minute + 1}`, `${minute + 3}`],
  ] as const)
    it(`claims the keys that release 0.9.0 derives after ${last}`, async () => {
      await zk.create(`${path}/firings`, recordOf090([last]), { createParents: true })
      await runsAt(
        [0.99, 3.01].map((count) => (count * everyMs) / hourMs),
        everyMs,
      )
      const keys = (await oncePerFiring(zk, path).recent()).map(({ key }) => key)
      assert.deepEqual(keys.toReversed(), [last, ...next])
    })

  it('keeps a replica with any key from repeating a firing by period', async () => {
    await runsAt([0])
    assert.equal(await oncePerFiring(other, path).claim('a'), false)
    assert.match(warnings[0].message, /already run by its period/)
    setClock(startMs + dayMs)
    assert.equal(await oncePerFiring(other, path).claim('b'), true)
    assert.deepEqual(await runsAt([24, 48]), [48])
  })
})
