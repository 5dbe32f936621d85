/** Times the fsyncs of transaction logs, with the settings of a server but without its other work. */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { TxnLog } from '@quorate/log'
import { NodeDisk } from '@quorate/server'
import { scratchDirectory } from '../runner/scratch.ts'

export interface Batch {
  readonly logCount: number
  readonly txnCount: number
  readonly txnBytes: number
}

/** Writes the same batch to all logs at once, repeatedly. @returns the mean time until a majority of them has made it durable */
export async function quorumFsyncUs(
  options: { readonly scratch: string; readonly seconds: number },
  { logCount, txnCount, txnBytes }: Batch,
): Promise<number> {
  using directory = scratchDirectory(options)
  const disk = new NodeDisk({ isLogDirect: true, chooseSyncMode: () => 'threaded' })
  const logs = Array.from({ length: logCount }, (_, index) => {
    const path = join(directory.path, String(index))
    mkdirSync(path)
    return new TxnLog(disk, path)
  })
  const txn = new Uint8Array(txnBytes).fill(1)
  const endMs = performance.now() + options.seconds * 1_000
  let totalMs = 0
  let roundCount = 0
  for (; performance.now() < endMs; roundCount++) {
    for (const log of logs)
      for (let i = 1; i <= txnCount; i++) log.append(roundCount * txnCount + i, txn)
    const startMs = performance.now()
    const durationsMs: number[] = []
    await Promise.all(
      logs.map(async (log) => {
        await promisify(log.sync.bind(log))()
        durationsMs.push(performance.now() - startMs)
      }),
    )
    totalMs += durationsMs[logCount >> 1]!
  }
  for (const log of logs) await promisify(log.close.bind(log))()
  return (1_000 * totalMs) / roundCount
}
