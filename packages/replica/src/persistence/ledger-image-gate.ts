/**
 * Only one image (snapshot view) of a tree may be open at a time. This queues the learners that need a snapshot, and the periodic snapshot.
 *
 * A caller that is waiting when the tree is replaced gets an image of the new tree. An image that is open at that time stays readable,
 * because the old tree no longer changes.
 */
import type { StateImage } from '@quorate/consensus/engine/engine-ports'
import type { Appointment } from '@quorate/consensus/engine/peer-link'
import { StateTail } from '@quorate/log/transfer/state-tail'
import type { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { codeProbe } from '@quorate/protocol/platform/code-probes'
import type { OutcomeImage } from '@quorate/tree/outcomes/outcome-walk'
import type { DigestHalves, SnapshotImage } from '@quorate/tree/snapshot/snapshot-image'
import type { Tree } from '@quorate/tree/tree'

/** An image that can be written to a snapshot file or sent to a learner. */
export type GatedImage = SnapshotImage & StateImage

type Ready = (image: GatedImage) => void

export class LedgerImageGate {
  /** Undefined before the first load, and while another tree is being loaded. */
  #tree: Tree | undefined
  #open: OpenImage | undefined
  readonly #waiting = new Set<{ readonly ready: Ready }>()
  readonly #opening: () => void

  /** @param opening called before an image is opened, and may still change the tree */
  constructor(opening: () => void) {
    this.#opening = opening
  }

  get isOpen(): boolean {
    return this.#open !== undefined
  }

  /** The tree is about to be replaced. No image is opened until the new tree is set. */
  leaveTree(): void {
    this.#tree = undefined
    this.#open = undefined
  }

  enterTree(tree: Tree): void {
    assertInvariant(this.#tree === undefined && !this.isOpen, 'the previous tree has been left')
    this.#tree = tree
    this.#openNext()
  }

  /** Calls `ready` at once if no image is open, and otherwise when the earlier callers have closed theirs. */
  open(ready: Ready): Appointment {
    const place = { ready }
    if (this.isOpen) codeProbe('history.image-awaited')
    this.#waiting.add(place)
    this.#openNext()
    return { cancel: () => void this.#waiting.delete(place) }
  }

  #openNext(): void {
    if (this.#tree === undefined || this.#open !== undefined) return
    const [next] = this.#waiting
    if (next === undefined) return
    this.#waiting.delete(next)
    this.#opening()
    const image = new OpenImage(this.#tree, this.#waiting, () => this.#closed(image))
    assertInvariant(!this.isOpen, 'one image is open at a time', image.zxid)
    this.#open = image
    next.ready(image)
  }

  #closed(image: OpenImage): void {
    if (this.#open !== image) return
    this.#open = undefined
    this.#openNext()
  }
}

class OpenImage implements GatedImage, StateImage {
  readonly #tree: Tree
  readonly #waiting: ReadonlySet<unknown>
  readonly #image: SnapshotImage
  readonly #closed: () => void
  readonly #tail: StateTail
  #isClosed = false

  constructor(tree: Tree, waiting: ReadonlySet<unknown>, closed: () => void) {
    this.#tree = tree
    this.#waiting = waiting
    this.#image = tree.openImage()
    this.#closed = closed
    this.#tail = new StateTail(this.#image)
  }

  get zxid(): Zxid {
    return this.#image.zxid
  }

  get digest(): DigestHalves {
    return this.#image.digest
  }

  get outcomes(): OutcomeImage | undefined {
    return this.#image.outcomes
  }

  get treeZxid(): Zxid {
    return this.#tree.lastZxid
  }

  get isAwaited(): boolean {
    return this.#waiting.size > 0
  }

  writeNext(writer: JuteWriter, lengthTarget: number): boolean {
    return this.#image.writeNext(writer, lengthTarget)
  }

  writeNextOfTail(writer: JuteWriter, lengthTarget: number): boolean {
    return this.#tail.writeNext(writer, lengthTarget)
  }

  close(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#image.close()
    this.#closed()
  }
}
