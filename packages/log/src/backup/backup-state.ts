/**
 * The tree of a backup: loaded and verified, optionally advanced by logged transactions, and then turned into the state to restore.
 *
 * 1. The restored state has no sessions. A client that kept its session would rely on locks and watches of a history that was undone.
 * 2. Its zxid is in a new epoch, so that no server mistakes it for a point in its own ledger.
 * 3. It depends only on the input, the kept nodes and the epoch, so that machines which are restored separately agree.
 */
import type { Acl } from '@quorate/protocol/client/acl'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { encode } from '@quorate/protocol/jute/codec'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { txn, type TxnBody } from '@quorate/protocol/txn/txn-records'
import { counterOf, formatZxid, makeZxid, type SessionId } from '@quorate/protocol/txn/zxid'
import type { SnapshotImage } from '@quorate/tree/snapshot/snapshot-image'
import { absent } from '@quorate/tree/store/node-store'
import { Tree, type TreeOptions } from '@quorate/tree/tree'
import type { SlicedLoad } from '../recovery/sliced-load.ts'
import { BackupError } from './backup-error.ts'
import {
  type BackupSource,
  type BackupSummary,
  checkBackupConsistent,
  damagedBackup,
  readBackup,
} from './read-backup.ts'
import type { ScratchTree } from './scratch-tree.ts'

/** A generator that yields regularly, so that a tree kept on disk ({@link ScratchTree}) can flush its changes and free memory. */
export type BackupWork<T> = Generator<undefined, T, undefined>

/** Runs work on an in-memory tree to completion. */
export function withoutPauses<T>(work: BackupWork<T>): T {
  for (let step = work.next(); ; step = work.next()) if (step.done === true) return step.value
}

/** The epochs that a restore skips, because the old ensemble may have held elections that the remaining files do not show. */
export const restoreEpochMargin = 1_000
/** The highest epoch for a restore: zxids must stay safe integers, and the first leader needs one more epoch. */
const epochMax = 2 ** 21 - 2

/** A node that the restore takes from a later state. A null value leaves an existing node as it is. */
export interface KeptNode {
  readonly path: string
  readonly data: Uint8Array | null
  readonly acl: readonly Acl[]
}

export class BackupState {
  readonly tree: Tree
  readonly summary: BackupSummary;

  /**
   * @param scratch the caller must call its `settle` at each pause. Without it the tree is held in memory.
   * @throws BackupError BACKUP_DAMAGED
   */
  static *load(source: BackupSource, scratch?: ScratchTree): SlicedLoad<BackupState> {
    const options = { extendedTypesEnabled: true, digestMismatched }
    if (scratch === undefined) {
      const tree = new Tree(options)
      return new BackupState(tree, yield* readBackup(source, tree.loader(), tree))
    }
    const summary = yield* readBackup(source, scratch.builder, scratch.builder)
    try {
      yield { file: source.path, doneBytes: 1, totalBytes: 1 }
    } catch (cause) {
      throw damagedBackup(source.path, cause)
    }
    return new BackupState(scratch.open(options), summary)
  }

  private constructor(tree: Tree, summary: BackupSummary) {
    if (tree.control.exists)
      throw new BackupError(
        'BACKUP_INCONSISTENT',
        `${summary.path} holds only one group of a partitioned ensemble. Use a file from "quorate backup", which has the whole tree, or add --logs to restore from the snapshots and logs of all groups.`,
      )
    this.tree = tree
    this.summary = summary
  }

  /** @throws BackupError BACKUP_INCONSISTENT */
  checkConsistent(): void {
    checkBackupConsistent(this.summary, this.tree.lastZxid)
  }

  /**
   * Ends all sessions, removes the old membership and moves the tree to `epoch`. Call it once.
   * @throws BackupError BACKUP_INCONSISTENT, BACKUP_EPOCH_EXHAUSTED
   */
  enterEpoch(epoch: number): void {
    withoutPauses(this.enterEpochInSteps(epoch))
  }

  /** Like {@link enterEpoch}, but pauses after each session. @param kept in order, with parents first */
  *enterEpochInSteps(epoch: number, kept: readonly KeptNode[] = []): BackupWork<void> {
    this.checkConsistent()
    if (epoch > epochMax)
      throw new BackupError(
        'BACKUP_EPOCH_EXHAUSTED',
        `Cannot restore into epoch ${epoch}: the maximum is ${epochMax}.`,
      )
    const { tree } = this
    // Servers compare ledgers by zxid. Different states that are restored into one epoch by mistake must not look the same.
    // The digest omits the system nodes. A state with kept nodes is the later one, so it gets the higher zxid.
    const hash = (tree.digest.low + counterOf(tree.lastZxid) + hashOf(kept)) & 0xff_ffff
    let zxid = makeZxid(epoch, hash + (kept.length > 0 ? 0x200_0000 : 0))
    const apply = (clientId: SessionId, body: TxnBody): void => {
      const header = { clientId, cxid: 0, zxid: ++zxid, time: 0, type: body.type }
      const bytes = encode(txn, { header, body, digest: undefined })
      tree.apply(bytes, 0, bytes.length)
    }
    const sessions = new Set([...tree.timeoutMsBySession.keys(), ...tree.znodes.ephemeralOwners()])
    for (const session of [...sessions].toSorted((a, b) => (a < b ? -1 : 1))) {
      apply(session, { type: OpCode.closeSession, paths2Delete: undefined })
      yield
    }
    for (const node of kept) for (const body of this.#writesOf(node)) apply(0n as SessionId, body)
    // This advances the zxid even if there was no session.
    apply(0n as SessionId, { type: OpCode.error, err: ErrorCode.SessionExpired })
    tree.showMembership(new Uint8Array(0), 0)
  }

  #writesOf({ path, data, acl }: KeptNode): readonly TxnBody[] {
    const { znodes } = this.tree
    const bytes = utf8Encode(path)
    const node = znodes.find(bytes, 0, bytes.length)
    if (node === absent)
      return [{ type: OpCode.create, path, data, acl, ephemeral: false, parentCVersion: -1 }]
    if (data === null) return []
    return [{ type: OpCode.setData, path, data, version: znodes.version(node) + 1 }]
  }

  /** Opens a snapshot image that omits the stored write outcomes, because they describe the history that was undone. */
  openImage(): SnapshotImage {
    const image = this.tree.openImage()
    return {
      zxid: image.zxid,
      digest: image.digest,
      outcomes: undefined,
      writeNext: (writer, lengthTarget) => image.writeNext(writer, lengthTarget),
      close: () => image.close(),
    }
  }
}

function hashOf(nodes: readonly KeptNode[]): number {
  let hash = 0
  for (const { data } of nodes) for (const byte of data ?? []) hash = (hash * 31 + byte) | 0
  return hash
}

const digestMismatched: NonNullable<TreeOptions['digestMismatched']> = ({ zxid }) => {
  throw new BackupError(
    'BACKUP_LOG_GAP',
    `After transaction 0x${formatZxid(zxid)}, the tree does not have the digest that the log records. Earlier transactions are missing, or the logs and the backup are from different histories.`,
  )
}
