import { formatTime } from '@quorate/protocol/platform/message-parts'

/** A time for the name of a folder, such as 20260302T143000123Z. Such names sort by time. */
export function compactTime(timeMs: number): string {
  return formatTime(timeMs).replaceAll(/[-:.]/g, '')
}
