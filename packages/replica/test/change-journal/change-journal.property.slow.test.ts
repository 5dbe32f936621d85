import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MemoryDisk } from '@quorate/log/disk/memory-disk'
import * as fc from 'fast-check'
import { Prng } from '../../../simulator/src/prng.ts'
import { chunkStartOf } from '../../src/change-journal/chunk.ts'
import { StoredMachine } from '../persistence/stored-fixture.ts'
import { assertExact, extended, JournalServer, type Step } from './journal-fixture.ts'

/** With this seed, a power failure before the first fsync destroys the oldest segment and spares a later one. */
const lostStartSeed = 829_568_445

function forSeeds(numRuns: number, check: (random: Prng) => void): void {
  fc.assert(
    fc.property(fc.nat(), (seed) => check(new Prng(`journal ${seed}`))),
    { numRuns: numRuns + 1, examples: [[lostStartSeed]], seed: 35, endOnFailure: true },
  )
}

/** Applies random transactions between random events, and checks the journal after each event. */
class Run {
  steps: readonly Step[] = []
  readonly server: JournalServer
  readonly #random: Prng
  #epoch = 1
  /** The number of steps that a truncation has to keep. */
  #savedCount = 0

  constructor(random: Prng, bytesMax = 1 << 30) {
    const disk = new MemoryDisk({ random: () => random.next() })
    const chunkBytes = random.pick([1, 600, 5_000])
    const loan = {
      referredBytesMin: random.pick([1, 192]),
      logHoldMs: random.pick([0, 1]),
      heavyBytesPerSecond: random.pick([0, 0, 1e9]),
    }
    this.server = new JournalServer({ chunkBytes, bytesMax, syncIntervalMs: 0, ...loan }, { disk })
    this.#random = random
  }

  readonly harmless = [
    (): void => {
      this.server.monotonicMs++
      this.server.journal.ticked()
    },
    (): void => this.server.killAndStart(),
    (): void => this.server.test.ledger.close(() => this.server.start()),
    (): void => {
      this.server.snapshot()
      this.#savedCount = this.steps.length
    },
    (): void => {
      const count = this.#random.between(Math.max(1, this.#savedCount), this.steps.length)
      this.steps = this.steps.slice(0, count)
      this.#epoch++
      this.server.test.ledger.truncate(this.steps.at(-1)!.position.zxid, assert.ok)
      this.server.journal.termStarting(this.server.test.ledger.tree)
    },
  ]

  losePower(): void {
    this.server.disk.crash()
    this.server.start()
  }

  /** The first snapshot fsyncs the journal. Until then its oldest segment can be lost, which looks like retention if a later one survives. */
  losePowerWithDurableStart(): void {
    const hasLaterSegment = this.server.files.some((path) => !path.endsWith('.1'))
    if (this.#savedCount === 0 && hasLaterSegment) this.server.journal.flush()
    this.losePower()
  }

  /** Misses some transactions, and receives a snapshot. */
  fallBehind(): void {
    const count = this.#random.between(Math.max(1, this.#savedCount), this.steps.length)
    this.steps = extended(this.steps.slice(0, count), ++this.#epoch, 8, this.#random)
    this.#savedCount = this.steps.length
    this.server.replace(this.steps)
  }

  repeat(events: readonly (() => void)[], check: () => void = () => {}): void {
    for (let round = 0; round < 12; round++) {
      const { length } = this.steps
      this.steps = extended(this.steps, this.#epoch, this.#random.between(1, 6), this.#random)
      this.server.apply(this.steps.slice(length))
      this.#random.pick(events)()
      if (this.#random.chance(0.5)) continue
      assertExact(this.server.journal, this.steps)
      check()
    }
    assertExact(this.server.journal, this.steps)
    check()
  }
}

test('kills, restarts, snapshots, truncations and power failures lose no change of a journal that is fsynced', () => {
  forSeeds(20, (random) => {
    const run = new Run(random)
    run.repeat([...run.harmless, () => run.losePowerWithDurableStart()], () =>
      assert.equal(run.server.journal.begin.zxid, 0),
    )
    run.server.test.ledger.close(() => {})
    assert.equal(run.server.disk.openCount, 0)
  })
})

test('a power failure before the first fsync can shorten the journal, and does not leave it wrong', () => {
  const run = new Run(new Prng(`journal ${lostStartSeed}`))
  run.repeat([...run.harmless, () => run.losePower()])
})

test('retention, damage and missed transactions shorten the journal, and never leave it wrong', () => {
  forSeeds(20, (random) => {
    const run = new Run(random, random.pick([3_000, 20_000, 1 << 30]))
    const damage = (): void => {
      const { disk, files } = run.server
      const path = files.length === 0 ? undefined : random.pick(files)
      if (path === undefined || disk.contents(path).length === 0) return
      if (random.chance(0.3)) disk.remove(path)
      else disk.flip(path, random.below(disk.contents(path).length), 4)
      if (random.chance(0.5)) run.server.killAndStart()
    }
    run.repeat([...run.harmless, damage, damage, () => run.losePower(), () => run.fallBehind()])
  })
})

test('chunks from another server fill every gap, replace uncommitted entries, and survive a restart', () => {
  forSeeds(10, (random) => {
    const run = new Run(random)
    const { server } = run
    const fill = (): void => {
      run.fallBehind()
      if (random.chance(0.3)) run.fallBehind()
      const peer = new JournalServer({
        chunkBytes: random.pick([1, 600, 1 << 20]),
        heavyBytesPerSecond: 0,
        referredBytesMin: random.pick([1, 1e9]),
      })
      peer.apply(extended(run.steps, 100, random.below(3), random))
      server.journal.keepsGaps = true
      assertExact(server.journal, run.steps)
      const chunk = peer.journal.exportChunk(server.journal.gap!)!
      assert.ok(chunkStartOf(chunk)!.zxid < server.journal.gap!.zxid)
      chunk[random.below(chunk.length)] ^= 1 << random.below(8)
      assert.equal(server.journal.importChunk(chunk), false)
      server.fillFrom(peer)
    }
    run.repeat([...run.harmless, fill, fill], () => assert.equal(server.journal.begin.zxid, 0))
  })
})

test('a stored tree records the same changes, and a kill after a flush of the store loses none', () => {
  forSeeds(6, (random) => {
    const machine = new StoredMachine()
    const server = new JournalServer({}, { ...machine.options(), disk: machine.disk })
    const steps = extended([], 1, 40, random)
    for (const step of steps) {
      server.apply([step])
      if (!random.chance(0.15)) continue
      machine.directory.crash()
      server.killAndStart()
    }
    assertExact(server.journal, steps)
    assert.equal(server.journal.begin.zxid, 0)
  })
})
