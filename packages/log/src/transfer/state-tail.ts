/**
 * The data between the image and the signature in a SNAP stream between Quorate servers:
 *
 *     int magic "QTai" · long digest of the image · the section of outcomes (outcome-section.ts)
 *
 * Apache ZooKeeper servers never receive it, because a learner must announce support (PeerCapability.outcomes). A Quorate leader's snapshot
 * is not fuzzy and its digest is known, so the resulting snapshot file has all sections.
 */
import type { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import type { SnapshotImage } from '@quorate/tree/snapshot/snapshot-image'
import { OutcomeSection } from '../snapshot/outcome-section.ts'

/** "QTai" */
export const stateTailMagic = 0x51546169

export class StateTail {
  readonly #image: SnapshotImage
  #outcomes: OutcomeSection | undefined

  constructor(image: SnapshotImage) {
    this.#image = image
  }

  /** Appends the next part, of roughly `lengthTarget` bytes. Returns whether there is more. */
  writeNext(writer: JuteWriter, lengthTarget: number): boolean {
    const { outcomes, digest, zxid } = this.#image
    if (outcomes === undefined || zxid === 0) return false
    if (this.#outcomes === undefined) {
      this.#outcomes = new OutcomeSection(outcomes)
      writer.writeInt(stateTailMagic)
      writer.writeHalves(digest.high, digest.low)
    }
    return this.#outcomes.writeNext(writer, lengthTarget)
  }
}
