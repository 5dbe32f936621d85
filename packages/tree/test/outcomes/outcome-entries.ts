/** Reads what an image of outcomes holds. */
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import type { KeptOutcome, OutcomeTable } from '../../src/outcomes/outcome-table.ts'
import type { OutcomeImage } from '../../src/outcomes/outcome-walk.ts'

/** All that is left of the image, in slices of any length. */
export function readEntries(image: OutcomeImage, sliceBytes = 1_000): KeptOutcome[] {
  const writer = new JuteWriter()
  while (image.writeNext(writer, sliceBytes));
  const reader = new JuteReader(writer.copy())
  const entries: KeptOutcome[] = []
  while (reader.remaining > 0) {
    const sessionHigh = reader.readInt()
    const sessionLow = reader.readInt()
    const cxid = reader.readInt()
    const zxid = reader.readLong()
    const err = reader.readInt()
    const seconds = reader.readInt()
    const previousZxid = reader.readLong()
    const bytes = reader.readBuffer()
    const body = bytes === null ? undefined : { bytes: bytes.slice(), start: 0, end: bytes.length }
    entries.push({ sessionHigh, sessionLow, cxid, zxid, err, seconds, previousZxid, body })
  }
  return entries
}

/** What the table knows of each write, by zxid. */
export function entriesOf(table: OutcomeTable): KeptOutcome[] {
  const image = table.openImage()
  const entries = readEntries(image)
  image.close()
  return entries.toSorted((a, b) => a.zxid - b.zxid)
}
