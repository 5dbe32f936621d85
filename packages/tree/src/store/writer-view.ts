/** Writes into a `JuteWriter` through a DataView, which stores a whole word in one instruction. */
import { highHalf, lowHalf } from '@quorate/protocol/jute/bytes'
import type { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { viewSlackBytes } from './view-slack.ts'

/** Two views of the same memory. */
export interface ViewedBytes {
  readonly bytes: Uint8Array
  readonly view: DataView
}

const noBytes: Uint8Array = new Uint8Array(0)
const noView = viewOf(noBytes)

/** The buffer of the last {@link reserve}. Its view is reused, because creating one costs more than writing a Stat. */
export class WriterView implements ViewedBytes {
  bytes: Uint8Array = noBytes
  view: DataView = noView

  /** Like `JuteWriter.reserve`. Read {@link view} only afterwards. */
  reserve(writer: JuteWriter, length: number): number {
    const at = writer.reserve(length + viewSlackBytes)
    writer.position -= viewSlackBytes
    if (writer.bytes !== this.bytes) {
      this.bytes = writer.bytes
      this.view = viewOf(writer.bytes)
    }
    return at
  }
}

export function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
}

export function setLong(view: DataView, at: number, value: number): void {
  view.setInt32(at, highHalf(value))
  view.setInt32(at + 4, lowHalf(value))
}
