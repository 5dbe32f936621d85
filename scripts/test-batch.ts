/** Runs test files in the current process, one after another, so that they share the cost of importing the source. */
import { flushCompileCache, syncBuiltinESMExports } from 'node:module'
import os from 'node:os'
import { beforeEach, describe } from 'node:test'
import { pathToFileURL } from 'node:url'
import { configureGlobal } from 'fast-check'
import { startExitWatchdog } from './exit-watchdog.ts'

const exitGraceMs = 10_000

/** Each file is a suite, so its top-level hooks apply to its own tests only. Its tests inherit the suite's timeout. */
export async function runBatch(files: readonly string[], timeoutMs: number): Promise<void> {
  configureGlobal({ seed: Number(process.env['PROPERTY_SEED'] ?? 1) })
  choosePartitionThreads(process.env['TEST_PARTITION_THREADS'])
  for (const file of files) {
    let testCount = 0
    await describe(file, { timeout: timeoutMs }, async () => {
      beforeEach(() => void testCount++)
      await import(pathToFileURL(file).href)
      // Node would write the cache only at exit, which is too late for the batches that run beside this one.
      flushCompileCache()
    })
    // A file would otherwise pass if this process has already imported it, or if the name pattern matches none of its tests.
    if (testCount === 0) {
      console.error(`${file} ran no test`)
      process.exitCode = 1
    }
  }
  startExitWatchdog(exitGraceMs)
}

/** Decides what `quorate.partitions.threads=auto` means in this process. The harness does the same for child processes. */
function choosePartitionThreads(choice: string | undefined): void {
  if (choice === undefined) return
  os.availableParallelism = () => (choice === 'true' ? 4 : 2)
  syncBuiltinESMExports()
}
