/** How many fsyncs per second the transaction log makes, one after the other, with and without preallocation. */
import { TxnLog } from '@quorate/log'
import { NodeDisk } from '@quorate/server'
import { quantile, sum } from '../runner/medians.ts'
import { count, parseOptions, positive } from '../runner/options.ts'
import { record, rounds } from '../runner/record.ts'
import type { Figures } from '../runner/results.ts'
import { scratchDirectory } from '../runner/scratch.ts'

const options = parseOptions({ seconds: positive(2), repetitions: count(3), save: false })
const disk = new NodeDisk({ chooseSyncMode: () => 'threaded' })
const cases = [200, 4_096].flatMap((bytes) => [0, 256, 1_024].map((kib) => ({ bytes, kib })))

async function measure(txn: Uint8Array, preallocateBytes: number): Promise<Figures> {
  using directory = scratchDirectory(options)
  const log = new TxnLog(disk, directory.path, { preallocateBytes })
  const latenciesUs: number[] = []
  const endMs = performance.now() + options.seconds * 1_000
  for (let zxid = 1; performance.now() < endMs; zxid++) {
    const startMs = performance.now()
    log.append(zxid, txn)
    await new Promise<void>((resolve, reject) =>
      log.sync((error) => (error === undefined ? resolve() : reject(error))),
    )
    latenciesUs.push(1_000 * (performance.now() - startMs))
  }
  await new Promise((resolve) => log.close(resolve))
  return {
    fsyncsPerSecond: (1e6 * latenciesUs.length) / sum(latenciesUs),
    p50Us: quantile(latenciesUs, 0.5)!,
    p99Us: quantile(latenciesUs, 0.99)!,
    p999Us: quantile(latenciesUs, 0.999)!,
  }
}

await record(options, { folder: 'fsync' }, async (reporter) => {
  for (const [{ bytes, kib }, repetition] of rounds(options.repetitions, cases)) {
    const figures = await measure(new Uint8Array(bytes).fill(1), kib * 1_024)
    reporter('log', repetition)(`${bytes} bytes, ${kib} KiB preallocated`, figures)
  }
})
