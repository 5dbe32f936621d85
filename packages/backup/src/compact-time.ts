/** A time for the name of a folder, such as 20260302T143000123Z. Such names sort by time. */
export function compactTime(timeMs: number): string {
  return new Date(timeMs).toISOString().replaceAll(/[-:.]/g, '')
}
