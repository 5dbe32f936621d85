/** Writes a simulated server's snapshots in slices, so that other events and faults come in between. */
import { SnapshotWriter } from '@quorate/log/snapshot/snapshot-writer'
import type { SnapshotImage } from '@quorate/tree/snapshot/snapshot-image'
import type { SimulatedDisk } from '../disk/simulated-disk.ts'
import type { Host } from '../host.ts'
import type { EnsembleSettings } from './ensemble-settings.ts'

export type SnapshotSettings = Pick<
  EnsembleSettings,
  'snapshotsHaveOutcomes' | 'snapshotSliceBytes' | 'snapshotPauseUs'
>

export interface SnapshotListener {
  snapshotStarted(): void
  snapshotEnded(): void
}

export interface SnapshotParts {
  readonly host: Host
  readonly disk: SimulatedDisk
  /** The version-2 directory, which holds the log and the snapshots. */
  readonly directory: string
  readonly settings: SnapshotSettings
  readonly listener: SnapshotListener
  saved?(path: string): void
}

export const standaloneSnapshotSettings: SnapshotSettings = {
  snapshotsHaveOutcomes: true,
  snapshotSliceBytes: 512,
  snapshotPauseUs: 300,
}

/** More slices reveal no more bugs, and would take most of a run's events. */
const sliceCountMax = 16

export class SimulatedSnapshots {
  /** The last snapshot that was written or has failed. */
  last: { readonly path: string; readonly error: Error | undefined } | undefined
  readonly #parts: SnapshotParts
  #writer: SnapshotWriter | undefined
  #lastSnapshotBytes = 0

  constructor(parts: SnapshotParts) {
    this.#parts = parts
  }

  write(image: SnapshotImage, ended: () => void): void {
    const { disk, directory, host, listener, settings } = this.#parts
    const writer = new SnapshotWriter(disk, directory, image, {
      writesLastZxid: settings.snapshotsHaveOutcomes,
      sliceBytes: Math.max(settings.snapshotSliceBytes, this.#lastSnapshotBytes / sliceCountMax),
    })
    host.note('begins a snapshot at %', image.zxid)
    listener.snapshotStarted()
    this.#writer = writer
    this.#step(writer, ended)
  }

  abort(): void {
    const writer = this.#writer
    if (writer === undefined) return
    this.#writer = undefined
    writer.abort()
    this.#parts.listener.snapshotEnded()
  }

  #step(writer: SnapshotWriter, ended: () => void): void {
    const { host, listener, settings } = this.#parts
    host.after(settings.snapshotPauseUs, 'timer', 'writes a slice of its snapshot', () => {
      if (this.#writer !== writer) return
      writer.step((error, isFinished) => {
        if (this.#writer !== writer) return
        if (error === undefined && !isFinished) return this.#step(writer, ended)
        this.#writer = undefined
        this.last = { path: writer.path, error }
        this.#lastSnapshotBytes = writer.writtenBytes
        if (error === undefined) host.note('wrote %', writer.path)
        else host.note('failed to write a snapshot: %', error.message)
        if (error === undefined) this.#parts.saved?.(writer.path)
        listener.snapshotEnded()
        ended()
      })
    })
  }
}
