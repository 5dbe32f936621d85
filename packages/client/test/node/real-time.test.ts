import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'

const stubs = {
  nothing: () => {},
  'Date.now': (t: TestContext) => t.mock.method(Date, 'now', () => 1e12),
  Date: (t: TestContext) => t.mock.timers.enable({ apis: ['Date'], now: 1e12 }),
}

for (const [name, stub] of Object.entries(stubs))
  test(`the wall clock is real if ${name} is stubbed during the import`, async (t) => {
    const { now } = Date
    stub(t)
    const { realTime } = await import(`../../src/node/real-time.ts?${name}`)
    assert.ok(Math.abs(realTime.wallMs() - now()) < 60_000)
  })
