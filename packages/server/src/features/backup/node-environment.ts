/** The clocks, timers and random numbers of backups in a Node.js process. */
import { randomBytes } from 'node:crypto'
import { setImmediate } from 'node:timers/promises'
import type { BackupEnvironment } from '@quorate/backup/environment'
import { describeDiskError } from '../../disk/disk-full.ts'
import { nativeDecompressor } from '../../platform/native-gzip.ts'
import { locationOf } from './data-location.ts'

export const nodeEnvironment: BackupEnvironment = {
  get wallMs() {
    return Date.now()
  },
  get monotonicMs() {
    return performance.now()
  },
  after(delayMs, run) {
    const timer = setTimeout(run, delayMs).unref()
    return { cancel: () => clearTimeout(timer) }
  },
  yieldToInput: () => setImmediate(),
  decompressor: nativeDecompressor,
  randomHex: (byteCount) => randomBytes(byteCount).toString('hex'),
  locationOf,
  describeError: describeDiskError,
}
