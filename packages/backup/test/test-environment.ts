import type { BackupEnvironment } from '../src/environment.ts'

/** Follows the real clock and timers, which a test may mock. */
export const environment: BackupEnvironment = {
  get wallMs() {
    return Date.now()
  },
  get monotonicMs() {
    return performance.now()
  },
  after(delayMs, run) {
    const timer = setTimeout(run, delayMs)
    return { cancel: () => clearTimeout(timer) }
  },
  yieldToInput: () => new Promise(setImmediate),
  randomHex: (byteCount) => '1b'.repeat(byteCount),
  locationOf: (directory) => Promise.resolve(directory),
  describeError: String,
}
