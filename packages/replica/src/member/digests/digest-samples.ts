/**
 * The digests that a replica's own tree had after recent transactions. Replicas that are nearly idle share one of the latest samples, and
 * busy ones share one of the sparse samples.
 */
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { DigestHalves } from '@quorate/tree/snapshot/snapshot-image'

export interface DigestSample extends DigestHalves {
  readonly zxid: Zxid
}

/** Both are powers of two. The sparse samples are `latestCount` zxids apart. */
const latestCount = 256
const sparseCount = 1_024

export class DigestSamples {
  /** Three numbers for each sample: the zxid, or −1, and the halves of the digest. The low bits of the zxid choose the slot. */
  readonly #slots = new Float64Array(3 * (latestCount + sparseCount)).fill(-1)

  record(zxid: Zxid, digest: DigestHalves): void {
    const slot = zxid & (latestCount - 1)
    this.#store(slot, zxid, digest)
    if (slot === 0)
      this.#store(latestCount + ((zxid / latestCount) & (sparseCount - 1)), zxid, digest)
  }

  clear(): void {
    this.#slots.fill(-1)
  }

  /** The samples from this zxid on, in no particular order. */
  since(first: Zxid): DigestSample[] {
    const slots = this.#slots
    const samples: DigestSample[] = []
    for (let at = 0; at < slots.length; at += 3)
      if (slots[at]! >= Math.max(0, first))
        samples.push({ zxid: slots[at]!, high: slots[at + 1]!, low: slots[at + 2]! })
    return samples
  }

  #store(slot: number, zxid: Zxid, { high, low }: DigestHalves): void {
    this.#slots[3 * slot] = zxid
    this.#slots[3 * slot + 1] = high
    this.#slots[3 * slot + 2] = low
  }
}
