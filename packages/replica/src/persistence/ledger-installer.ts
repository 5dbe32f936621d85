/** Replaces a ledger with the snapshot, or the files of the store, that another server sends. */
import type { StateReceiver } from '@quorate/consensus/engine/engine-ports'
import type { OpenStore } from '@quorate/log/recovery/stored/open-store'
import { adoptReceivedState, type LedgerDirectories } from '@quorate/log/transfer/received-state'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { codeProbe } from '@quorate/protocol/platform/code-probes'
import type { Tree } from '@quorate/tree/tree'
import type { DiskLedgerOptions } from './disk-ledger-options.ts'
import { LedgerStateReceiver, openSpool, type Reception } from './ledger-state-receiver.ts'
import { fileStreamMark } from './stored/files/file-stream.ts'
import type { FileTransfers } from './stored/files/file-transfers.ts'
import { StoredTreeManager } from './stored/stored-tree-manager.ts'
import type { TreeManager } from './tree-manager.ts'

/** The ledger that is replaced. After a failure, it calls no callback. */
export interface InstallerHost {
  readonly manager: TreeManager
  readonly directories: LedgerDirectories
  exclusively(task: (finish: (done: () => void) => void) => void): void
  /** Closes the log, and drops the tree. */
  leave(left: () => void): void
  /** The new state has been loaded, and the old files are about to be removed. */
  replacing(zxid: Zxid, ready: () => void): void
  replaced(state: { readonly tree: Tree; readonly zxid: Zxid }, installed: () => void): void
  /** Returns a callback that fails the ledger, or continues with `next`. */
  unlessFailed(next: () => void): (error?: Error) => void
  failed(error: Error): void
}

export class LedgerInstaller {
  /** Whether a snapshot could not be stored or loaded. */
  hasFailed = false
  readonly #options: DiskLedgerOptions
  readonly #host: InstallerHost
  #receivedCount = 0

  constructor(options: DiskLedgerOptions, host: InstallerHost) {
    this.#options = options
    this.#host = host
  }

  /** Undefined unless the tree is in a store whose files can be copied. */
  get files(): FileTransfers | undefined {
    const { manager } = this.#host
    return manager instanceof StoredTreeManager ? manager.files : undefined
  }

  receive(zxid: Zxid): StateReceiver {
    return new LedgerStateReceiver(this.#options, (firstByte) =>
      firstByte === fileStreamMark && this.files !== undefined
        ? this.#receiveFiles(this.files, zxid)
        : this.#receiveSnapshot(zxid),
    )
  }

  #receiveSnapshot(zxid: Zxid): Reception {
    const host = this.#host
    const attempt = ++this.#receivedCount
    const spool = openSpool(this.#options, { zxid, attempt, failed: (error) => this.#fail(error) })
    const install: Reception['install'] = (done, progressed) =>
      host.exclusively((finish) =>
        spool.seal(() =>
          this.#install({ temporary: spool.path, zxid }, progressed, () => finish(done)),
        ),
      )
    return { spool, install }
  }

  #receiveFiles(files: FileTransfers, zxid: Zxid): Reception {
    const host = this.#host
    const manager = host.manager as StoredTreeManager
    const spool = files.newSpool(zxid)
    const adopt = (received: OpenStore, installed: () => void): void => {
      const replaced = host.unlessFailed(() =>
        host.replaced({ tree: received.tree, zxid }, installed),
      )
      host.leave(() => host.replacing(zxid, () => manager.adoptFiles(received, replaced)))
    }
    const install: Reception['install'] = (done, progressed) =>
      host.exclusively((finish) =>
        manager.loadFiles(spool, progressed, (result) => {
          if (result instanceof Error) finish(() => done(result))
          else adopt(result, () => finish(done))
        }),
      )
    return { spool, install }
  }

  #fail(error: Error): void {
    this.hasFailed = true
    this.#host.failed(error)
  }

  /** @param state the received snapshot, in a durable temporary file */
  #install(
    state: { readonly temporary: string; readonly zxid: Zxid },
    progressed: (() => void) | undefined,
    installed: () => void,
  ): void {
    const host = this.#host
    const { disk } = this.#options
    const { temporary: path, zxid } = state
    codeProbe('history.installation-begins')
    host.leave(() =>
      // Load first and remove the old ledger afterwards, so that an unloadable snapshot destroys nothing.
      host.manager.loadReceived({ disk, path, zxid }, progressed, (tree) => {
        if (tree instanceof Error) return this.#fail(tree)
        const replaced = host.unlessFailed(() => host.replaced({ tree, zxid }, installed))
        const adopted = host.unlessFailed(() => host.manager.adoptReceived(replaced))
        host.replacing(zxid, () => adoptReceivedState(disk, host.directories, state, adopted))
      }),
    )
  }
}
