/** A closed server or ensemble leaves no socket, timer or memory in the process. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { collectGarbage } from '../../../harness/garbage.ts'
import {
  startEnsemble,
  startInMemoryServer,
  startServer,
  type TestEnsemble,
  type TestServer,
} from '../src/index.ts'

const limits = { timeout: 120_000 }
/** Allows for compiled code, which keeps growing for a while. A leaked server is four times this size, and an ensemble fifty times. */
const heapBytesMax = 65_536

test('servers leave nothing behind', limits, async () => {
  await leavesNothing(100, async () => use(await startServer()))
})

test('servers that were killed leave nothing behind', limits, async () => {
  await leavesNothing(25, async () => {
    await using server = await startServer()
    await (await server.client()).create('/node', '')
    server.slowDisk(60_000)
    await server.kill()
  })
})

test('servers without sockets leave nothing behind', limits, async () => {
  await leavesNothing(100, async () => use(await startInMemoryServer()))
})

test('ensembles leave nothing behind', limits, async () => {
  await leavesNothing(10, async () => use(await startEnsemble(3)))
})

test('ensembles whose leader was killed leave nothing behind', limits, async () => {
  await leavesNothing(6, async () => {
    await using ensemble = await startEnsemble(3)
    await (await ensemble.leader()).kill()
  })
})

async function use(started: TestServer | TestEnsemble): Promise<void> {
  const zk = await started.client()
  await zk.create('/node', 'value')
  await started.close()
}

async function leavesNothing(count: number, round: () => Promise<void>): Promise<void> {
  // Warm up, so that all code is compiled and all caches are filled.
  for (let i = 0; i < count / 2; i++) await round()
  const before = { heapBytes: await heapBytes(), resources: resources() }
  for (let i = 0; i < count; i++) await round()
  const grownBytes = (await heapBytes()) - before.heapBytes
  assert.deepEqual(resources(), before.resources)
  assert.ok(grownBytes < count * heapBytesMax, `${grownBytes} bytes stay behind ${count} starts`)
}

/** What keeps the process running. */
function resources(): readonly string[] {
  return process.getActiveResourcesInfo().toSorted((a, b) => a.localeCompare(b))
}

async function heapBytes(): Promise<number> {
  // Closed handles are released in a later event-loop iteration.
  for (let i = 0; i < 3; i++) {
    await new Promise((resolve) => setImmediate(resolve))
    collectGarbage()
  }
  const { heapUsed, arrayBuffers } = process.memoryUsage()
  return heapUsed + arrayBuffers
}
