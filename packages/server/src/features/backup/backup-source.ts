/** What a backup reads from the running server: snapshots of the whole tree, and the committed transactions of each group. */
import { setTimeout as delay } from 'node:timers/promises'
import { assertInvariant, epochOf, type Zxid } from '@quorate/protocol'
import type { LogCursor, LogPage } from '@quorate/replica/internal'
import { type GroupZxids, inBackground } from '@quorate/log/internal'
import { type MergedImage, writeMergedSnapshot } from '../../partitions/merged-snapshot.ts'
import type { PartitionHost } from '../../partitions/partition-host.ts'
import type { ReplicaDriver } from '../../replica-driver.ts'
import type { RequestedSnapshots } from '../../storage/requested-snapshots.ts'

export interface SourceParts {
  readonly dataDir: string
  readonly driver: ReplicaDriver
  readonly snapshots: RequestedSnapshots
  readonly partitions: PartitionHost | undefined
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
  readonly #signal: AbortSignal

  /** @param signal the server stops */
  constructor(parts: SourceParts, signal: AbortSignal) {
    this.#parts = parts
    this.#signal = signal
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

  async #takeMerged(partitions: PartitionHost): Promise<SourceSnapshot> {
    const { dataDir, snapshots } = this.#parts
    const { disk } = snapshots
    const place = { disk, dataDir, signal: this.#signal }
    const { path, image, starts } = await writeMergedSnapshot(() => this.#open(partitions), place)
    // If the removal fails, the next start repeats it.
    const release = (): void => inBackground(disk, ['remove', path], () => {})
    return { path, zxid: image.zxid, starts, release }
  }

  /** A restore rebuilds a moved unit from the whole move in its new group's log, so the snapshot is taken between moves. */
  async #open({ node }: PartitionHost): Promise<{ image: MergedImage; starts: GroupZxids }> {
    const { openConsistentImage } = await import('@quorate/partition')
    const signal = this.#signal
    const isSettled = (): boolean =>
      node.placement.layout !== undefined &&
      ![...node.placement.units.values()].some(({ move }) => move?.phase === 'copying')
    for (const endMs = performance.now() + moveWaitMsMax; performance.now() < endMs;) {
      await delay(movePollMs, undefined, { signal })
      if (!isSettled()) continue
      // The cut does not include the groups without units.
      const starts: Record<number, Zxid> = {}
      for (const group of this.dataGroups) starts[group] = await this.committedZxid(group)
      const image = await openConsistentImage(node)
      const { record, isDuringMove } = image.cut
      if (record === undefined || isDuringMove) image.close()
      if (record === undefined) throw new Error('A group has a replica of release 0.4 or earlier')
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
      await delay(pendingPollMs, undefined, { ref: false })
    }
    return undefined
  }

  #ask(group: number, after: LogCursor, serverId?: number): Promise<LogPage | undefined> {
    this.#signal.throwIfAborted()
    const { driver, partitions } = this.#parts
    const { promise, resolve } = Promise.withResolvers<LogPage | undefined>()
    const timer = setTimeout(() => resolve(undefined), answerMsMax).unref()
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
    setImmediate(() => driver.enter(read))
    const repeat = (): void => {
      if (this.#signal.aborted) resolve(undefined)
      else if (!isStarted) driver.enter(read)
    }
    const repeater = group === 0 ? setInterval(repeat, repeatMs).unref() : undefined
    return promise.finally(() => {
      clearTimeout(timer)
      clearInterval(repeater)
    })
  }
}
