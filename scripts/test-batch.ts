/** Runs test files in the current process, one after another, so that they share the cost of importing the source. */
import assert from 'node:assert/strict'
import { after, beforeEach, describe } from 'node:test'
import { pathToFileURL } from 'node:url'
import { configureGlobal } from 'fast-check'
import { startExitWatchdog } from './exit-watchdog.ts'

const exitGraceMs = 10_000

/** Each file is a suite, so its top-level hooks apply to its own tests only. Its tests inherit the suite's timeout. */
export async function runBatch(files: readonly string[], timeoutMs: number): Promise<void> {
  configureGlobal({ seed: Number(process.env['PROPERTY_SEED'] ?? 1) })
  for (const file of files) {
    await describe(file, { timeout: timeoutMs }, async () => {
      let testCount = 0
      beforeEach(() => void testCount++)
      await import(pathToFileURL(file).href)
      // A file that something else in this process has already imported would otherwise pass without running.
      after(() => assert.ok(testCount > 0, `${file} ran no test`))
    })
  }
  startExitWatchdog(exitGraceMs)
}
