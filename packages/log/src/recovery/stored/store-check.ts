/**
 * Finds damage in a store. A start reads little of the store, so it would miss the damage that stopped the previous process. That
 * process therefore leaves a file, and the next start reads everything.
 */
import {
  keyLengthMax,
  type KeyValueReader,
  type KeyValueStore,
} from '@quorate/tree/stored/ports/key-value-store'
import { versionDirectory } from '../../disk/data-directories.ts'
import { loadSliceBytesDefault, type SlicedLoad } from '../sliced-load.ts'
import type { StoreLocation } from './open-store.ts'

const requestName = 'checkStore'
/** The number of entries read at a time. It is small because each value may be as large as a znode. */
const pageCount = 32

/** Requests a full check at the next start. Best effort and not durable: the next failed read repeats the request. */
export function requestStoreCheck({ disk, dataDirectory }: StoreLocation): void {
  try {
    const path = `${versionDirectory(dataDirectory)}/${requestName}`
    disk.openForWrite(path, { truncate: true }).close()
  } catch {
    // The caller reports the store's error, which matters more.
  }
}

export function isStoreCheckRequested({
  disk,
  dataDirectory,
}: Pick<StoreLocation, 'disk' | 'dataDirectory'>): boolean {
  return disk.list(versionDirectory(dataDirectory)).includes(requestName)
}

export function clearStoreCheck(location: StoreLocation): void {
  if (isStoreCheckRequested(location))
    location.disk.remove(`${versionDirectory(location.dataDirectory)}/${requestName}`)
}

/**
 * Reads every entry, so that the store verifies its checksums.
 * @param totalBytes an estimate for the progress reports
 */
export function* readAll(
  reader: KeyValueReader & Pick<KeyValueStore, 'verify'>,
  { file, totalBytes }: { readonly file: string; readonly totalBytes: number },
  sliceBytes: number = loadSliceBytesDefault,
): SlicedLoad<void> {
  if (reader.verify !== undefined) {
    for (const fraction of reader.verify())
      yield { file, doneBytes: Math.floor(fraction * totalBytes), totalBytes }
    return
  }
  const end = new Uint8Array(keyLengthMax).fill(0xff)
  let start: Uint8Array = Uint8Array.of(0)
  for (let doneBytes = 0, sliceEnd = sliceBytes; ;) {
    const entries = reader.scan({ start, end }, pageCount)
    if (entries.length < pageCount) return
    for (const { key, value } of entries) doneBytes += key.length + value.length
    start = entries.at(-1)!.key
    if (doneBytes < sliceEnd) continue
    sliceEnd = doneBytes + sliceBytes
    yield { file, doneBytes, totalBytes }
  }
}
