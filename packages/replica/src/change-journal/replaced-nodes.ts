/** Notices a node that is created with another ACL than the one just deleted at its path. Later deletes displace earlier ones. */
const slotCount = 16_384

export class ReplacedNodes {
  /** Pairs of a path's hash and an ACL's ID. */
  #slots: Int32Array | undefined

  deleted(hash: number, aclId: number): void {
    const slots = (this.#slots ??= new Int32Array(2 * slotCount))
    slots[slotOf(hash)] = hash
    slots[slotOf(hash) + 1] = aclId
  }

  hasOtherAcl(hash: number, aclId: number): boolean {
    return this.#slots?.[slotOf(hash)] === hash && this.#slots[slotOf(hash) + 1] !== aclId
  }
}

const slotOf = (hash: number): number => 2 * (hash & (slotCount - 1))
