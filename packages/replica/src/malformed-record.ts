/** Decoding of records that may be malformed, because they come from a client or from a damaged file. */
import { JuteError } from '@quorate/protocol/jute/jute-error'
import { unlessThrown } from '@quorate/protocol/platform/if-readable'

export function unlessMalformed<T>(decode: () => T): T | undefined {
  return unlessThrown(decode, JuteError)
}
