/** Whatever a member does and whenever it crashes, it recovers a prefix of one ledger that includes everything it fsynced. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import type { Proposal } from '@quorate/consensus/engine/terms'
import { MemoryDisk } from '@quorate/log/disk/memory-disk'
import { epochOf, makeZxid } from '@quorate/protocol/txn/zxid'
import { randomOf } from '../../../log/test/log-builder.ts'
import { proposal, stateOf, streamOf, TestLedger, treeOf } from './disk-ledger-fixture.ts'

interface Action {
  readonly type: 'append' | 'complete' | 'sync' | 'roll' | 'truncate' | 'install' | 'crash' | 'kill'
  readonly count: number
}

function weighted(
  weight: number,
  type: Action['type'],
  countMax = 0,
): fc.WeightedArbitrary<Action> {
  return { weight, arbitrary: fc.record({ type: fc.constant(type), count: fc.nat(countMax) }) }
}

const anyAction: fc.Arbitrary<Action> = fc.oneof(
  weighted(10, 'append', 3),
  weighted(12, 'complete', 20),
  weighted(4, 'sync'),
  weighted(1, 'roll'),
  weighted(3, 'truncate', 12),
  weighted(3, 'install', 12),
  weighted(1, 'crash'),
  weighted(1, 'kill'),
)

test('a crash at any moment leaves one history, with all that was synced and not dropped', () => {
  fc.assert(
    fc.property(
      fc.array(anyAction, { minLength: 40, maxLength: 80, size: 'max' }),
      fc.integer(),
      (actions, seed) => {
        const run = new Run(seed)
        for (const one of actions) run.act(one)
        run.act({ type: 'crash', count: 0 })
      },
    ),
    { numRuns: 60 },
  )
})

class Run {
  readonly #disk: MemoryDisk
  #member!: TestLedger
  /** Every transaction that the member was given, in order. */
  #ledger: Proposal[] = []
  /** How many of them are durable. */
  #durable = 0
  /** A truncation or installation in flight: the ledger that may result, and its minimum length. */
  #change: { readonly shortest: number; readonly other: Proposal[] | undefined } | undefined
  #isBusy = false
  /** Makes each transaction unique, so that no two ledgers are mistaken for each other. */
  #count = 0

  constructor(seed: number) {
    this.#disk = new MemoryDisk({ isQueued: true, random: randomOf(seed) })
    this.#start()
  }

  act(action: Action): void {
    switch (action.type) {
      case 'complete':
        for (let i = 0; i < action.count; i++) this.#disk.completeNext()
        break
      case 'crash':
      case 'kill':
        this.#disk[action.type]()
        this.#start()
        this.#judge()
        break
      default:
        // A member asks for nothing while its ledger changes.
        if (!this.#isBusy) this.#ask(action)
    }
    assert.deepEqual(this.#member.failures, [])
  }

  #ask(action: Action): void {
    const { ledger } = this.#member
    if (action.type === 'append') this.#append(action.count === 0)
    else if (action.type === 'sync') this.#sync()
    else if (action.type === 'roll') ledger.roll()
    else if (action.type === 'truncate') this.#truncate(action.count)
    else if (action.type === 'install') this.#install(action.count)
  }

  #append(startsEpoch: boolean): void {
    const next = this.#next(this.#ledger, startsEpoch)
    this.#ledger.push(next)
    this.#member.ledger.append(next)
  }

  #next(ledger: readonly Proposal[], startsEpoch: boolean): Proposal {
    const last = ledger.at(-1)?.zxid ?? 0
    const zxid = startsEpoch ? makeZxid(epochOf(last) + 1, 1) : last + 1
    return proposal(zxid, `branch ${this.#count++}`)
  }

  #sync(): void {
    const covered = this.#ledger.length
    this.#member.ledger.sync(() => {
      if (!this.#isBusy) this.#durable = Math.max(this.#durable, covered)
    })
  }

  #truncate(kept: number): void {
    const before = this.#ledger
    if (kept > before.length) return
    const { ledger } = this.#member
    this.#isBusy = true
    this.#change = { shortest: kept, other: undefined }
    ledger.truncate(before[kept - 1]?.zxid ?? 0, (isDone) => {
      this.#isBusy = false
      this.#change = undefined
      if (isDone) {
        this.#ledger = before.slice(0, kept)
        assert.equal(stateOf(ledger.tree), stateOf(treeOf(this.#ledger)))
      }
      this.#durable = this.#ledger.length
    })
  }

  /** A leader's ledger: a prefix of this one, and two more transactions or none. */
  #install(kept: number): void {
    const other = this.#ledger.slice(0, kept)
    if (kept % 3 > 0) {
      other.push(this.#next(other, true))
      other.push(this.#next(other, false))
    }
    const tree = treeOf(other)
    const stream = streamOf(tree)
    const receiver = this.#member.ledger.receiveState(tree.lastZxid)
    const half = stream.length >> 1
    receiver.push(stream, 0, half)
    if (kept % 4 === 3) return receiver.abort()
    receiver.push(stream, half, stream.length)
    this.#isBusy = true
    this.#change = { shortest: this.#durable, other }
    receiver.install(() => {
      this.#isBusy = false
      this.#change = undefined
      this.#ledger = other
      this.#durable = other.length
      assert.equal(stateOf(this.#member.ledger.tree), stateOf(tree))
    })
  }

  #start(): void {
    this.#member = new TestLedger(this.#disk, { logOptions: { preallocateBytes: 4_096 } })
    let isStarted = false
    this.#member.ledger.start(() => (isStarted = true))
    while (this.#disk.completeNext());
    assert.deepEqual(this.#member.failures, [])
    assert.ok(isStarted)
  }

  /** The recovered ledger must be one that the member may have had. The run continues from it. */
  #judge(): void {
    const { tree, lastZxid } = this.#member.ledger
    const shortest = Math.min(this.#durable, this.#change?.shortest ?? Infinity)
    const found = stateOf(tree)
    assert.equal(tree.lastZxid, lastZxid)
    const candidates = [this.#ledger.filter(({ zxid }) => zxid <= lastZxid)]
    if (this.#change?.other !== undefined) candidates.push(this.#change.other)
    const [old] = candidates
    const match = candidates.find((one) => stateOf(treeOf(one)) === found)
    assert.ok(match !== undefined, `found ${found}, which no history comes to`)
    assert.ok(match !== old || match.length >= shortest, `${shortest} were synced`)
    this.#ledger = match
    this.#durable = match.length
    this.#change = undefined
    this.#isBusy = false
  }
}
