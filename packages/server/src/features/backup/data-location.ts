/** Tells a data directory from its copies. Their logs cannot: a copy continues the archive as well as the original does. */
import { realpath, stat } from 'node:fs/promises'
import { hostname } from 'node:os'

/** A text that a restart leaves as it is, and that differs for a copy of the files, the volume or the machine. */
export async function locationOf(directory: string): Promise<string> {
  const stats = await stat(directory, { bigint: true }).catch(() => undefined)
  // The directory of a server in the test kit is in memory.
  if (stats === undefined) return directory
  // A container has no machine ID, and gets a new host name whenever it is replaced.
  const isMachine = await stat('/etc/machine-id').then(
    ({ size }) => size > 0,
    () => false,
  )
  return `${isMachine ? hostname() : ''}:${await realpath(directory)}:${stats.ino}`
}
