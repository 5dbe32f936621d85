/** Loads a server's tree from disk without starting the server. */
import type { ServerConfig } from '@quorate/config/server-config'
import type { Disk } from '@quorate/log/disk/disk'
import { StepQueue } from '@quorate/log/disk/steps'
import type { Recovery } from '@quorate/log/recovery/recovery'
import { LoadProgressReporter } from '@quorate/log/recovery/sliced-load'
import { DiskLedger } from '@quorate/replica/persistence/disk-ledger'
import type { Tree } from '@quorate/tree/tree'
import { describeDiskError } from '../disk/disk-full.ts'
import { ExitCode, ServerError } from '../lifecycle/server-error.ts'
import { storageOf, type TreeNotices } from '../lifecycle/server-options.ts'
import type { LogSink } from '../logging/server-log.ts'

export interface RecoveredTree {
  readonly tree: Tree
  readonly recovery: Recovery
}

/**
 * Loads the newest snapshot and replays the log after it, in slices, as a standalone server does at startup. A first start writes an
 * empty snapshot, without which the next start would refuse the logs.
 * @param log receives the progress of a long load
 * @throws ServerError RECOVERY_FAILED
 */
export async function recoverTree(
  config: ServerConfig,
  disk: Disk,
  notices: TreeNotices,
  log?: LogSink,
): Promise<RecoveredTree> {
  const progress = new LoadProgressReporter((event) => log?.write(event))
  return await new Promise((resolve, reject) => {
    const ledger = new DiskLedger({
      ...storageOf(config, disk, notices),
      membershipWrites: new StepQueue(),
      recentCountMax: 0,
      keepsEpochFiles: false,
      abortSnapshot() {},
      applied() {},
      reported() {},
      report() {},
      imageOpening() {},
      storeFlushed() {},
      failed: (error) => reject(recoveryFailed(error)),
      pauseLoad: (load) => {
        progress.sliceLoaded(load.progress, performance.now())
        setImmediate(() => load.resume())
      },
    })
    ledger.start(() => resolve({ tree: ledger.tree, recovery: ledger.recovery! }))
  })
}

/** The error with which a server refuses to start from its data. */
export function recoveryFailed(cause: unknown): ServerError {
  const reason = describeDiskError(cause)
  const message = `the server cannot start from its data directory: ${reason}`
  return new ServerError('RECOVERY_FAILED', ExitCode.dataDirectory, message, { cause })
}
