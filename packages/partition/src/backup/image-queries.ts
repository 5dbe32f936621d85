/**
 * Serves the image of one replica's tree to a backup, in pages. An open image delays this replica's snapshots and state transfers, so it
 * is closed when its reader falls silent.
 *
 * A backup needs an image of every group at once, and a busy replica may write one snapshot after another. So after it has refused a
 * backup, a replica begins no periodic snapshot until a backup has read its image, or for the time of a lease.
 */
import type { Appointment, Clock } from '@quorate/consensus/engine/peer-link'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import type { SnapshotImage } from '@quorate/tree/snapshot/snapshot-image'
import type { Tree } from '@quorate/tree/tree'
import { refused } from '../channel/call-codec.ts'
import { type QueryTable, succeeded } from '../group/queries/query-table.ts'
import type { BackupQueries, Outcome } from '../model/commands.ts'

/** The parts of a replica that a backup reads. */
export interface ImageSource {
  readonly tree: Tree
  /** Calls `ready` at once unless another image is open. */
  openImage(ready: (image: SnapshotImage) => void): Appointment
  deferSnapshots(isDeferred: boolean): void
}

export const imageLeaseMs = 30_000
const pageBytesMax = 256 * 1_024
const lost = refused('stale', 'the replica no longer has the image')

interface OpenImage {
  readonly id: string
  readonly image: SnapshotImage
  /** One step of the image can exceed a page, by the nodes that were written ahead. */
  unsent: Uint8Array
  hasMore: boolean
  sentBytes: number
  lease: Appointment
}

export class ImageQueries {
  readonly table: QueryTable<keyof BackupQueries> = {
    openImage: { takes: { id: 'string' }, run: ({ id }) => this.#openImage(id) },
    readImage: { takes: { id: 'string', offset: 'number' }, run: (args) => this.#readImage(args) },
    keepImage: {
      takes: { id: 'string' },
      run: ({ id }) => (this.#renewed(id) === undefined ? lost : succeeded({})),
    },
    closeImage: {
      takes: { id: 'string' },
      run: ({ id }) => {
        if (this.#open?.id === id) this.#closeImage()
        return succeeded({})
      },
    },
  }
  readonly #source: ImageSource
  readonly #clock: Clock
  #open: OpenImage | undefined
  #deferral: Appointment | undefined

  constructor(source: ImageSource, clock: Clock) {
    this.#source = source
    this.#clock = clock
  }

  #openImage(id: string): Outcome<'openImage'> {
    const opened: SnapshotImage[] = []
    if (this.#open === undefined) this.#source.openImage((image) => opened.push(image)).cancel()
    const [image] = opened
    if (image === undefined) {
      this.#deferSnapshots()
      return refused('busy', 'a snapshot or another backup is in progress')
    }
    const unsent = new Uint8Array(0)
    this.#open = { id, image, unsent, hasMore: true, sentBytes: 0, lease: this.#lease() }
    const { position, lastZxid, control, digest } = this.#source.tree
    const { high, low } = digest
    const point = { zxid: lastZxid, zxidOffset: control.zxidOffset, digest: { high, low } }
    return succeeded({ position, point })
  }

  #readImage({ id, offset }: BackupQueries['readImage']['args']): Outcome<'readImage'> {
    const open = this.#renewed(id)
    if (open?.sentBytes !== offset) return lost
    if (open.unsent.length === 0) {
      const writer = new JuteWriter(pageBytesMax)
      open.hasMore = open.image.writeNext(writer, pageBytesMax / 2)
      open.unsent = writer.written()
    }
    const payload = open.unsent.subarray(0, pageBytesMax)
    open.unsent = open.unsent.subarray(payload.length)
    open.sentBytes += payload.length
    const hasMore = open.hasMore || open.unsent.length > 0
    if (!hasMore) this.close()
    return { ok: true, value: { hasMore }, payload }
  }

  #renewed(id: string): OpenImage | undefined {
    const open = this.#open
    if (open?.id !== id) return undefined
    open.lease.cancel()
    open.lease = this.#lease()
    return open
  }

  /** Call it when the replica's term ends, or a backup has all that it needs. */
  close(): void {
    this.#endDeferral()
    this.#closeImage()
  }

  #deferSnapshots(): void {
    this.#deferral?.cancel()
    this.#deferral = this.#clock.after(imageLeaseMs, () => this.#endDeferral())
    this.#source.deferSnapshots(true)
  }

  #endDeferral(): void {
    this.#deferral?.cancel()
    this.#deferral = undefined
    this.#source.deferSnapshots(false)
  }

  #closeImage(): void {
    const open = this.#open
    this.#open = undefined
    open?.lease.cancel()
    open?.image.close()
  }

  #lease(): Appointment {
    return this.#clock.after(imageLeaseMs, () => this.#closeImage())
  }
}
