/** The faults that concern only backups. They begin during the fault phase, beside those of the nemesis. */
import type { Host } from '../host.ts'
import type { Prng } from '../prng.ts'
import type { Appointment } from '../scheduler.ts'
import { usPerMs, type World } from '../world.ts'
import { type BackupStore, calmStore, type StoreConditions } from './backup-store.ts'

export interface TroubleParts {
  readonly world: World
  readonly store: BackupStore
  readonly isPartitioned: boolean
  readonly hosts: readonly Host[]
  /** The `wallOffsetMs` of a host whose clock is right. */
  readonly trueOffsetMs: number
  /** Asks some member for a backup, as an operator does. */
  readonly requestBackup: () => void
}

const pauseUsMax = 900 * usPerMs
const durationUsMax = 1_500 * usPerMs
/** On both sides of the limits at which the servers and the restore consider a clock wrong. */
const clockStepsMs = [40, 700, 3_000, 8_000, 100_000]
/** Longer than the error that a restore accepts between two clocks. */
const stallMs = { least: 5_200, most: 7_000 }

export class BackupTroubles {
  readonly #parts: TroubleParts
  readonly #random: Prng
  readonly #troubles: readonly (() => void)[]
  #next: Appointment | undefined

  constructor(parts: TroubleParts) {
    const random = parts.world.random.fork('backup troubles')
    this.#parts = parts
    this.#random = random
    const shares: readonly (readonly [chance: number, trouble: () => void])[] = [
      [0.8, () => this.#change('latencyMostUs', random.pick([20_000, 100_000, 300_000]))],
      [0.7, () => this.#change('refuseChance', random.pick([0.05, 0.3, 1]))],
      [0.9, () => this.#loseWrites()],
      [0.7, parts.requestBackup],
      // A slow round spreads the copies of the groups' logs over time.
      [parts.isPartitioned ? 0.8 : 0.3, () => this.#stall()],
      [0.3, () => this.#stepClocks()],
      [0.25, () => this.#loseLogFile()],
    ]
    this.#troubles = shares
      .filter(([chance]) => random.chance(chance))
      .map(([, trouble]) => trouble)
  }

  start(): void {
    if (this.#troubles.length === 0) return
    const { scheduler } = this.#parts.world
    this.#next = scheduler.after(
      this.#random.below(pauseUsMax),
      'nemesis',
      'troubles the backups',
      () => {
        this.#random.pick(this.#troubles)()
        this.start()
      },
    )
  }

  stop(): void {
    this.#next?.cancel()
    // A stall that has not begun yet meets a round that no other fault interrupts.
    const { conditions } = this.#parts.store
    Object.assign(conditions, calmStore, { stallUs: conditions.stallUs })
  }

  #change(name: keyof StoreConditions, value: number): void {
    const { world, store } = this.#parts
    world.scheduler.note('nemesis', 'sets % of the store to %', name, String(value))
    store.conditions[name] = value
    const end = (): void => void (store.conditions[name] = calmStore[name])
    world.scheduler.after(this.#random.below(durationUsMax), 'nemesis', 'resets %', end, name)
  }

  #loseWrites(): void {
    const random = this.#random
    if (this.#parts.store.isBucket) this.#change('lostReplyChance', random.pick([0.1, 0.5]))
    else this.#change('changesToPowerFailure', random.between(1, 30))
  }

  #stall(): void {
    this.#parts.store.conditions.stallUs =
      this.#random.between(stallMs.least, stallMs.most) * usPerMs
  }

  #stepClocks(): void {
    const { world, store, hosts, trueOffsetMs } = this.#parts
    const random = this.#random
    const stepMs = random.pick(clockStepsMs) * random.pick([1, -1])
    for (const host of random.chance(0.5) ? hosts : [random.pick(hosts)]) {
      host.wallOffsetMs += stepMs
      host.note('has its clock stepped by % ms', String(stepMs))
      world.observe({ type: 'clockStepped', errorMs: host.wallOffsetMs - trueOffsetMs })
    }
    store.hasWrongClock = true
    world.faults.hit(stepMs > 0 ? 'clock.jump-forward' : 'clock.jump-back')
    world.reported('BACKUPS clock steps')
  }

  #loseLogFile(): void {
    const { world, store } = this.#parts
    const backup = store.backups.at(-1)
    const logs = backup && store.disk.pathsBelow(backup.path).filter((it) => it.includes('/log.'))
    if (backup === undefined || logs === undefined || logs.length === 0) return
    const file = this.#random.pick(logs)
    world.scheduler.note('nemesis', 'deletes %', file)
    world.reported('BACKUPS lost log files')
    store.loseFile(backup, file)
  }
}
