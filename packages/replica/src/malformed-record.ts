/** Decoding of records that may be malformed, because they come from a client or from a damaged file. */
import { JuteError } from '@quorate/protocol'

export function unlessMalformed<T>(decode: () => T): T | undefined {
  try {
    return decode()
  } catch (error) {
    if (error instanceof JuteError) return undefined
    throw error
  }
}
