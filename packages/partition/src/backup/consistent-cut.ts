/**
 * Opens an image of every group at one moment.
 *
 * 1. Each image is opened while its group is paused, and all pauses overlap. Together the images are a state that the ensemble had.
 * 2. The root group is paused first, so the placement map that is read afterwards holds for the whole cut.
 * 3. The owner in that map has the complete unit even during a move: the source until the commit, and the sealed target from then on.
 */
import { type GroupId, rootGroup, type StatZxid } from '../model/records.ts'
import { UnitPatterns } from '../model/unit-patterns.ts'
import {
  settleAll,
  ask,
  type BackupParts,
  catchUp,
  groupFailure,
  withRetries,
} from './backup-calls.ts'
import type { CutRecord, LogPoint } from './cut-record.ts'
import { ImageReader } from './image-reader.ts'
import { MergedImage } from './merged-image.ts'

/** The longest pause if this server dies during a cut. */
const pauseMsMax = 3_000

/**
 * Repeats a failed cut for about 15 s, with writes resumed in between. The caller closes the image.
 * @throws PartitionError PARTITION_BACKUP_FAILED
 */
export function openConsistentImage(parts: BackupParts): Promise<MergedImage> {
  return withRetries(parts, () => new Cut(parts).take())
}

class Cut {
  readonly #parts: BackupParts
  readonly #id: string
  /** Undefined if the pause was asked for and not confirmed. */
  readonly #pausedAtByGroup = new Map<GroupId, StatZxid | undefined>()
  readonly #readers: ImageReader[] = []
  readonly #pointByGroup = new Map<GroupId, LogPoint>()

  constructor(parts: BackupParts) {
    const { environment } = parts
    this.#parts = parts
    this.#id = `${environment.serverId}-${environment.random().toString(36).slice(2)}`
  }

  async take(): Promise<MergedImage> {
    const parts = this.#parts
    try {
      // An unavailable group is found before any other one is paused.
      await settleAll(ownersIn(this.#groupByUnit()).map((group) => catchUp(parts, group)))
      await this.#pause(rootGroup)
      const groupByUnit = this.#groupByUnit()
      const patterns = new UnitPatterns(parts.placement.layout?.patterns ?? [])
      const isDuringMove = [...parts.placement.units.values()].some(
        ({ move }) => move?.phase === 'copying',
      )
      const owners = ownersIn(groupByUnit)
      await settleAll(owners.map((group) => this.#pause(group)))
      const positions = await settleAll([rootGroup, ...owners].map((group) => this.#open(group)))
      await this.#resume()
      const zxid = Math.max(...positions)
      const record = this.#record(patterns, groupByUnit)
      const readers = this.#readers
      return new MergedImage(parts, { readers, patterns, groupByUnit, zxid, record, isDuringMove })
    } catch (error) {
      for (const reader of this.#readers) reader.close()
      await Promise.allSettled([this.#resume()])
      throw error
    }
  }

  #groupByUnit(): Map<string, GroupId> {
    return new Map(Array.from(this.#parts.placement.units, ([unit, { group }]) => [unit, group]))
  }

  async #pause(group: GroupId): Promise<void> {
    this.#pausedAtByGroup.set(group, undefined)
    const args = { id: this.#id, durationMs: pauseMsMax }
    const { value } = await ask(this.#parts, group, 'pauseWrites', args)
    this.#pausedAtByGroup.set(group, value.pausedAt)
    await catchUp(this.#parts, group)
  }

  async #open(group: GroupId): Promise<StatZxid> {
    this.#readers.push(new ImageReader(this.#parts, group, this.#id))
    const { value } = await ask(this.#parts, group, 'openImage', { id: this.#id })
    if (value.position < this.#pausedAtByGroup.get(group)!)
      throw groupFailure(group, 'its replica is behind the leader')
    this.#pointByGroup.set(group, value.point)
    return value.position
  }

  #record(patterns: UnitPatterns, groupByUnit: Map<string, GroupId>): CutRecord {
    const groups = new Map(
      Array.from(this.#pointByGroup, ([id, point]) => [
        id,
        { id, ...point, units: [] as string[] },
      ]),
    )
    for (const [unit, id] of groupByUnit) if (id !== rootGroup) groups.get(id)!.units.push(unit)
    return { patterns: patterns.texts, groups: [...groups.values()] }
  }

  async #resume(): Promise<void> {
    const pauses = [...this.#pausedAtByGroup]
    this.#pausedAtByGroup.clear()
    await settleAll(
      pauses.map(async ([group, pausedAt]) => {
        const { value } = await ask(this.#parts, group, 'resumeWrites', { id: this.#id })
        if (value.pausedAt !== pausedAt) throw groupFailure(group, 'its pause was interrupted')
      }),
    )
  }
}

/** The data groups that own a unit. */
function ownersIn(groupByUnit: ReadonlyMap<string, GroupId>): GroupId[] {
  return [...new Set(groupByUnit.values())].filter((group) => group !== rootGroup)
}
