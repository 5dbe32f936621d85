/** A voter's ledger with a durable mark, on a disk that completes at once. */
import { readDurableMark } from '@quorate/log/damage/durable-mark'
import type { DiskLedgerOptions } from '../../../src/persistence/disk-ledger-options.ts'
import type { DiskLedger } from '../../../src/persistence/disk-ledger.ts'
import { VirtualTime } from '../../../../consensus/test/world/virtual-time.ts'
import { DyingDisk, folder, proposals, TestLedger } from '../disk-ledger-fixture.ts'
import { commit } from '../stored-fixture.ts'

export class GuardedMember {
  readonly disk = new DyingDisk()
  readonly codes: string[] = []
  readonly #options: Partial<DiskLedgerOptions>
  time!: VirtualTime
  test!: TestLedger

  /** It has committed 1:1 to 1:3 and 2:1, has logged 2:2, and has fsynced a mark that says so. */
  constructor(options: Partial<DiskLedgerOptions> = {}) {
    this.#options = options
    this.restart()
    commit(this.test, proposals(1, [1, 2, 3]))
    this.enter(2)
    this.ledger.roll()
    commit(this.test, proposals(2, [1]))
    this.test.log(proposals(2, [2]))
    this.time.run(5_000)
  }

  get ledger(): DiskLedger {
    return this.test.ledger
  }

  get mark() {
    return readDurableMark(this.disk, folder)!
  }

  names(pattern: RegExp): string[] {
    return this.disk
      .list(folder)
      .filter((name) => pattern.test(name))
      .toSorted()
  }

  enter(epoch: number): void {
    for (const name of ['acceptedEpoch', 'currentEpoch'] as const)
      this.ledger.writeEpoch(name, epoch, () => {})
  }

  lose(...names: string[]): void {
    for (const name of names) this.disk.remove(`${folder}/${name}`)
    this.disk.syncDirectory(folder)
  }

  truncate(zxid: number): boolean | undefined {
    let result: boolean | undefined
    this.ledger.truncate(zxid, (isDone) => (result = isDone))
    return result
  }

  restart(
    end: 'crash' | 'kill' = 'crash',
    options: Partial<DiskLedgerOptions> = {},
  ): 'sound' | 'damaged' | 'failed' {
    this.disk[end]()
    this.disk.left = Infinity
    const time = (this.time = new VirtualTime())
    this.test = new TestLedger(this.disk, {
      // Preallocation is slow in memory.
      logOptions: { preallocateBytes: 0 },
      consensus: 'zab',
      awaitsLostState: true,
      after: (delayMs, run) => time.after(delayMs, run),
      report: ({ level, code }) => this.codes.push(`${level} ${code}`),
      ...this.#options,
      ...options,
    })
    let isStarted = false
    this.ledger.start(() => (isStarted = true))
    if (!isStarted) return 'failed'
    return this.ledger.needsSnapshot ? 'damaged' : 'sound'
  }
}
