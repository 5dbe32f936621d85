import assert from 'node:assert/strict'
import { it } from 'node:test'
import { runScript } from '../server-fixture.ts'

it('returns the memory of dead objects and buffers, and knows the limit of the old generation', () => {
  const script = `
    import { processMemory } from '${new URL('../../src/memory/process-memory.ts', import.meta.url).href}'
    const alive = setInterval(() => {}, 1_000)
    globalThis.load = Array.from({ length: 1_000 }, () => [Buffer.alloc(40_000, 1), Array(5_000).fill(1)])
    globalThis.last = Buffer.alloc(40_000, 1)
    const before = processMemory.read()
    globalThis.load = undefined
    for (;;) {
      await processMemory.reclaim()
      const { residentBytes, doubtfulBytes } = processMemory.read()
      if (residentBytes - doubtfulBytes < before.residentBytes - 65e6) break
    }
    console.log(Math.round(before.heapBytesMax / 2 ** 20))
    clearInterval(alive)`
  const { stdout, stderr } = runScript(script, {
    env: { NODE_OPTIONS: '--max-old-space-size=200' },
  })
  assert.deepEqual([stdout, stderr], ['170\n', ''])
})
