/**
 * Where records stand in log files that were written or read before, one for each megabyte or so: who reads from the middle of a file on need not
 * read and check all that is before it again. Good as long as the files do nothing but grow.
 */
import type { Zxid } from '@quorate/protocol'

/** Where the record of this zxid starts. */
export interface LogPlace {
  readonly zxid: Zxid
  readonly offset: number
}

const distanceBytes = 1_048_576
const filesMost = 16

export class LogPlaces {
  readonly #placesByPath = new Map<string, LogPlace[]>()

  /** The last known place in the file that is not behind `zxid`. */
  find(path: string, zxid: Zxid): LogPlace | undefined {
    return this.#placesByPath.get(path)?.findLast((place) => place.zxid <= zxid)
  }

  /** The most that has to be read to come to `zxid` in a file of this size. */
  searchBytes(path: string, zxid: Zxid, sizeBytes: number): number {
    const next = this.#placesByPath.get(path)?.find((place) => place.zxid > zxid)
    return (next?.offset ?? sizeBytes) - (this.find(path, zxid)?.offset ?? 0)
  }

  add(path: string, { zxid, offset }: LogPlace): void {
    const places = this.#placesByPath.get(path) ?? this.#begin(path)
    if (offset >= (places.at(-1)?.offset ?? 0) + distanceBytes) places.push({ zxid, offset })
  }

  clear(): void {
    this.#placesByPath.clear()
  }

  #begin(path: string): LogPlace[] {
    const [first] = this.#placesByPath.keys()
    if (first !== undefined && this.#placesByPath.size === filesMost)
      this.#placesByPath.delete(first)
    const places: LogPlace[] = []
    this.#placesByPath.set(path, places)
    return places
  }
}
