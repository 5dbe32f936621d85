/**
 * Slowly and repeatedly reads the files that a restart of one replica would need, so that damage is repaired while that is still easy.
 * It also looks for deleted files every second, and then runs a round at once and at full speed.
 *
 * 1. The replica is unsaved from the moment that files are found missing, or a repair has failed.
 * 2. That ends only with a round which began afterwards, and which has repaired all that it found, while the store is not known to be damaged.
 */
import { setTimeout } from 'node:timers/promises'
import type { ServerConfig } from '@quorate/config/server-config'
import { InvariantError } from '@quorate/protocol/platform/invariant'
import type { SpaceTally } from '@quorate/replica/directory/space-tally'
import { describeDiskError } from '../../disk/disk-full.ts'
import { alignedDelayMs } from '../../event-loop/timers.ts'
import type { Machine } from '../../machine.ts'
import type { ServerMeters } from '../../monitoring/server-meters.ts'
import { isStoredMode } from '../tree-stores.ts'
import { CheckPacer, roundIntervalMs } from './check-pacer.ts'
import { CheckRound, type RoundParts } from './check-round.ts'
import { FileWatch } from './file-watch.ts'
import { ReplicaPlace } from './replica-place.ts'
import { StoreScan } from './store-scan.ts'
import { VerifiedFiles } from './verified-files.ts'

type OwnParts = Pick<
  RoundParts,
  'pacer' | 'verified' | 'signal' | 'store' | 'putDirectoriesBack' | 'awaitsPeers'
>

export interface FileCheckParts extends Omit<RoundParts, keyof OwnParts> {
  readonly config: ServerConfig
  readonly machine: Machine
  readonly meters: ServerMeters
  readonly isRoot: boolean
  readonly tally: Pick<SpaceTally, 'isRootUnsaved'>
}

export const watchIntervalMs = 1_000
/** Peers that have lost their files at the same moment have noticed and reported it after this long. */
const peerNoticeMs = 5 * watchIntervalMs

export class FileCheck {
  /** Resolves when the check knows the directories, and could put them back. */
  readonly started: Promise<void>
  readonly #parts: FileCheckParts
  readonly #stopping = new AbortController()
  readonly #pacer: CheckPacer
  readonly #place: ReplicaPlace
  readonly #ended: Promise<void>
  #unsavedAtMs = -Infinity

  constructor(parts: FileCheckParts) {
    const { groups = 0, groupsMax = 0 } = parts.config.partitions ?? {}
    this.#parts = parts
    this.#pacer = new CheckPacer(
      (delayMs, early) => this.#pause(delayMs, early),
      1 + (groups === 'auto' ? groupsMax : groups),
    )
    this.#place = new ReplicaPlace(parts.config)
    this.started = this.#place.record()
    const loops = [this.#runRounds(), this.#watch()]
    this.#ended = Promise.all(loops).then(() => this.#place.close())
  }

  /** Resolves when the check has no file open. */
  stop(): Promise<void> {
    this.#stopping.abort()
    this.#pacer.stop()
    return this.#ended
  }

  #pause(delayMs: number, signal: AbortSignal = this.#stopping.signal): Promise<void> {
    const realMs = delayMs === watchIntervalMs ? alignedDelayMs(delayMs) : delayMs
    return (
      this.#parts.machine.pauseFileCheck?.(delayMs, signal) ??
      setTimeout(realMs, undefined, { signal, ref: false })
    )
  }

  async #watch(): Promise<void> {
    const { upkeep } = this.#parts
    const watch = new FileWatch({ ...this.#parts, place: this.#place })
    let unsavedCount = 0
    while (!this.#stopping.signal.aborted) {
      try {
        await this.#pause(watchIntervalMs)
        await this.started
        this.#followRoot()
        unsavedCount = upkeep.isUnsaved ? unsavedCount + 1 : 0
        if (upkeep.isUnsaved) {
          if (isRetryDue(unsavedCount)) this.#pacer.hurry()
        } else if (upkeep.creationFailure !== undefined || (await watch.look())) {
          this.#setUnsaved(true)
          this.#pacer.isStoreDue = true
          this.#pacer.hurry()
        }
      } catch (error) {
        // An error says nothing about the files, and the next round reports it.
        if (error instanceof InvariantError) throw error
      }
    }
  }

  async #runRounds(): Promise<void> {
    const { config, upkeep, space, log } = this.#parts
    const pacer = this.#pacer
    const { signal } = this.#stopping
    const own: OwnParts = {
      pacer,
      signal,
      verified: new VerifiedFiles(),
      store: isStoredMode(config) ? new StoreScan(config.dataDir, pacer, signal) : undefined,
      putDirectoriesBack: () => this.#putDirectoriesBack(),
      awaitsPeers: () => performance.now() - this.#unsavedAtMs < peerNoticeMs,
    }
    while (!signal.aborted) {
      let round: CheckRound | undefined
      try {
        await pacer.beforeRound()
        await this.started
        round = new CheckRound({ ...this.#parts, ...own })
        await this.#run(round, own.store)
      } catch (error) {
        if (error instanceof InvariantError) throw error
        if (round?.isValid !== true) continue
        this.#setUnsaved(upkeep.isUnsaved || space.hasOpenFinding)
        const message = `The background check cannot read or repair the data files, and will try again: ${describeDiskError(error)}. Keep the server running, and run "quorate status".`
        log.write({ level: 'error', code: 'FILE_CHECK_FAILED', message })
      }
    }
  }

  async #run(round: CheckRound, store: StoreScan | undefined): Promise<void> {
    const { upkeep, meters, space } = this.#parts
    const wasUnsaved = upkeep.isUnsaved
    if (await round.run()) {
      meters.filesCheckedAtMs = Date.now()
      space.hasOpenFinding = false
    }
    await round.confirmWritable()
    if (wasUnsaved && store?.isDamaged !== true) this.#setUnsaved(false)
  }

  async #putDirectoriesBack(): Promise<void> {
    const { snapshots, log } = this.#parts
    const paths = await this.#place.putBack(snapshots.last?.path)
    if (paths.length === 0) return
    const message = `Created ${paths.join(', ')} again, because something has deleted it. Keep the server running while it saves its data, and find the cause, such as a cleaner of temporary files.`
    log.write({ level: 'warn', code: 'DIRECTORY_RECREATED', message, fields: { files: paths } })
  }

  #followRoot(): void {
    const { driver, upkeep, isRoot, tally } = this.#parts
    if (isRoot || upkeep.isRootUnsaved === tally.isRootUnsaved) return
    upkeep.isRootUnsaved = !upkeep.isRootUnsaved
    driver.enter(() => driver.replica.unsaved.review())
  }

  #setUnsaved(isUnsaved: boolean): void {
    const { driver, upkeep, isRoot, tally } = this.#parts
    if (isUnsaved === upkeep.isUnsaved) return
    upkeep.isUnsaved = isUnsaved
    if (isRoot) tally.isRootUnsaved = isUnsaved
    this.#unsavedAtMs = isUnsaved ? performance.now() : -Infinity
    driver.enter(() => driver.replica.unsaved.review())
  }
}

/** The pause between attempts doubles, until the regular rounds take over. @param count the looks since the data became unsaved */
function isRetryDue(count: number): boolean {
  return Number.isInteger(Math.log2(count)) && count * watchIntervalMs < roundIntervalMs
}
