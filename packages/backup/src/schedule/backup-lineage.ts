/**
 * Decides whether this server's data descends from what a chain has archived. Only then may the server extend the chain and remove
 * its old backups. ADR 49 has the reasons.
 *
 * 1. The log is evidence if it has the archive's last transaction, and continues from there without a gap into the current epoch.
 * 2. Logs are purged, so each member also remembers how far the archive is known to be its past, and shares that with the others.
 * 3. That knowledge is tied to the data by an anchor, a recent transaction. It is dropped if the log does not continue the anchor.
 */
import type { GroupZxids } from '@quorate/log/backup/stored-backups'
import { counterOf, epochOf } from '@quorate/protocol/txn/zxid'
import type { LogCursor } from '@quorate/replica/persistence/log-page'
import type { NewestBackup } from '../directory/backup-directory.ts'
import type { BackupRecord } from './backup-record.ts'
import type { BackupSource } from './backup-source.ts'

type Source = Pick<BackupSource, 'lastZxid' | 'dataGroups' | 'readLog' | 'cursorAt'>

export class BackupLineage {
  readonly #record: BackupRecord
  readonly #source: Source
  /** Whether this process has found the anchor in its data. */
  #isAnchored = false
  #refreshing: Promise<void> = Promise.resolve()

  constructor(record: BackupRecord, source: Source) {
    this.#record = record
    this.#source = source
  }

  /** False if the data may have been replaced since the last refresh, which takes a restart or a new leader. */
  get isCurrent(): boolean {
    const { lastZxid } = this.#source
    const zxid = this.#record.anchor?.zxid ?? 0
    return this.#isAnchored && zxid <= lastZxid && epochOf(zxid) === epochOf(lastZxid)
  }

  /** How far the archive is known to be the past of this data. */
  get proven(): GroupZxids | undefined {
    return this.isCurrent ? this.#record.proven : undefined
  }

  /** Checks the anchor, and moves it to the last committed transaction. @throws Error if the log cannot be read */
  refresh(): Promise<void> {
    const refreshing = this.#refreshing.then(() => this.#refresh())
    this.#refreshing = refreshing.catch(() => {})
    return refreshing
  }

  /** @param newest undefined if this member's directory has no backup of the chain */
  async continues(newest: NewestBackup | undefined): Promise<boolean> {
    await this.refresh()
    const { proven } = this.#record
    if (newest === undefined) return proven !== undefined
    const { history: chain, ends } = newest.manifest
    for (const group of [0, ...this.#source.dataGroups]) {
      if ((ends[group] ?? 0) <= (proven?.[group] ?? (group === 0 ? -1 : 0))) continue
      const tail = newest.tailByGroup.get(group)
      if (tail === undefined || (await this.#trace(group, tail)) !== 'continuous') return false
    }
    this.#record.prove(chain, ends)
    return true
  }

  /** Notes that transactions from this server's log have extended the archive. */
  extended(chain: string, ends: GroupZxids): void {
    if (this.#record.proven !== undefined) this.#record.prove(chain, ends)
  }

  async #refresh(): Promise<void> {
    const { anchor } = this.#record
    if (this.#isAnchored && anchor?.zxid === this.#source.lastZxid) return
    const next = await this.#source.cursorAt(0)
    const link = anchor && (await this.#trace(0, anchor))
    // Under heavy load, a purge can overtake the anchor.
    if (link !== 'continuous' && !(link === 'gap' && this.isCurrent)) this.#record.dropProof()
    this.#record.anchor = next
    this.#isAnchored = true
  }

  /** A matching transaction is not enough: a snapshot from a leader with other data may follow it. */
  async #trace(group: number, from: LogCursor): Promise<'continuous' | 'gap' | 'foreign'> {
    for (let cursor = from; ;) {
      const { head } = await this.#source.readLog(group, cursor)
      if (head.type !== 'records') return head.type
      if (epochOf(head.tail.zxid) >= epochOf(head.committedZxid)) return 'continuous'
      // This waits until the later transactions are durable, and so readable.
      if (head.tail.zxid === cursor.zxid) {
        await this.#source.cursorAt(group, head.committedZxid)
        if (counterOf(head.committedZxid) === 0) return 'continuous'
      }
      cursor = head.tail
    }
  }
}
