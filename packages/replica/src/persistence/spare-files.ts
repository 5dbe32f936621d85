/**
 * Replaces an epoch or vote file with one fsync instead of two, if its next contents were fsynced in a spare file beforehand (ADR 82).
 *
 * 1. A spare promises nothing: no recovery reads it, and a failure to write it only costs the second fsync later.
 * 2. A spare is used only if this instance has fsynced it, and if it still has the right contents.
 * 3. No existing file is written to, because it may have another hard link.
 */
import type { Appointment } from '@quorate/consensus/engine/peer-link'
import type { Done } from '@quorate/log/disk/disk'
import { writeFileAtomically } from '@quorate/log/disk/epoch-files'
import { closing, inSteps, type Step } from '@quorate/log/disk/steps'
import { callBlocking, CallsInFlight, inBackground } from '@quorate/log/disk/background'
import { readHead } from '@quorate/log/disk/read-file'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { codeProbe } from '@quorate/protocol/platform/code-probes'
import type { DiskLedgerOptions } from './disk-ledger-options.ts'

type Options = Pick<DiskLedgerOptions, 'disk' | 'backgroundDisk' | 'after'>

/** The name of a spare, without `.tmp`, and its contents. */
export type Spare = readonly [name: string, text: string]

/** The clients that reconnect after an election get the disk first. */
const prepareDelayMs = 1_000

export class SpareFiles {
  readonly #options: Options
  readonly #directory: string
  /** The text is undefined while the spare is being written. */
  readonly #textByName = new Map<string, string | undefined>()
  readonly #calls = new CallsInFlight()
  #timer: Appointment | undefined
  #isStopped = false

  constructor(options: Options, directory: string) {
    this.#options = options
    this.#directory = directory
  }

  /** The name of a spare that is ready to replace this file. */
  find(file: string, text: string): string | undefined {
    return [...this.#textByName].find((it) => it[0].startsWith(file) && it[1] === text)?.[0]
  }

  /** Urgent spares reach the disk in the order of the calls, and do not queue behind background work. */
  prepare([name, text]: Spare, done: () => void, isUrgent = true): void {
    const disk = (isUrgent ? undefined : this.#options.backgroundDisk) ?? this.#options.disk
    const call = isUrgent ? (callBlocking as typeof inBackground) : inBackground
    if (this.#textByName.has(name) && this.#textByName.get(name) === undefined) return done()
    this.#textByName.set(name, undefined)
    const path = `${this.#directory}/${name}.tmp`
    const ended = this.#calls.track((error) => {
      if (error === undefined) this.#textByName.set(name, text)
      else this.#textByName.delete(name)
      if (!this.#isStopped) done()
    })
    call(disk, ['remove', path], (failure?: Error & { code?: string }) => {
      if (failure !== undefined && failure.code !== 'ENOENT') return ended(failure)
      call(disk, ['openForWrite', path, { truncate: false }], (error, file) => {
        if (file === undefined) return ended(error)
        // After a stall, the path may already belong to the ledger that has replaced this one.
        if (this.#isStopped) return closing(file, ended)(new Error('the history has stopped'))
        const write: Step = (next) => file.write(utf8Encode(text), 0, text.length, 0, next)
        inSteps([write, (next) => file.sync(next)], closing(file, ended))
      })
    })
  }

  /** Prepares one spare at a time in the background, instead of those that are still scheduled. */
  schedule(spares: readonly Spare[]): void {
    const { after } = this.#options
    const steps = spares.map((spare): Step => (next) => {
      if (this.#timer !== timer || this.find(...spare) !== undefined) next()
      else this.prepare(spare, next, false)
    })
    this.#timer?.cancel()
    const isDue = spares.length > 0 && !this.#isStopped
    const timer = isDue ? after?.(prepareDelayMs, () => inSteps(steps, () => {})) : undefined
    this.#timer = timer
  }

  /** Like `writeFileAtomically`. It never waits for a spare. */
  replace(file: string, text: string, done: Done): void {
    const { disk } = this.#options
    const path = `${this.#directory}/${file}`
    const name = this.find(file, text)
    if (name === undefined || !this.#rename([name, text], path))
      return writeFileAtomically(disk, path, utf8Encode(text), done)
    codeProbe('history.spare-sync-begins')
    inSteps([(next) => disk.syncNames(this.#directory, next)], done)
  }

  /** Calls `done` when no spare is being written. */
  stop(done: () => void): void {
    this.#isStopped = true
    this.schedule([])
    this.#calls.whenIdle(done)
  }

  #rename([name, text]: Spare, path: string): boolean {
    const { disk } = this.#options
    const spare = `${this.#directory}/${name}.tmp`
    this.#textByName.delete(name)
    try {
      if (String.fromCharCode(...readHead(disk, spare, text.length + 1)) !== text) return false
      disk.rename(spare, path)
      return true
    } catch {
      return false
    }
  }
}
