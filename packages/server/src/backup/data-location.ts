/** Tells a data directory from its copies. Their logs cannot: a copy continues the archive as well as the original does. */
import { existsSync, realpathSync, statSync } from 'node:fs'
import { hostname } from 'node:os'

/** A text that a restart leaves as it is, and that differs for a copy of the files, the volume or the machine. */
export function locationOf(directory: string): string {
  // The directory of a server in the test kit is in memory.
  if (!existsSync(directory)) return directory
  // A container has no machine ID, and gets a new host name whenever it is replaced.
  const isMachine = existsSync('/etc/machine-id') && statSync('/etc/machine-id').size > 0
  const { ino } = statSync(directory, { bigint: true })
  return `${isMachine ? hostname() : ''}:${realpathSync(directory)}:${ino}`
}
