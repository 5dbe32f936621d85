/**
 * Applies the transactions of several consensus groups to one unpartitioned tree, for a point-in-time restore.
 *
 * 1. Zxids need not rise from one call to the next, because each group has its own. The tree's last zxid is the highest so far.
 * 2. The tree gets no control table, records no outcomes and checks no digests.
 */
import { OpCode } from '@quorate/protocol/client/op-code'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import type { SessionId, Zxid } from '@quorate/protocol/txn/zxid'
import { TxnApplier } from '../apply/txn-applier.ts'
import type { QuotaManager } from '../quota/quota-manager.ts'
import { absent, IntField } from '../store/node-store.ts'
import type { TreeState } from '../store/tree-state.ts'
import { WatchTable } from '../watches/watch-table.ts'
import { UnitImporter } from './unit-importer.ts'

const sliceNodes = 2_000

export class TreeMerger {
  readonly #state: TreeState
  readonly #applier: TxnApplier
  readonly #importer: UnitImporter
  readonly #reader: JuteReader

  constructor(state: TreeState, quotas: QuotaManager) {
    const observer = { operationApplied() {} }
    this.#state = state
    this.#applier = new TxnApplier({ state, quotas, observer, watches: new WatchTable() })
    this.#importer = new UnitImporter(state, quotas)
    this.#reader = new JuteReader(new Uint8Array(0), 0, 0, { lengthMax: 0x7fff_ffff })
  }

  /**
   * Applies any transaction other than a partition transaction or the end of a session.
   * @param zxid the zxid that Stats show for it
   */
  apply(txn: Uint8Array, zxid: Zxid): void {
    const reader = this.#reader.reset(txn, 0, txn.length)
    const sessionHigh = reader.readInt()
    const sessionLow = reader.readInt()
    const cxid = reader.readInt()
    reader.readLong()
    const moment = { sessionHigh, sessionLow, cxid, zxid, timeMs: reader.readLong() }
    this.#applier.apply(reader.readInt(), reader, moment, -1)
    this.#state.lastZxid = Math.max(this.#state.lastZxid, zxid)
  }

  /** Ends the session, and deletes those of its ephemerals that one group holds. The other groups delete theirs at their own zxids. */
  endSession(session: SessionId, zxid: Zxid, isHeld: (path: string) => boolean): void {
    const state = this.#state
    const moment = { sessionHigh: 0, sessionLow: 0, cxid: 0, zxid, timeMs: 0 }
    const body = new JuteWriter(256)
    for (const path of Array.from(state.ephemeralsOf(session), (at) => state.nodes.pathText(at))) {
      if (!isHeld(path)) continue
      body.clear().writeString(path)
      const reader = this.#reader.reset(body.bytes, 0, body.position)
      this.#applier.apply(OpCode.delete, reader, moment, -1)
    }
    state.timeoutMsBySession.delete(session)
    state.lastZxid = Math.max(state.lastZxid, zxid)
  }

  /** Deletes everything below the unit's top node, and yields after each slice. The parent's Stat does not change. */
  *clear(unit: string): Generator<undefined, void, undefined> {
    const { nodes } = this.#state
    const path = utf8Encode(unit)
    for (;;) {
      const top = nodes.find(path, 0, path.length)
      if (top === absent || nodes.int(top, IntField.childCount) === 0) return
      this.#importer.purge(path, sliceNodes, true)
      yield
    }
  }

  /** Imports a page of the unit's nodes with their Stats. */
  import(unit: string, page: Uint8Array): void {
    this.#importer.import(utf8Encode(unit), page)
  }
}
