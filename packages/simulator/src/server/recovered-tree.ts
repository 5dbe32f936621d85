/** Recovers the tree for a `StandaloneDriver`, which must be given one. Other replicas load their own. */
import { StepQueue } from '@quorate/log/disk/steps'
import { purePlatform } from '@quorate/protocol/platform/platform'
import type { DiskStorage } from '@quorate/replica/composition/disk-storage'
import { DiskHistory } from '@quorate/replica/persistence/disk-history'
import type { Tree } from '@quorate/tree/tree'
import type { SimulatedDriver } from './simulated-driver.ts'

/** @param driver is notified of replayed transactions, repairs and failures */
export function recoverTree(
  storage: DiskStorage,
  driver: SimulatedDriver,
  done: (tree: Tree) => void,
): void {
  const history = new DiskHistory({
    ...storage,
    platform: purePlatform,
    membershipWrites: new StepQueue(),
    recentCountMax: 0,
    keepsEpochFiles: false,
    observer: driver,
    abortSnapshot() {},
    reported: ({ type, reason }) => {
      const code = type === 'tailCut' ? 'LOG_TAIL_CUT' : 'SNAPSHOT_SKIPPED'
      driver.report({ level: 'warn', code, message: reason })
    },
    failed: (error) => driver.failed(error),
  })
  history.start(() => done(history.tree))
}
