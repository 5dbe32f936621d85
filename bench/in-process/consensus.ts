/**
 * Measures the Zab engine alone: proposals per second through a leader and two followers in one process. It leaves out what a server
 * adds, which is sockets, the disk and the tree.
 */
import { loadavg } from 'node:os'
import { median } from '../runner/medians.ts'
import { count, counts, parseOptions, positive } from '../runner/options.ts'
import { cpuUsSince, memoryAfterGc } from '../runner/process-usage.ts'
import { record } from '../runner/record.ts'
import type { Figures } from '../runner/results.ts'
import { ZeroCostEnsemble } from './zero-cost-ensemble.ts'

const options = parseOptions({
  seconds: positive(5),
  repetitions: count(3),
  bytes: count(1_024),
  /** The numbers of proposals that the leader submits in one event-loop iteration. */
  batches: counts([1, 16, 256]),
})

/** The bytes that all three servers allocate. Each sample is short enough that no garbage collection happens during it. */
function measureAllocation(ensemble: ZeroCostEnsemble, batch: number): Figures {
  const batchCount = Math.max(1, Math.floor(2_000 / batch))
  const samples = Array.from({ length: 9 }, () => {
    const before = memoryAfterGc()
    for (let i = 0; i < batchCount; i++) ensemble.commit(batch)
    return { before, after: process.memoryUsage() }
  })
  const growth = (kind: 'heapUsed' | 'arrayBuffers'): number =>
    median(samples.map(({ before, after }) => after[kind] - before[kind]))! / (batchCount * batch)
  return {
    heapBytesPerProposal: growth('heapUsed'),
    bufferBytesPerProposal: growth('arrayBuffers'),
  }
}

/** The rate per CPU second includes garbage collection, and does not depend on other processes. */
function measureRates(ensemble: ZeroCostEnsemble, batch: number, seconds: number): Figures {
  const startMs = performance.now()
  const startCpu = process.cpuUsage()
  let proposals = 0
  for (; performance.now() - startMs < seconds * 1_000; proposals += 100 * batch)
    for (let i = 0; i < 100; i++) ensemble.commit(batch)
  return {
    proposalsPerSecond: (1_000 * proposals) / (performance.now() - startMs),
    proposalsPerCpuSecond: (1e6 * proposals) / cpuUsSince(startCpu),
  }
}

await record(options, { folder: 'consensus' }, (reporter) => {
  for (const batch of options.batches) {
    const name = `batches of ${batch}`
    const ensemble = new ZeroCostEnsemble(options.bytes)
    // Warms up the compiler.
    measureRates(ensemble, batch, 1)
    for (let repetition = 1; repetition <= options.repetitions; repetition++)
      reporter('Zab', repetition)(name, measureRates(ensemble, batch, options.seconds))
    const conditions = { bytesPerTxn: options.bytes, loadAverage: loadavg()[0]! }
    reporter('Zab')(name, { ...measureAllocation(ensemble, batch), ...conditions })
  }
})
