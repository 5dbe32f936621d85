/** The deletions that a leader proposes by itself: ephemerals without a session, empty containers and expired TTL nodes. */
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { Tree } from '@quorate/tree/tree'
import { CleanableScan } from '../cold/cleanable-scan.ts'
import { NodeCleaner } from './node-cleaner.ts'
import type { ReplicaOptions } from '../replica-options.ts'
import { SuspectTtlNodes } from './suspect-ttl-nodes.ts'
import type { AuthorityHost } from './authority.ts'

export interface CleanupParts {
  readonly host: AuthorityHost
  readonly tree: Tree
  readonly options: ReplicaOptions
  readonly closeSession: (id: SessionId) => void
  /** False for a node that must not change now, because its subtree is moving to another group or a backup has paused writes. */
  readonly mayClean: (path: Uint8Array) => boolean
  readonly deleteContainer: (path: Uint8Array) => void
}

export class LeaderCleanup {
  readonly #parts: CleanupParts
  readonly #cleaner: NodeCleaner
  #isTimerSet = false

  constructor(parts: CleanupParts) {
    const { host, tree, options } = parts
    this.#parts = parts
    this.#cleaner = new NodeCleaner(
      tree,
      options,
      host.nowMs,
      () =>
        new CleanableScan({ tree, cold: host.cold }, ['container', 'ttl'], () => this.#setTimer()),
    )
  }

  /** Call it once, when this server starts to lead. */
  start(): void {
    const { tree, options, closeSession, mayClean } = this.#parts
    const { znodes, timeoutMsBySession } = tree
    // In a partitioned ensemble only the root group tracks sessions, so other groups cannot tell which ephemerals are orphaned.
    if (options.group?.isRoot !== false)
      for (const id of Array.from(znodes.ephemeralOwners()))
        if (!timeoutMsBySession.has(id) && znodes.ephemeralPaths(id).every(mayClean))
          closeSession(id)
    this.#reportSuspects()
    this.#setTimer()
  }

  ticked(): void {
    const { tree, closeSession } = this.#parts
    const { znodes } = tree
    for (const id of tree.closedOwners) {
      const isDeletable = znodes
        .ephemeralPaths(id)
        .some((path) => znodes.childCount(znodes.find(path, 0, path.length)) === 0)
      if (isDeletable && !tree.timeoutMsBySession.has(id)) closeSession(id)
    }
    this.#clean()
  }

  /** Logs the TTL nodes that may really be ephemerals of server 255. A tree on disk is scanned in the background, page by page. */
  #reportSuspects(): void {
    const { host, tree } = this.#parts
    const suspects = new SuspectTtlNodes(tree)
    const advanceLater = (): void => host.after(1, advance)
    const scan = new CleanableScan({ tree, cold: host.cold }, ['ttl'], advanceLater)
    const advance = (): void => {
      scan.advance((node) => suspects.inspect(node))
      if (scan.isWaiting) return
      if (!scan.isComplete) return advanceLater()
      scan.release()
      const report = suspects.report()
      if (report !== undefined) host.report(report)
    }
    advance()
  }

  #clean(): void {
    const { host, deleteContainer, mayClean } = this.#parts
    for (const path of this.#cleaner.due(host.nowMs, host.wallMs))
      if (mayClean(path)) deleteContainer(path)
    this.#setTimer()
  }

  /** Sets a timer if the cleaner has work before the next tick is certain to come. */
  #setTimer(): void {
    const { host, options } = this.#parts
    const delayMs = this.#cleaner.nextAtMs - host.nowMs
    if (this.#isTimerSet || delayMs > options.tickTimeMs) return
    this.#isTimerSet = true
    host.after(Math.max(1, Math.ceil(delayMs)), () => {
      this.#isTimerSet = false
      this.#clean()
    })
  }
}
