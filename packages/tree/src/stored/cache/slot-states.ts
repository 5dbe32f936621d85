/**
 * What the cache knows about each of its records, beside the node's own fields.
 *
 * Changes are grouped into numbered generations. A freeze closes the open generation, and its write makes that generation stored. A
 * record is clean if its last change belongs to a stored generation.
 */
export const SlotFlag = {
  /** The record is in use. */
  used: 1,
  /** No node has this path: it was deleted, or a lookup found nothing. */
  missing: 2,
  /** Looked up since the eviction clock last passed. */
  referenced: 4,
  /** The data has changed since changes were last collected for a write to the store. */
  dataChanged: 8,
  /** The store has a record for this path, or will once the batch in flight is written. */
  hasRecord: 16,
  /** Like `hasRecord`, for the separate entry that holds long data. */
  hasDataEntry: 32,
  /** The owner is known to be a session, even if its id looks like a TTL. */
  ephemeral: 64,
} as const

export const SlotField = {
  flags: 0,
  /** The generation of the last change; 0 if there was none since the record was loaded. */
  changedIn: 1,
  /** The generation that created the node; 0 if it was loaded. */
  createdIn: 2,
  cachedChildren: 3,
  pins: 4,
  /** The generation that last changed this path's entry in the owner index. */
  indexedIn: 5,
} as const

const fieldCount = 6
const pageShift = 10
const pageMask = (1 << pageShift) - 1

export class SlotStates {
  /** One more than the highest record number so far. */
  end = 0
  readonly #pages: Int32Array[] = []

  /** Starts the state of a record that was just allocated. */
  open(slot: number, flags: number): void {
    if (slot >>> pageShift === this.#pages.length)
      this.#pages.push(new Int32Array(fieldCount << pageShift))
    this.end = Math.max(this.end, slot + 1)
    for (let field = 1; field < fieldCount; field++) this.set(slot, field, 0)
    this.set(slot, SlotField.flags, flags | SlotFlag.used | SlotFlag.referenced)
  }

  get(slot: number, field: number): number {
    return this.#pages[slot >>> pageShift]![(slot & pageMask) * fieldCount + field]!
  }

  set(slot: number, field: number, value: number): void {
    this.#pages[slot >>> pageShift]![(slot & pageMask) * fieldCount + field] = value
  }

  add(slot: number, field: number, change: number): void {
    this.set(slot, field, this.get(slot, field) + change)
  }

  has(slot: number, flag: number): boolean {
    return (this.get(slot, SlotField.flags) & flag) !== 0
  }

  setFlag(slot: number, flag: number, isSet: boolean): void {
    const flags = this.get(slot, SlotField.flags)
    this.set(slot, SlotField.flags, isSet ? flags | flag : flags & ~flag)
  }
}
