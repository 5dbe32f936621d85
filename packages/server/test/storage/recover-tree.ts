/** Loads a server's tree from disk as a standalone server does, without starting the server. */
import type { ServerConfig } from '@quorate/config/server-config'
import type { Disk } from '@quorate/log/disk/disk'
import { StepQueue } from '@quorate/log/disk/steps'
import type { Recovery } from '@quorate/log/recovery/recovery'
import { DiskLedger } from '@quorate/replica/persistence/disk-ledger'
import type { Tree } from '@quorate/tree/tree'
import { storageOf, type TreeNotices } from '../../src/lifecycle/server-options.ts'

export function recoverTree(
  config: ServerConfig,
  disk: Disk,
  notices: TreeNotices,
): Promise<{ tree: Tree; recovery: Recovery }> {
  return new Promise((resolve, reject) => {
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
      failed: reject,
      pauseLoad: (load) => void setImmediate(() => load.resume()),
    })
    ledger.start(() => resolve({ tree: ledger.tree, recovery: ledger.recovery! }))
  })
}
