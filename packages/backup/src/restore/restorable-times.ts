/** The times that the manifests of backups offer. */
import type { StoredBackup } from '@quorate/log/backup/stored-backups'
import { formatTime } from '@quorate/protocol/platform/message-parts'

export function timeRangesOf(
  backups: readonly StoredBackup[],
): readonly [fromMs: number, toMs: number][] {
  return merged(backups.map(({ manifest }) => [manifest.fromMs, manifest.untilMs]))
}

export function describeRanges(backups: readonly StoredBackup[]): string {
  const texts = timeRangesOf(backups).map(
    ([from, to]) => `${formatTime(from)} to ${formatTime(to)}`,
  )
  return texts.join(', and ') || 'no point in time'
}

export function merged(
  ranges: readonly (readonly [number, number])[],
): readonly [number, number][] {
  const result: [number, number][] = []
  for (const [from, to] of ranges.toSorted(([a], [b]) => a - b)) {
    const last = result.at(-1)
    if (last !== undefined && from <= last[1]) last[1] = Math.max(last[1], to)
    else if (from <= to) result.push([from, to])
  }
  return result
}
