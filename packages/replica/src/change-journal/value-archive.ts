/** The port to the snapshots, checkpoints and logs that still have the values which the journal has not recorded (ADR 71). */
import type { Zxid } from '@quorate/protocol/txn/zxid'

/** One version of a node's value. Zxids are as Stats show them. */
export interface WantedValue {
  readonly path: string
  readonly version: number
  /** Its write lies in this range, during which the path had no other node. */
  readonly mzxidMin: Zxid
  readonly mzxidMax: Zxid
  /** Undefined if the journal does not show it. */
  readonly mtime: number | undefined
  /** The change that replaced or deleted it. */
  readonly endZxid: Zxid
}

/** The first one or more of the wanted values. Undefined stands for a value that no file has. */
export type FoundValues = readonly (Uint8Array | null | undefined)[]

export interface ValueArchive {
  /** The files may lack the values that ended before this time. 0 if they reach as far back as the journal. */
  readonly fromMs: number
  /** Call it during a term. `done` follows within about a second. @param top a subtree that has all the paths */
  find(
    top: string,
    wanted: readonly WantedValue[],
    done: (found: FoundValues | 'later') => void,
  ): void
  /** Another member's state is about to replace the files. @param committedZxid undefined if they cannot be trusted */
  replacing(committedZxid: Zxid | undefined, done: () => void): void
}
