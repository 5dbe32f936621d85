/**
 * What a server knows about the backups of its ensemble. The members exchange it, and each keeps it in `version-2/backups.json`, which is
 * lost with the data and removed by a restore. The history is how they tell their own backups from others in the same directory.
 */
import { randomBytes } from 'node:crypto'
import { type Disk, restoreEpochMargin, versionDirectory, writeFileAtomically } from '@quorate/log'
import { backupRecordName, historyPattern, type StoredBackup } from '@quorate/log/internal'
import { whenDone } from '../disk/node-disk.ts'
import { readSmallFile } from '../storage/data-engine.ts'
import type { LastBackup } from './backup-status.ts'
import { compactTime } from './compact-time.ts'

export interface HistoryRecord {
  readonly format: 1
  readonly history: string
  readonly startedAtMs: number
  /** A recent epoch of the history. A restore or a recovery skips many. */
  readonly epoch: number
  readonly last?: LastBackup | undefined
  readonly archivedUntilMs?: number | undefined
}

const clockErrorMsMax = 60_000

export class BackupRecord {
  readonly #disk: Disk
  readonly #directory: string
  #current: HistoryRecord | undefined
  #savedKey: string | undefined

  constructor(disk: Disk, dataDir: string) {
    this.#disk = disk
    this.#directory = versionDirectory(dataDir)
  }

  /** Undefined until the ensemble has begun to take backups. */
  get current(): HistoryRecord | undefined {
    return this.#current
  }

  load(): void {
    try {
      const text = readSmallFile(this.#disk, this.#directory, backupRecordName)
      this.#current = recordOf(JSON.parse(text ?? 'null'))
    } catch {
      // The other members know the history. Without them a new one begins, and the old backups are kept.
    }
  }

  /** Forgets the history if the data has been restored or recovered since. */
  enterEpoch(epoch: number): void {
    const current = this.#current
    this.#current = current && isOfEpoch(current, epoch) ? { ...current, epoch } : undefined
  }

  /** Begins a history that replaces the current one on all members. */
  begin(epoch: number): HistoryRecord {
    const startedAtMs = Math.max(Date.now(), (this.#current?.startedAtMs ?? 0) + 1)
    const history = `history-${compactTime(startedAtMs)}-${randomBytes(3).toString('hex')}`
    return (this.#current = { format: 1, history, startedAtMs, epoch })
  }

  /** Takes in another member's record. The newer of two histories wins. */
  merge(value: unknown, epoch: number): void {
    const [own, other] = [this.#current, recordOf(value)]
    if (other === undefined || !isOfEpoch(other, epoch)) return
    if (own === undefined || own.history < other.history) this.#current = { ...other, epoch }
    else this.#add(other)
  }

  stored({ path, manifest }: StoredBackup): void {
    const { history, fromMs: timeMs, untilMs, zxid, bytes, serverId } = manifest
    const archivedUntilMs = Math.max(timeMs, untilMs)
    this.#add({ history, last: { timeMs, zxid, bytes, serverId, path }, archivedUntilMs })
  }

  /** Writes the file if more than the end of the archive has changed. A failure is repaired by the next call. */
  async save(): Promise<void> {
    const current = this.#current
    const key = current && `${current.history} ${current.epoch} ${current.last?.timeMs}`
    if (key === undefined || key === this.#savedKey) return
    const path = `${this.#directory}/${backupRecordName}`
    const bytes = Buffer.from(`${JSON.stringify(current)}\n`)
    const writing = whenDone((done) => writeFileAtomically(this.#disk, path, bytes, done))
    this.#savedKey = await writing.then(
      () => key,
      () => undefined,
    )
  }

  #add(other: Pick<HistoryRecord, 'history' | 'last' | 'archivedUntilMs'>): void {
    const own = this.#current
    if (own?.history !== other.history || other.last === undefined) return
    const last = isLater(other.last.timeMs, own.last?.timeMs) ? other.last : own.last
    const { archivedUntilMs } = isLater(other.archivedUntilMs, own.archivedUntilMs) ? other : own
    this.#current = { ...own, last, archivedUntilMs }
  }
}

/** A time in the future comes from a wrong clock. It gives way to any other, or it would hide all later backups and their absence. */
function isLater(timeMs: number | undefined, thanMs: number | undefined): boolean {
  if (timeMs === undefined || thanMs === undefined) return thanMs === undefined
  const limitMs = Date.now() + clockErrorMsMax
  return Math.max(timeMs, thanMs) > limitMs ? timeMs < thanMs : timeMs > thanMs
}

function isOfEpoch(record: HistoryRecord, epoch: number): boolean {
  return Math.abs(record.epoch - epoch) < restoreEpochMargin / 2
}

function recordOf(value: unknown): HistoryRecord | undefined {
  const record = value as HistoryRecord | null | undefined
  if (record?.format !== 1 || !historyPattern.test(record.history)) return undefined
  const { startedAtMs, epoch, last, archivedUntilMs = 0 } = record
  const numbers = last === undefined ? [] : [last?.timeMs, last?.zxid, last?.bytes, last?.serverId]
  const areNumbers = [startedAtMs, epoch, archivedUntilMs, ...numbers].every(Number.isSafeInteger)
  return areNumbers && (last === undefined || typeof last.path === 'string') ? record : undefined
}
