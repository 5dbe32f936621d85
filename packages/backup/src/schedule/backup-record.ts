/**
 * What a server knows about the backups of its ensemble. The members exchange it, and each keeps it in `version-2/backups.json`, which is
 * lost with the data and removed by a restore. The chain is how they tell their own backups from others in the same directory.
 */
import { restoreEpochMargin } from '@quorate/log/backup/backup-state'
import { versionDirectory } from '@quorate/log/disk/data-directories'
import type { Disk } from '@quorate/log/disk/disk'
import { writeFileAtomically } from '@quorate/log/disk/epoch-files'
import {
  backupRecordName,
  compareZxids,
  type GroupZxids,
  chainPattern,
  type StoredBackup,
} from '@quorate/log/backup/stored-backups'
import { replyOf } from '@quorate/log/disk/background'
import { whenRead } from '@quorate/log/disk/fetched-disk'
import { readHead } from '@quorate/log/disk/read-file'
import { utf8Decode, utf8Encode } from '@quorate/protocol/platform/utf8'
import type { LogCursor } from '@quorate/replica/persistence/log-page'
import { compactTime } from '../compact-time.ts'
import type { BackupEnvironment } from '../environment.ts'
import { parentOf } from '../paths.ts'
import type { LastBackup } from './backup-status.ts'

export interface ChainRecord {
  readonly format: 1
  readonly history: string
  readonly startedAtMs: number
  /** A recent epoch of the chain. A restore or a recovery skips many. */
  readonly epoch: number
  readonly last?: LastBackup | undefined
  readonly archivedUntilMs?: number | undefined
}

/** The part of the file that describes only this member. Release 0.5.0 did not write it. */
interface LocalRecord {
  readonly location?: string | undefined
  readonly folder?: string | undefined
  readonly anchor?: LogCursor | undefined
  readonly proven?: GroupZxids | undefined
}

type StoredRecord = ChainRecord & { readonly local?: LocalRecord | undefined }

type RecordEnvironment = Pick<BackupEnvironment, 'wallMs' | 'randomHex' | 'locationOf'>

const clockErrorMsMax = 60_000
const fileBytesMax = 1_048_576

export class BackupRecord {
  /** The last folder of a chain that this member has seen in its backup directory. */
  folder: string | undefined
  /** A recent transaction of the data that this record describes. */
  anchor: LogCursor | undefined
  readonly #disk: Disk
  readonly #directory: string
  readonly #environment: RecordEnvironment
  #current: ChainRecord | undefined
  #proven: GroupZxids | undefined
  #location: string | undefined
  #savedKey: string | undefined

  constructor(disk: Disk, dataDir: string, environment: RecordEnvironment) {
    this.#environment = environment
    this.#disk = disk
    this.#directory = versionDirectory(dataDir)
  }

  /** Undefined until the ensemble has begun to take backups. */
  get current(): ChainRecord | undefined {
    return this.#current
  }

  /** How far the current chain's archive is the past of any data that has the anchor. */
  get proven(): GroupZxids | undefined {
    return this.#current && this.#proven
  }

  /** @returns `copied` if the file was written in another place, and is therefore ignored */
  async load(serverId: number): Promise<'copied' | undefined> {
    try {
      this.#location = await this.#environment.locationOf(this.#directory)
      const read = (disk: Disk): Uint8Array => readHead(disk, this.#path, fileBytesMax)
      const bytes = await replyOf<Uint8Array>((done) => whenRead(this.#disk, read, done))
      const stored = JSON.parse(utf8Decode(bytes)) as StoredRecord
      const record = recordOf(stored)
      if (record === undefined) return undefined
      const { location = this.#location, folder, anchor, proven } = stored.local ?? {}
      if (location !== this.#location) return 'copied'
      this.#current = record
      if (typeof folder === 'string') this.folder = folder
      else if (record.last?.serverId === serverId) this.folder = parentOf(record.last.path)
      if (anchor === undefined || !Number.isSafeInteger(anchor.zxid)) return undefined
      this.anchor = anchor
      // The anchor says nothing about later transactions.
      this.prove(record.history, proven && { ...proven, 0: Math.min(proven[0]!, anchor.zxid) })
    } catch {
      // The other members know the history. Without them a new one begins, and the old backups are kept.
    }
    return undefined
  }

  /** Notes that the data descends from this point of that chain's archive. */
  prove(chain: string | undefined, zxids: GroupZxids | undefined): void {
    if (chain !== this.#current?.history || zxids?.[0] === undefined) return
    if (!Object.values(zxids).every(Number.isSafeInteger)) return
    if (this.#proven === undefined || compareZxids(zxids, this.#proven) > 0) this.#proven = zxids
  }

  dropProof(): void {
    this.#proven = undefined
  }

  /** Forgets the chain if the data has been restored or recovered since. */
  enterEpoch(epoch: number): void {
    const current = this.#current
    this.#current = current && isOfEpoch(current, epoch) ? { ...current, epoch } : undefined
  }

  /** Begins a chain that replaces the current one on all members. */
  begin(epoch: number): ChainRecord {
    const startedAtMs = Math.max(this.#environment.wallMs, (this.#current?.startedAtMs ?? 0) + 1)
    const chain = `history-${compactTime(startedAtMs)}-${this.#environment.randomHex(3)}`
    this.#proven = { 0: 0 }
    return (this.#current = { format: 1, history: chain, startedAtMs, epoch })
  }

  /** Takes in another member's record. The newer of two chains wins. */
  merge(value: unknown, epoch: number): void {
    const own = this.#current
    const other = recordOf(value)
    if (other === undefined || !isOfEpoch(other, epoch)) return
    if (own !== undefined && own.history >= other.history) return this.#add(other)
    this.#current = { ...other, epoch }
    this.dropProof()
  }

  stored({ path, manifest }: StoredBackup): void {
    const { history: chain, fromMs: timeMs, untilMs, zxid, bytes, serverId } = manifest
    // A backup covers no time until its logs have been archived.
    const archivedUntilMs = untilMs < timeMs ? undefined : untilMs
    this.#add({ history: chain, last: { timeMs, zxid, bytes, serverId, path }, archivedUntilMs })
  }

  /** Writes the file if more than the time of the archive's end has changed. A failure is repaired by the next call. */
  async save(): Promise<void> {
    const current = this.#current
    const { folder, anchor, proven } = this
    const local: LocalRecord = { location: this.#location, folder, anchor, proven }
    const key = current && JSON.stringify([current.history, current.epoch, current.last, local])
    if (key === undefined || key === this.#savedKey) return
    const bytes = utf8Encode(`${JSON.stringify({ ...current, local })}\n`)
    const writing = replyOf((done) => writeFileAtomically(this.#disk, this.#path, bytes, done))
    this.#savedKey = await writing.then(
      () => key,
      () => undefined,
    )
  }

  get #path(): string {
    return `${this.#directory}/${backupRecordName}`
  }

  #add(other: Pick<ChainRecord, 'history' | 'last' | 'archivedUntilMs'>): void {
    const own = this.#current
    if (own?.history !== other.history || other.last === undefined) return
    const nowMs = this.#environment.wallMs
    const last = isLater(other.last.timeMs, own.last?.timeMs, nowMs) ? other.last : own.last
    const { archivedUntilMs } = isLater(other.archivedUntilMs, own.archivedUntilMs, nowMs)
      ? other
      : own
    this.#current = { ...own, last, archivedUntilMs }
  }
}

/** A time in the future comes from a wrong clock. It gives way to any other, or it would hide all later backups and their absence. */
function isLater(timeMs: number | undefined, thanMs: number | undefined, nowMs: number): boolean {
  if (timeMs === undefined || thanMs === undefined) return thanMs === undefined
  const limitMs = nowMs + clockErrorMsMax
  return Math.max(timeMs, thanMs) > limitMs ? timeMs < thanMs : timeMs > thanMs
}

function isOfEpoch(record: ChainRecord, epoch: number): boolean {
  return Math.abs(record.epoch - epoch) < restoreEpochMargin / 2
}

function recordOf(value: unknown): ChainRecord | undefined {
  const { local: _local, ...record } = (value ?? {}) as StoredRecord
  if (record.format !== 1 || !chainPattern.test(record.history)) return undefined
  const { startedAtMs, epoch, last, archivedUntilMs = 0 } = record
  const numbers = last === undefined ? [] : [last?.timeMs, last?.zxid, last?.bytes, last?.serverId]
  const areNumbers = [startedAtMs, epoch, archivedUntilMs, ...numbers].every(Number.isSafeInteger)
  return areNumbers && (last === undefined || typeof last.path === 'string') ? record : undefined
}
