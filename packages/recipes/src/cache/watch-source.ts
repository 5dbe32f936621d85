/**
 * Keeps a cache current with one persistent watch, on a server that has no change stream.
 *
 * Watch events carry no values, so each event causes a read of the node. {@link NodeReader} decides which reads cover an event. After a
 * connection loss everything is read again.
 */
import type { WatchedChange, WatchStream, Zxid } from '@quorate/client/core'
import { childPath } from '@quorate/client/nodes/subtree'
import { parentOf } from '../foundation/container.ts'
import { recheck } from '../foundation/rechecks.ts'
import type { LocalCopy } from './local-copy.ts'
import { NodeReader, type ReaderListener } from './node-reader.ts'
import { coversChildren, type Source, type SourceOwner } from './source.ts'
import { mayStream } from './stream-source.ts'

export class WatchSource implements Source {
  readonly #owner: SourceOwner
  readonly #copy: LocalCopy<unknown>
  readonly #watch: WatchStream
  readonly #reader: NodeReader
  readonly #stopChecking: () => void
  /** How many runs of `#settleSoon` have begun and ended. When a run ends, all events received before it began have been handled. */
  #begunCheckCount = 0
  #endedCheckCount = 0
  #settlesAgain = false
  #isSettling = false
  #isClosed = false

  constructor(owner: SourceOwner) {
    this.#owner = owner
    this.#copy = owner.copy
    this.#reader = new NodeReader(owner.zk, this.#readerListener())
    this.#watch = owner.zk.watch(owner.path, { recursive: owner.scope !== 'node' })
    // A missing grant silences the watch. The reader tells that from an ACL that hides only the root.
    this.#stopChecking = recheck(
      owner.zk,
      async () => void (await owner.zk.exists(owner.path)),
      () => this.#reader.changed(owner.path, undefined, false),
    )
    void this.#follow()
    this.#reload()
  }

  catchUp(): () => boolean {
    const upTo = this.#owner.zk.completeZxid
    const nextCheck = this.#begunCheckCount + 1
    let wantedCount: number | undefined
    this.#settleSoon()
    return () => {
      if (this.#endedCheckCount < nextCheck) return false
      // Count reads instead of comparing zxids: on a partitioned ensemble, events have no zxid and many replies share one.
      wantedCount ??= this.#reader.wantedCount
      const { isLoading, zxid } = this.#copy
      return !isLoading && zxid >= upTo && !this.#reader.isReadingWithoutZxid(wantedCount)
    }
  }

  async close(): Promise<void> {
    this.#isClosed = true
    this.#stopChecking()
    this.#reader.end()
    await this.#watch.return()
  }

  async #follow(): Promise<void> {
    try {
      for await (const change of this.#watch) if (!this.#isClosed) this.#onChange(change)
      if (!this.#isClosed) this.#owner.ended(undefined)
    } catch (error) {
      if (!this.#isClosed) this.#owner.ended(error)
    }
  }

  #onChange(change: WatchedChange): void {
    switch (change.type) {
      case 'gap':
        if (mayStream(this.#owner.zk)) this.#owner.replace('stream')
        else this.#reload()
        return
      case 'nodeCreated':
      case 'nodeDataChanged':
        if (this.#hasInScope(change.path)) this.#touched(change.path, change.zxid)
        return
      case 'nodeDeleted':
        if (this.#hasInScope(change.path)) this.#deleted(change.path, change.zxid)
        return
      default:
    }
  }

  #hasInScope(path: string): boolean {
    const owner = this.#owner
    return path === owner.path || (path !== '/' && coversChildren(owner, parentOf(path)))
  }

  #touched(path: string, zxid: Zxid | undefined): void {
    const known = this.#copy.table.get(path)
    if (known !== undefined && zxid !== undefined && known.mzxid >= zxid) return
    this.#copy.markInexact()
    this.#reader.changed(path, zxid, false)
    this.#settleSoon()
  }

  #deleted(path: string, zxid: Zxid | undefined): void {
    this.#copy.markInexact()
    const known = this.#copy.table.get(path)
    const isKnownDeleted = known !== undefined && (zxid === undefined || known.czxid < zxid)
    // An ephemeral node is read first, because its owner may have moved it to a new session in the same transaction.
    const needsRead = isKnownDeleted && known.ephemeralOwner !== 0n
    if (isKnownDeleted && !needsRead) this.#copy.remove(path)
    this.#reader.changed(path, zxid, !needsRead)
    // Only a reply proves that all other events of its transaction have arrived.
    this.#reader.changed(this.#owner.path, zxid, false)
    this.#settleSoon()
  }

  #reload(): void {
    this.#copy.beginLoad()
    this.#reader.restart()
    this.#reader.list(this.#owner.path)
  }

  #readerListener(): ReaderListener {
    const copy = this.#copy
    return {
      found: (path, { bytes, stat }, isListed) => {
        copy.put(path, bytes, stat)
        if (isListed && stat.numChildren > 0 && coversChildren(this.#owner, path))
          this.#reader.listChildren(path)
      },
      missing: (path) => copy.remove(path),
      unreadable: (path, error) => copy.putUnreadable(path, error),
      children: (path, names) => {
        for (const name of names) this.#reader.list(childPath(path, name))
      },
      listed: () => copy.endLoad(),
      progressed: () => this.#settleSoon(),
      failed: (error) => this.#owner.ended(error),
    }
  }

  /**
   * Updates the copy's zxid once everything received so far has been handled. The client's zxid runs ahead of the events that it has yet
   * to deliver, but only within the event-loop iteration that received them.
   */
  #settleSoon(): void {
    if (this.#isClosed) return
    if (this.#isSettling) {
      // The zxid update in progress may miss replies and events that arrive from now on, so run another one after it.
      this.#settlesAgain = true
      return
    }
    this.#isSettling = true
    const { zk } = this.#owner
    const { clock } = zk.world
    clock.afterTurn(() => {
      const { load } = this.#copy
      const zxid = zk.completeZxid
      this.#settlesAgain = false
      this.#begunCheckCount++
      clock.afterTurn(() => {
        if (this.#isClosed) return
        this.#isSettling = false
        this.#endedCheckCount++
        if (load === this.#copy.load) this.#settle(zxid)
        this.#owner.progressed()
        if (load !== this.#copy.load || this.#settlesAgain) this.#settleSoon()
      })
    })
  }

  #settle(received: Zxid): void {
    const copy = this.#copy
    if (copy.isLoading) return
    const { isIdle, readBelow } = this.#reader
    if (isIdle) {
      // If later transactions have arrived since the check began, the copy includes them too, and the next check advances the zxid.
      copy.reached(Math.max(copy.zxid, received), !this.#settlesAgain)
    } else if (readBelow !== undefined) {
      copy.reached(Math.max(copy.zxid, Math.min(received, readBelow - 1)), false)
    }
  }
}
