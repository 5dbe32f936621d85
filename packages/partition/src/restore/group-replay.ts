/**
 * Applies one group's part of a restore to the merged tree: its imports, and its changes to the units that it holds.
 *
 * 1. A transaction's digest is that of the group's own tree. A change of a node moves both digests by the same amount, so their difference
 *    must stay the same. Only a transaction that is skipped, or that touches other copies too, sets a new difference.
 * 2. A gap at the end of an epoch does not show in the zxids. It shows in the digests, the page numbers or the root group's checkpoints.
 */
import type { Disk } from '@quorate/log/disk/disk'
import { LogError } from '@quorate/log/log-error'
import { TxnLogReader } from '@quorate/log/txn-log/txn-log-reader'
import { OpCode } from '@quorate/protocol/client/op-code'
import { encode } from '@quorate/protocol/jute/codec'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import type { PartitionTxn } from '@quorate/protocol/txn/partition-txn'
import { type Txn, txn as txnCodec } from '@quorate/protocol/txn/txn-records'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { DigestHalves } from '@quorate/tree/snapshot/snapshot-image'
import type { Tree } from '@quorate/tree/tree'
import type { LogPoint } from '../backup/cut-record.ts'
import { type CopyRecord, rootGroup, type StatZxid } from '../model/records.ts'
import type { UnitPatterns } from '../model/unit-patterns.ts'
import { unitOfCopyKey } from '../rules/control-keys.ts'
import type { GroupPlan, Import } from './replay-plan.ts'
import { logGap } from './restore-errors.ts'

export interface GroupReplayParts {
  readonly disk: Disk
  readonly tree: Tree
  readonly patterns: UnitPatterns
  readonly plan: GroupPlan
  /** The tree has the group's units as of this point, except the imported ones. Undefined if all are imported. */
  readonly start: LogPoint | undefined
  /** A fuzzy snapshot has effects of transactions up to this one, so digests are compared only after it. */
  readonly exactZxid: Zxid
  /** Positions that the group is known to have committed. */
  readonly milestones: readonly StatZxid[]
}

const txnsPerStep = 32

export class GroupReplay {
  /** The transactions between the start and the stop. */
  count = 0
  /** The timestamp of the last of them. */
  lastTimeMs: number | undefined
  zxidOffset: number
  readonly #parts: GroupReplayParts
  readonly #merger: ReturnType<Tree['merger']>
  readonly #importsByStart: ReadonlyMap<Zxid, Import>
  readonly #openImports = new Map<string, Import & { pageCount: number }>()
  readonly #after: Zxid
  /** The last transaction that has been read. */
  #zxid: Zxid
  /** The group's digest minus the merged tree's, if known. */
  #difference: bigint | undefined

  constructor(parts: GroupReplayParts) {
    const { tree, plan, start } = parts
    this.#parts = parts
    this.#merger = tree.merger()
    this.#importsByStart = new Map(plan.imports.map((each) => [each.emptiedAt, each]))
    const beforeImports = plan.imports.reduce(
      (min, it) => Math.min(min, it.emptiedAt - 1),
      Infinity,
    )
    this.#after = start?.zxid ?? beforeImports
    this.#zxid = Math.min(this.#after, beforeImports)
    this.zxidOffset = start?.zxidOffset ?? 0
  }

  /** @throws BackupError BACKUP_LOG_GAP */
  *run(): Generator<undefined, void, undefined> {
    const { disk, plan, tree } = this.#parts
    const last = plan.imports.reduce((max, { sealedAt }) => Math.max(max, sealedAt), plan.stop)
    const log = new TxnLogReader({ disk, directory: plan.span.folder, after: this.#zxid })
    try {
      for (let read = 1; this.#zxid < Math.min(last, plan.span.last) && log.next(); read++) {
        const bytes = log.bytes.subarray(log.start, log.end)
        yield* this.#take(txnCodec.decode(new JuteReader(bytes, 0, bytes.length)), bytes)
        if (read % txnsPerStep === 0 || tree.storage?.isFlushDue === true) yield
      }
      if (this.#zxid < Math.min(last, plan.span.last)) throw this.#gap('the files have changed')
    } catch (error) {
      throw error instanceof LogError ? this.#gap(error.message.split(/\. (?=[A-Z])/)[0]!) : error
    } finally {
      log.close()
    }
  }

  *#take(txn: Txn, bytes: Uint8Array): Generator<undefined, void, undefined> {
    const { plan, start, exactZxid } = this.#parts
    const { header, body, digest } = txn
    const { zxid } = header
    this.#checkNothingSkipped(zxid)
    if (start !== undefined && this.#zxid === start.zxid && exactZxid <= start.zxid)
      this.#difference = this.#differenceFrom(bitsOf(start.digest))
    let isComparable = true
    if (body.type === OpCode.partition) {
      this.zxidOffset = body.zxidOffset
      yield* this.#import(body, zxid)
      isComparable = body.unit === '' && !this.#importsByStart.has(zxid)
    }
    if (zxid > this.#after && zxid < plan.stop) {
      isComparable = this.#apply(txn, bytes) && isComparable
      const found =
        digest && zxid >= exactZxid ? this.#differenceFrom(digest.treeDigest) : undefined
      if (isComparable && found !== undefined && found !== (this.#difference ?? found))
        throw this.#gap(
          'the next transaction does not lead to the digest that it records, so earlier ones are missing or the logs are from another history',
        )
      if (!isComparable || found !== undefined) this.#difference = found
      this.count++
      this.lastTimeMs = header.time || this.lastTimeMs
    }
    this.#zxid = zxid
  }

  /** Returns whether the merged tree has changed exactly as the group's tree did. */
  #apply({ header, body }: Txn, bytes: Uint8Array): boolean {
    const { plan, patterns } = this.#parts
    const position = header.zxid + this.zxidOffset
    const isHeld = (path: string): boolean => plan.holds(patterns.unitOf(path), header.zxid)
    if (body.type === OpCode.closeSession || body.type === OpCode.partition) {
      const session = body.type === OpCode.partition ? body.cleanUp : header.clientId
      if (session !== 0n) this.#merger.endSession(session, position, isHeld)
      return session === 0n
    }
    if (plan.group !== rootGroup) {
      // A multi spans units if 0.7.0 wrote it to delete a slice of a session's ephemerals (ADR 70).
      const operations = (body.type === OpCode.multi ? body.txns : [body]).filter(
        (it) => 'path' in it,
      )
      const txns = operations.filter(({ path }) => isHeld(path))
      if (txns.length === 0) return operations.length === 0
      if (txns.length < operations.length) {
        const held: Txn = { header, body: { type: OpCode.multi, txns }, digest: undefined }
        this.#merger.apply(encode(txnCodec, held), position)
        return false
      }
    }
    this.#merger.apply(bytes, position)
    return true
  }

  *#import(txn: PartitionTxn, zxid: Zxid): Generator<undefined, void, undefined> {
    const begun = this.#importsByStart.get(zxid)
    if (begun !== undefined) {
      this.#openImports.set(begun.unit, { ...begun, pageCount: 0 })
      yield* this.#merger.clear(begun.unit)
    }
    for (const { key, json } of txn.changes) {
      const open = this.#openImports.get(unitOfCopyKey(key) ?? '')
      if (open === undefined) continue
      const { state, pageCount } = JSON.parse(json ?? '{}') as Partial<CopyRecord>
      const isRenumbered = state === 'staged' && txn.page === null
      open.pageCount = isRenumbered ? 0 : open.pageCount + (txn.page === null ? 0 : 1)
      if (pageCount !== open.pageCount)
        throw this.#gap(`pages of ${JSON.stringify(open.unit)} are missing`)
      if (txn.page !== null) this.#merger.import(open.unit, txn.page)
      if (zxid === open.sealedAt) this.#openImports.delete(open.unit)
    }
  }

  #checkNothingSkipped(zxid: Zxid): void {
    if (zxid === this.#zxid + 1) return
    const from = this.#zxid + this.zxidOffset
    const to = zxid + this.zxidOffset
    if (this.#parts.milestones.some((position) => from < position && position < to))
      throw this.#gap(
        'the group has committed transactions at the end of that epoch that are missing',
      )
  }

  #differenceFrom(groupDigest: bigint): bigint {
    return BigInt.asUintN(64, groupDigest - bitsOf(this.#parts.tree.digest))
  }

  #gap(problem: string): Error {
    const { group, span } = this.#parts.plan
    return logGap(group, span, { zxid: this.#zxid, timeMs: this.lastTimeMs }, problem)
  }
}

function bitsOf({ high, low }: DigestHalves): bigint {
  return (BigInt(high >>> 0) << 32n) | BigInt(low >>> 0)
}
