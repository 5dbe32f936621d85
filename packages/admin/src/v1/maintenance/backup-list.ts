/** Combines what the members find in their backup directories, which may be shared, separate, or copies of each other. */
import { basename } from 'node:path'
import * as z from 'zod'
import { type BackupList, backupListSchema } from '../contract/backups.ts'

const listingSchema = z
  .union([backupListSchema.pick({ backups: true }), z.object({ problem: z.string() })])
  .catch({ problem: 'Its answer cannot be read' })

export function mergedListings(listingById: ReadonlyMap<number, unknown>): {
  readonly [Key in keyof BackupList]-?: NonNullable<BackupList[Key]>
} {
  const listings = [...listingById]
    .toSorted(([a], [b]) => a - b)
    .map(([serverId, listing]) => ({ serverId, ...listingSchema.parse(listing) }))
  const found = listings.flatMap((it) =>
    'backups' in it ? it.backups.map((backup) => ({ serverId: it.serverId, backup })) : [],
  )
  // A folder is named after its time and its server. Members may mount a shared directory at different paths.
  const copiesByName = Map.groupBy(found, ({ backup }) => basename(backup.path))
  const backups = Array.from(copiesByName.values(), (copies) => ({
    ...copies.map(({ backup }) => backup).reduce((a, b) => (b.untilMs > a.untilMs ? b : a)),
    serverIds: copies.map(({ serverId }) => serverId),
  }))
  return {
    backups: backups.toSorted((a, b) => a.fromMs - b.fromMs),
    unlisted: listings.flatMap((it) =>
      'problem' in it ? { serverId: it.serverId, problem: it.problem.replace(/\.?$/, '.') } : [],
    ),
  }
}
