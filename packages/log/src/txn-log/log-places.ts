/**
 * A sparse index of record offsets, about one per megabyte, for log files that were written or read before. It lets a reader start in the
 * middle of a file without reading and checking everything before that point. Valid only while the files are append-only.
 */
import type { Zxid } from '@quorate/protocol/txn/zxid'

/** Where the record of this zxid starts. */
export interface LogPlace {
  readonly zxid: Zxid
  readonly offset: number
}

const fileCountMax = 16

export class LogPlaces {
  readonly #placesByPath = new Map<string, LogPlace[]>()
  readonly #distanceBytes: number

  constructor(distanceBytes = 1_048_576) {
    this.#distanceBytes = distanceBytes
  }

  /** The last indexed record in the file whose zxid is at most `zxid`. */
  find(path: string, zxid: Zxid): LogPlace | undefined {
    return this.#placesByPath.get(path)?.findLast((place) => place.zxid <= zxid)
  }

  /** Like {@link find}, in all files. */
  lastUpTo(zxid: Zxid): LogPlace | undefined {
    let last: LogPlace | undefined
    for (const path of this.#placesByPath.keys()) {
      const place = this.find(path, zxid)
      if (place !== undefined && place.zxid > (last?.zxid ?? 0)) last = place
    }
    return last
  }

  /** The most bytes that must be read to reach `zxid` in a file of this size. */
  searchBytes(path: string, zxid: Zxid, sizeBytes: number): number {
    const next = this.#placesByPath.get(path)?.find((place) => place.zxid > zxid)
    return (next?.offset ?? sizeBytes) - (this.find(path, zxid)?.offset ?? 0)
  }

  add(path: string, { zxid, offset }: LogPlace): void {
    const places = this.#placesByPath.get(path) ?? this.#begin(path)
    if (offset >= (places.at(-1)?.offset ?? 0) + this.#distanceBytes) places.push({ zxid, offset })
  }

  /** The records after `zxid` have been removed. */
  truncate(zxid: Zxid): void {
    for (const places of this.#placesByPath.values())
      places.length = places.findLastIndex((place) => place.zxid <= zxid) + 1
  }

  clear(): void {
    this.#placesByPath.clear()
  }

  #begin(path: string): LogPlace[] {
    const [first] = this.#placesByPath.keys()
    if (first !== undefined && this.#placesByPath.size === fileCountMax)
      this.#placesByPath.delete(first)
    const places: LogPlace[] = []
    this.#placesByPath.set(path, places)
    return places
  }
}
