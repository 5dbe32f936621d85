/**
 * Signs and checks the cursors of a replica's streams. Its readers reach the same positions one after another, and each presents the
 * cursor that it has just received, so recent signatures are kept. Computing them for each reader would halve the rate of 100 readers.
 */
import { secretBytesEqual } from '@quorate/protocol/platform/secrets-equal'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { Identity } from '@quorate/tree/acl/identity'
import type { Cursor } from './cursor.ts'
import type { CursorSigner } from './cursor-signer.ts'
import {
  type CursorEnvelope,
  type CursorReach,
  mayResume,
  openEnvelope,
  signedHead,
} from './past-guard.ts'

interface Signed {
  readonly head: Uint8Array
  readonly signature: Uint8Array
}

/** Enough for the readers that keep up. When it is reached, all are dropped. */
const keptCountMax = 1_024
/** Without partitions, a cursor has one position, which each change advances. */
const movingGroups: ReadonlySet<number> = new Set([0])

export class StreamSignatures {
  readonly #signer: CursorSigner | undefined
  /** Only for cursors between transactions. */
  readonly #signedByZxid = new Map<Zxid, Signed>()

  constructor(signer: CursorSigner | undefined) {
    this.#signer = signer
  }

  get isSigning(): boolean {
    return this.#signer?.isSigning === true
  }

  /** The bytes before a page's own cursor. Call it only while {@link isSigning}. */
  headOf(cursor: Cursor): Uint8Array {
    const known = this.#known(cursor)
    if (known !== undefined) return known.head
    const head = signedHead(this.#signer, reachOf(cursor))!
    if (this.#signedByZxid.size === keptCountMax) this.clear()
    if (cursor.index === 0)
      this.#signedByZxid.set(cursor.zxid, { head, signature: openEnvelope(head).signature! })
    return head
  }

  /** The bytes before the cursor of a page's first change, and before every later one. Call it only while {@link isSigning}. */
  prefixFrom(first: Cursor): Uint8Array {
    return signedHead(this.#signer, reachOf(first), movingGroups)!
  }

  admits(identities: readonly Identity[], envelope: CursorEnvelope, cursor: Cursor): boolean {
    const { signature } = envelope
    const known = this.#known(cursor)
    if (known && signature && secretBytesEqual(known.signature, signature)) return true
    return mayResume(this.#signer, identities, envelope, reachOf(cursor))
  }

  /** Call it at each tick, because the signer's key can change. */
  clear(): void {
    this.#signedByZxid.clear()
  }

  #known({ zxid, index }: Cursor): Signed | undefined {
    return index === 0 ? this.#signedByZxid.get(zxid) : undefined
  }
}

function reachOf(cursor: Cursor): CursorReach {
  return { positions: [[0, cursor]] }
}
