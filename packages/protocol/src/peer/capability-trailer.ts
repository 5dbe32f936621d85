/** What a Quorate server appends to a message of Apache ZooKeeper's peer protocol: int magic · int bits. */
import { readInt32 } from '../jute/bytes.ts'
import type { JuteReader } from '../jute/jute-reader.ts'
import type { JuteWriter } from '../jute/jute-writer.ts'

/** "QRTE". */
const capabilityMagic = 0x51_52_54_45

export function writeCapabilities(writer: JuteWriter, capabilities: number | undefined): void {
  if (capabilities === undefined) return
  writer.writeInt(capabilityMagic)
  writer.writeInt(capabilities)
}

/** Other bytes at this offset are another implementation's extension. They are ignored, as Apache ZooKeeper ignores Quorate's. */
export function readCapabilities(
  reader: Pick<JuteReader, 'bytes' | 'end'>,
  at: number,
): number | undefined {
  if (reader.end - at < 8 || readInt32(reader.bytes, at) !== capabilityMagic) return undefined
  return readInt32(reader.bytes, at + 4)
}
