/**
 * The queries of a move: the export in the source, and the digests of both copies.
 *
 * 1. A digest follows its copy from the first page on, so that a frozen unit need not be walked.
 */
import type { Clock } from '@quorate/consensus/engine/peer-link'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { formatSessionId, type SessionId, sessionIdOf } from '@quorate/protocol/txn/zxid'
import { absent } from '@quorate/tree/store/node-store'
import { isWithin } from '@quorate/tree/partition/subtree-order'
import { refused } from '../../channel/call-codec.ts'
import type { Attempt, CopyQueries as Queries, Outcome } from '../../model/commands.ts'
import { copyOf, incomingCopies } from '../../rules/control-keys.ts'
import { findNode } from '../../rules/unit-pins.ts'
import { UnitDigest } from '../../transfer/unit-digest.ts'
import { UnitExporter } from '../../transfer/unit-exporter.ts'
import { unitSize } from '../../transfer/unit-size.ts'
import type { ChangedUnits } from '../changes/changed-units.ts'
import type { ServedUnits } from '../served-units.ts'
import { type QueryTable, succeeded } from './query-table.ts'

const exportIdleMsMax = 60_000

interface Export {
  readonly id: number
  readonly exporter: UnitExporter
  nextSequence: number
  usedAtMs: number
}

export class CopyQueries {
  readonly table: QueryTable<keyof Queries>
  readonly #units: ServedUnits
  readonly #changed: ChangedUnits
  readonly #clock: Clock
  readonly #pageBytesMax: number
  readonly #exportsByUnit = new Map<string, Export>()
  readonly #digestsByUnit = new Map<string, UnitDigest>()
  #isClosed = false

  constructor(units: ServedUnits, changed: ChangedUnits, clock: Clock, pageBytesMax: number) {
    this.#units = units
    this.#changed = changed
    this.#clock = clock
    this.#pageBytesMax = pageBytesMax
    this.table = {
      exportPage: {
        takes: { unit: 'string', id: 'number', sequence: 'number' },
        run: (args) => this.#exportPage(args),
      },
      endExport: {
        takes: { unit: 'string', id: 'number' },
        run: ({ unit, id }) => {
          if (this.#exportsByUnit.get(unit)?.id === id) this.#endExport(unit)
          return succeeded({})
        },
      },
      unitDigest: {
        takes: { unit: 'string', attempt: 'number' },
        run: (args, answer) => {
          this.#digest(args, answer)
          return undefined
        },
      },
      incomingCopies: { takes: {}, run: () => succeeded({ copies: incomingCopies(units.tree) }) },
    }
  }

  copyChanged(unit: string): void {
    const { state, pageCount } = copyOf(this.#units.tree, unit) ?? {}
    if (!this.#units.has(unit)) this.#endExport(unit)
    if (state === 'staged' && pageCount !== undefined) this.#digestOf(unit)
    else if (state !== 'sealed' && state !== 'frozen') {
      this.#digestsByUnit.get(unit)?.close()
      this.#digestsByUnit.delete(unit)
    }
  }

  expire(): void {
    for (const [unit, { usedAtMs }] of this.#exportsByUnit)
      if (this.#clock.nowMs - usedAtMs > exportIdleMsMax) this.#endExport(unit)
  }

  close(): void {
    this.#isClosed = true
    for (const unit of this.#exportsByUnit.keys()) this.#endExport(unit)
    for (const digest of this.#digestsByUnit.values()) digest.close()
  }

  #exportPage({ unit, id, sequence }: Queries['exportPage']['args']): Outcome<'exportPage'> {
    const { tree, patterns } = this.#units
    const name = JSON.stringify(unit)
    if (patterns.unitOf(unit) !== unit) return refused('invalid', `${name} is not a unit.`)
    if (sequence === 0) {
      if (!this.#units.has(unit)) return refused('busy', `This replica does not serve ${name}.`)
      this.#endExport(unit)
      const exporter = new UnitExporter(tree, unit, { pageBytesMax: this.#pageBytesMax })
      this.#exportsByUnit.set(unit, { id, exporter, nextSequence: 0, usedAtMs: 0 })
    }
    const running = this.#exportsByUnit.get(unit)
    if (running?.id !== id || running.nextSequence !== sequence || running.exporter.isLost)
      return refused('stale', `This replica cannot continue the export of ${name}.`)
    const { exporter } = running
    running.nextSequence++
    running.usedAtMs = this.#clock.nowMs
    const payload = exporter.nextPage()
    // The walk does not count its nodes, so the whole unit is an upper bound.
    const unwalkedCount = exporter.isWalked ? 0 : Math.max(1, unitSize(tree, unit).nodeCount)
    const remainingCount = unwalkedCount + exporter.dirtyCount
    const value = { remainingCount, isWalked: exporter.isWalked, position: tree.position }
    return payload.length === 0 ? succeeded(value) : { ok: true, value, payload }
  }

  #endExport(unit: string): void {
    this.#exportsByUnit.get(unit)?.exporter.close()
    this.#exportsByUnit.delete(unit)
  }

  #digestOf(unit: string): UnitDigest {
    const digest = this.#digestsByUnit.get(unit) ?? new UnitDigest(this.#units.tree, unit)
    this.#digestsByUnit.set(unit, digest)
    return digest
  }

  #digest(args: Attempt, answer: (outcome: Outcome<'unitDigest'>) => void): void {
    if (this.#isClosed) return
    const { unit } = args
    const { tree } = this.#units
    const { state, attempt } = copyOf(tree, unit) ?? {}
    if (attempt !== args.attempt || (state !== 'frozen' && state !== 'sealed'))
      return answer(
        refused('busy', `This replica's copy of ${JSON.stringify(unit)} may still change.`),
      )
    const digest = this.#exportsByUnit.get(unit)?.exporter.digest ?? this.#digestOf(unit).advance()
    if (digest === undefined) return void this.#clock.after(0, () => this.#digest(args, answer))
    const { nodeCount } = unitSize(tree, unit)
    const owners = [...this.#owners(unit)].map(formatSessionId)
    answer(succeeded({ digest, nodeCount, owners, changedAt: this.#changed.changedAt(unit) }))
  }

  /** The owners of the unit's ephemerals. It visits the unit's nodes or all ephemerals, whichever are fewer. */
  #owners(unit: string): Set<SessionId> {
    const { tree } = this.#units
    const { znodes } = tree
    const owners = new Set<SessionId>()
    const top = findNode(this.#units.tree, unit)
    if (top === absent) return owners
    if (znodes.descendantCount(top) < tree.ephemeralCount) {
      for (const node of znodes.descendants(top))
        if (tree.ownerKind(node) === 'session')
          owners.add(sessionIdOf(znodes.ownerHigh(node), znodes.ownerLow(node)))
      return owners
    }
    const prefix = utf8Encode(unit)
    for (const id of znodes.ephemeralOwners())
      if (znodes.ephemeralPaths(id).some((path) => isWithin(prefix, path, 0, path.length)))
        owners.add(id)
    return owners
  }
}
