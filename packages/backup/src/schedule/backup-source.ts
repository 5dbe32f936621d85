/** What a backup reads from the running server: snapshots of the whole tree, and the committed transactions of each group. */
import type { Disk } from '@quorate/log/disk/disk'
import type { GroupZxids } from '@quorate/log/backup/stored-backups'
import { inBackground } from '@quorate/log/disk/background'
import type { PartitionNode } from '@quorate/partition/hosting/partition-node'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { epochOf, type Zxid } from '@quorate/protocol/txn/zxid'
import type { ServerReplica } from '@quorate/replica/composition/server-replica'
import type { LogCursor, LogPage } from '@quorate/replica/persistence/log-page'
import { type BackupEnvironment, sleep } from '../environment.ts'
import { type MergedImage, writeMergedSnapshot } from '../merged-snapshot.ts'

export type SnapshotOutcome =
  | { readonly type: 'written'; readonly zxid: Zxid; readonly path: string }
  /** The server has no committed state to offer, or lost its role before the snapshot was complete. */
  | { readonly type: 'unavailable' }
  | { readonly type: 'failed'; readonly reason: string }

export interface SourceParts {
  readonly dataDir: string
  readonly environment: BackupEnvironment
  /** `enter` runs a call into the replica as one of its events. */
  readonly driver: { readonly replica: ServerReplica; enter(event: () => void): void }
  readonly snapshots: SourceSnapshots
  readonly partitions: SourcePartitions | undefined
}

interface SourceSnapshots {
  /** The disk of `dataDir`. */
  readonly disk: Disk
  /** Why the tree must not be read for a snapshot now. */
  findObstacle(): Promise<string | undefined>
  /** Writes a snapshot of committed state that is no older than this call. */
  take(): Promise<SnapshotOutcome>
}

interface SourcePartitions {
  readonly node: PartitionNode
  /** Calls `openConsistentImage`, which an unpartitioned server does not load. */
  openImage(): Promise<MergedImage>
}

export interface SourceSnapshot {
  /** A file in `dataDir`. */
  readonly path: string
  readonly zxid: Zxid
  /** The logs that continue the snapshot begin after these zxids. */
  readonly starts: GroupZxids
  /** Call it when the file has been copied. */
  release(): void
}

/** A member that needs longer to catch up with the leader leaves the backups to another one. */
const answerMsMax = 10_000
/** A replica forgets a read if its term ends before the read has started. */
const repeatMs = 500
const moveWaitMsMax = 30_000
const movePollMs = 50
const pendingPollMs = 5
const pendingPollsMax = 2_000
/** The start of an epoch that no log reaches. A page after it is empty, and only reports the last committed zxid. */
const beyondLog: LogCursor = { zxid: 2 ** 52 }

export class BackupSource {
  readonly #parts: SourceParts
  readonly #isStopped: () => boolean

  constructor(parts: SourceParts, isStopped: () => boolean) {
    this.#parts = parts
    this.#isStopped = isStopped
  }

  get lastZxid(): Zxid {
    return this.#parts.driver.replica.lastZxid
  }

  get epoch(): number {
    return epochOf(this.lastZxid)
  }

  get isPartitioned(): boolean {
    return this.#parts.partitions !== undefined
  }

  /** Those that have had a leader. The list is current after a read of the root group's log. */
  get dataGroups(): readonly number[] {
    const groups = this.#parts.partitions?.node.placement.groups ?? []
    return groups.filter(({ founders }) => founders.length === 0).map(({ id }) => id)
  }

  /** Reads from any replica of the group whose log reaches back far enough. */
  async readLog(group: number, after: LogCursor): Promise<LogPage> {
    let page = await this.#readReplica(group, after)
    if (page === undefined) {
      const subject = group === 0 ? 'this server' : `group ${group}`
      throw new Error(
        `Cannot read the log: ${subject} has no leader, is far behind it, or has a stalled disk`,
      )
    }
    const record = this.#parts.partitions?.node.placement.groups.find(({ id }) => id === group)
    for (const serverId of record?.hosts ?? [])
      if (page.head.type === 'gap') page = (await this.#readReplica(group, after, serverId)) ?? page
    return page
  }

  /** The place of a transaction, by default the last committed one. It has a checksum if the log has the transaction. */
  async cursorAt(group: number, at?: Zxid): Promise<LogCursor> {
    const zxid = at ?? (await this.committedZxid(group))
    const { head } = await this.readLog(group, { zxid })
    return { zxid, checksum: head.type === 'records' ? head.checksum : undefined }
  }

  /** The snapshot has every transaction that was committed before this call. */
  async takeSnapshot(): Promise<SourceSnapshot> {
    const { snapshots, partitions } = this.#parts
    await this.committedZxid(0)
    const obstacle = await snapshots.findObstacle()
    if (obstacle !== undefined) throw new Error(`Cannot write a snapshot: ${obstacle}`)
    if (partitions !== undefined) return await this.#takeMerged(partitions)
    const outcome = await snapshots.take()
    if (outcome.type === 'written') return { ...outcome, starts: { 0: outcome.zxid }, release() {} }
    const reason = outcome.type === 'failed' ? outcome.reason : 'this server has lost its leader'
    throw new Error(`Cannot write a snapshot: ${reason}`)
  }

  async #takeMerged(partitions: SourcePartitions): Promise<SourceSnapshot> {
    const { dataDir, snapshots, environment } = this.#parts
    const { disk } = snapshots
    const place = { disk, dataDir, environment, throwIfStopped: () => this.#throwIfStopped() }
    const { path, image, starts } = await writeMergedSnapshot(() => this.#open(partitions), place)
    // If the removal fails, the next start repeats it.
    const release = (): void => inBackground(disk, ['remove', path], () => {})
    return { path, zxid: image.zxid, starts, release }
  }

  /** A restore rebuilds a moved unit from the whole move in its new group's log, so the snapshot is taken between moves. */
  async #open(partitions: SourcePartitions): Promise<{ image: MergedImage; starts: GroupZxids }> {
    const { node } = partitions
    const { environment } = this.#parts
    const isSettled = (): boolean =>
      node.placement.layout !== undefined &&
      ![...node.placement.units.values()].some(({ move }) => move?.phase === 'copying')
    for (const endMs = environment.monotonicMs + moveWaitMsMax; environment.monotonicMs < endMs;) {
      await sleep(environment, movePollMs)
      this.#throwIfStopped()
      if (!isSettled()) continue
      // The cut does not include the groups without units.
      const starts: Record<number, Zxid> = {}
      for (const group of this.dataGroups) starts[group] = await this.committedZxid(group)
      const image = await partitions.openImage()
      const { record, isDuringMove } = image.cut
      if (isDuringMove) image.close()
      if (isDuringMove) continue
      for (const { id, zxid } of record.groups) starts[id] = zxid
      return { image, starts }
    }
    throw new Error('A unit is being moved between groups, and the backup waits for that')
  }

  async committedZxid(group: number): Promise<Zxid> {
    const { head } = await this.readLog(group, beyondLog)
    assertInvariant(head.type === 'records', 'a page beyond the log is empty', group)
    return head.committedZxid
  }

  /** Resolves with undefined if the replica does not answer in time. */
  async #readReplica(
    group: number,
    after: LogCursor,
    serverId?: number,
  ): Promise<LogPage | undefined> {
    for (let count = 0; count < pendingPollsMax; count++) {
      const page = await this.#ask(group, after, serverId)
      if (page?.head.type !== 'records' || page.head.isPending !== true) return page
      await sleep(this.#parts.environment, pendingPollMs)
    }
    return undefined
  }

  #ask(group: number, after: LogCursor, serverId?: number): Promise<LogPage | undefined> {
    this.#throwIfStopped()
    const { driver, partitions, environment } = this.#parts
    const { promise, resolve } = Promise.withResolvers<LogPage | undefined>()
    const timer = environment.after(answerMsMax, () => resolve(undefined))
    let isStarted = false
    const read = (): void => {
      if (group === 0)
        return driver.replica.inspection.readLog(after, resolve, () => (isStarted = true))
      partitions!.node.groups.call(
        group,
        'readLog',
        { after },
        (it) =>
          resolve(it.ok ? { head: it.value, records: it.payload ?? new Uint8Array(0) } : undefined),
        { serverId },
      )
    }
    // Requests are served between two pages.
    void environment.yieldToInput().then(() => driver.enter(read))
    const repeat = (): void => {
      repeater = environment.after(repeatMs, repeat)
      if (this.#isStopped()) resolve(undefined)
      else if (!isStarted) driver.enter(read)
    }
    let repeater = group === 0 ? environment.after(repeatMs, repeat) : undefined
    return promise.finally(() => {
      timer.cancel()
      repeater?.cancel()
    })
  }

  #throwIfStopped(): void {
    if (this.#isStopped()) throw new Error('This server has stopped taking backups')
  }
}
