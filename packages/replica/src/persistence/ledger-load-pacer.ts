/** Runs the loads of a member's ledger in slices, one at a time, and reports their progress to the caller. */
import type { Disk } from '@quorate/log/disk/disk'
import { loadInSlices, type LoadPacing, type PausedLoad } from '@quorate/log/recovery/sliced-load'
import { readSnapshotInSlices } from '@quorate/log/snapshot/snapshot-reader'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { isSimulated } from '@quorate/protocol/platform/code-probes'
import { Tree, type TreeOptions } from '@quorate/tree/tree'

export interface LedgerLoadOptions extends LoadPacing {
  readonly treeOptions: TreeOptions
}

/** A snapshot that was received from the leader and is complete on `disk`. */
export interface ReceivedSnapshot {
  readonly disk: Disk
  readonly path: string
  readonly zxid: Zxid
}

export class LedgerLoadPacer {
  readonly #options: LedgerLoadOptions
  #paused: PausedLoad | undefined

  constructor(options: LedgerLoadOptions) {
    this.#options = options
  }

  /** The pacing for one load. @param progressed called after each slice */
  pacing(progressed?: () => void): LoadPacing {
    const { pauseLoad, loadSliceBytes } = this.#options
    if (pauseLoad === undefined) return {}
    const pause = (load: PausedLoad): void => {
      if (isSimulated()) assertInvariant(this.#paused === undefined, 'one load runs at a time')
      this.#paused = load
      progressed?.()
      const resume = (): void => {
        if (this.#paused !== load) return
        this.#paused = undefined
        load.resume()
      }
      pauseLoad({ progress: load.progress, resume, abandon: () => this.abandon() })
    }
    return { loadSliceBytes, pauseLoad: pause }
  }

  /** Loads a received snapshot into a new tree. */
  loadReceived(
    { disk, path, zxid }: ReceivedSnapshot,
    progressed: (() => void) | undefined,
    done: (result: Tree | Error) => void,
  ): void {
    const { treeOptions, loadSliceBytes } = this.#options
    const tree = new Tree(treeOptions)
    const snapshot = { name: path, path, zxid, compression: 'none' } as const
    const loader = tree.loader()
    const load = readSnapshotInSlices({ disk, snapshot, loader, loadSliceBytes })
    loadInSlices(load, this.pacing(progressed), (error) => done(error ?? tree))
  }

  /** Ends the load that is waiting between two slices, if there is one. */
  abandon(): void {
    this.#paused?.abandon()
    this.#paused = undefined
  }
}
