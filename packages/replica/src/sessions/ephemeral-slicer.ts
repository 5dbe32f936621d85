/**
 * Deletes the ephemerals of large sessions in slices, so that servers handle other requests in between (ADR 70).
 *
 * 1. The log must already show that the session can never write or be resumed again.
 * 2. One slice is in flight at a time, because a server may apply all proposals in flight together. Sessions take turns.
 * 3. Slices may leave nodes out. The transaction that ends the session deletes whatever remains.
 *
 * Compatibility: Apache ZooKeeper deletes all ephemerals of a session in one transaction, however long that takes.
 */
import { OpCode, type SessionId } from '@quorate/protocol'
import type { Tree } from '@quorate/tree'
import type { Load } from '../cold/cold-reads.ts'
import type { ReplicaOptions } from '../replica-options.ts'
import { serverWrite } from '../requests/write.ts'
import type { WritePipeline } from '../requests/write-pipeline.ts'
import type { AuthorityHost } from '../roles/authority.ts'
import { sliceCxid } from './ending-mark.ts'
import { Session } from './session-tracker.ts'

const usualAtomicCountMax = 5_000
const sliceCountMax = 1_000
const sliceBytesMax = 512 * 1_024
/** What a delete adds to a multi, besides its path. */
const deleteBytes = 12

export interface SlicerParts {
  readonly host: AuthorityHost
  readonly tree: Tree
  readonly options: ReplicaOptions
  readonly pipeline: WritePipeline
  /** See `LeaderRules.mayClean`. */
  readonly mayClean: (path: Uint8Array) => boolean
}

interface Deletion {
  readonly session: Session
  readonly paths: Iterator<Uint8Array, undefined>
  /** The first path of the next slice. */
  next: Uint8Array | undefined
  readonly done: (() => void) | undefined
  readonly countAtStart: number
  /** A sample of the paths that `mayClean` has refused. */
  readonly skipped: Uint8Array[]
}

export class EphemeralSlicer {
  readonly #parts: SlicerParts
  readonly #atomicCountMax: number
  /** The first entry has its turn. */
  readonly #deletionsBySession = new Map<SessionId, Deletion>()
  /** For sessions whose last pass has deleted nothing. A group repeats `start` until it fails, so the next one must. */
  readonly #skippedBySession = new Map<SessionId, readonly Uint8Array[]>()
  #slice: { readonly paths: Uint8Array[]; readonly load: Load | undefined } | undefined
  #isInFlight = false

  constructor(parts: SlicerParts) {
    this.#parts = parts
    this.#atomicCountMax = parts.options.atomicEphemeralsMax ?? usualAtomicCountMax
  }

  isLarge(id: SessionId): boolean {
    return this.#parts.tree.znodes.ephemeralCountOf(id) > this.#atomicCountMax
  }

  /**
   * Starts to delete a large session's ephemerals, unless that is in progress.
   * @param done called after the last slice, if this call has started the deletion
   * @returns false if slices are not needed, or can delete nothing
   */
  start(id: SessionId, done?: () => void): boolean {
    if (this.#deletionsBySession.has(id)) return true
    const { tree, mayClean } = this.#parts
    const isStuck = this.#skippedBySession.get(id)?.some(mayClean) === false
    this.#skippedBySession.delete(id)
    if (isStuck || !this.isLarge(id)) return false
    const paths = tree.znodes.walkEphemerals(id)
    const next = paths.next().value
    const countAtStart = tree.znodes.ephemeralCountOf(id)
    const session = new Session(id, 0)
    this.#deletionsBySession.set(id, { session, paths, next, done, countAtStart, skipped: [] })
    this.#parts.host.requestTurnEnd()
    return true
  }

  /** Call it at each tick, and at the end of each event-loop iteration. */
  advance(): void {
    if (this.#deletionsBySession.size === 0 || this.#isInFlight) return
    const { host, mayClean } = this.#parts
    if (host.cold?.storage.isFull === true) return
    const deletion = this.#deletionsBySession.values().next().value!
    if (this.#slice === undefined) {
      const paths = this.#take(deletion)
      this.#slice = {
        paths,
        load: host.cold?.load(paths.filter(mayClean), host.cold.requestTurnEnd),
      }
    }
    const { paths, load } = this.#slice
    if (load?.isDone === false) return
    this.#slice = undefined
    this.#deletionsBySession.delete(deletion.session.id)
    const allowed = paths.filter(mayClean)
    if (allowed.length < paths.length) deletion.skipped.push(paths.find((it) => !mayClean(it))!)
    if (paths.length > 0) this.#deletionsBySession.set(deletion.session.id, deletion)
    else this.#finish(deletion)
    if (allowed.length > 0) this.#propose(deletion, allowed)
    load?.release()
    host.requestTurnEnd()
  }

  #finish({ session: { id }, done, countAtStart, skipped }: Deletion): void {
    if (done !== undefined) done()
    else if (this.#parts.tree.znodes.ephemeralCountOf(id) >= countAtStart)
      this.#skippedBySession.set(id, skipped)
  }

  #take(deletion: Deletion): Uint8Array[] {
    const paths: Uint8Array[] = []
    const countMax = Math.min(sliceCountMax, this.#atomicCountMax / 2)
    let bytesLeft = Math.min(sliceBytesMax, this.#parts.options.juteMaxBuffer / 2)
    for (; deletion.next !== undefined; deletion.next = deletion.paths.next().value) {
      bytesLeft -= deleteBytes + deletion.next.length
      if (paths.length > 0 && (bytesLeft < 0 || paths.length >= countMax)) break
      paths.push(deletion.next)
    }
    return paths
  }

  #propose(deletion: Deletion, paths: readonly Uint8Array[]): void {
    const { host, pipeline } = this.#parts
    const applied = (): void => {
      this.#isInFlight = false
      host.requestTurnEnd()
    }
    this.#isInFlight = true
    pipeline.submitPrepared(
      { ...serverWrite(OpCode.multi, deletion.session, host.wallMs), xid: sliceCxid, applied },
      (context, writer) => pipeline.preparer.prepareEphemeralDeletes(paths, context, writer),
    )
  }
}
