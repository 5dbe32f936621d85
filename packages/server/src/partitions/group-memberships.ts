/** A data group keeps its membership in the file `membership` in its directory. A group without that file is not stored yet. */
import { formatNextFile, parseNextFile } from '@quorate/config/membership/dynamic-file'
import { membershipFileName } from '@quorate/config/membership/membership-files'
import { parseMembership } from '@quorate/consensus/quorum/parse-membership'
import type { Disk } from '@quorate/log/disk/disk'
import { writeFileAtomically } from '@quorate/log/disk/epoch-files'
import { handOver } from '@quorate/log/disk/steps'
import { whenDone } from '../disk/node-disk.ts'
import type { LogSink } from '../logging/server-log.ts'
import type { ConfigurationDisk } from '../membership-store/configuration-disk.ts'
import { FileMembershipStore } from '../membership-store/file-membership-store.ts'
import { readSmallFile } from '../storage/data-engine.ts'

export async function writeFirstMembership(
  disk: Disk,
  directory: string,
  text: string,
): Promise<void> {
  const bytes = Buffer.from(formatNextFile(parseMembership(text)))
  disk.makeDirectory(directory)
  await whenDone((done) =>
    writeFileAtomically(disk, `${directory}/${membershipFileName}`, bytes, done),
  )
}

/** @throws ConfigError if the file is damaged */
export function openMemberships(parts: {
  readonly disk: Disk
  readonly directory: string
  readonly serverId: number
  readonly log: LogSink
}): FileMembershipStore {
  const { disk, directory, serverId } = parts
  const { log } = parts
  const path = `${directory}/${membershipFileName}`
  const text = readSmallFile(disk, directory, membershipFileName) ?? ''
  const found = parseNextFile({ path, text, isMultiAddressEnabled: false })
  const file = { configFile: path, isSingleFile: true, areKept: true }
  return FileMembershipStore.open(
    { ...file, serverId, found, isMultiAddressEnabled: false },
    (line) => log.write(line),
    configurationDiskOf(disk, directory),
  )
}

/** The files are on the data disk, so that they are lost and deleted together with the group's data. */
function configurationDiskOf(disk: Disk, directory: string): ConfigurationDisk {
  const nameOf = (path: string): string => path.slice(directory.length + 1)
  return {
    read(path) {
      const text = readSmallFile(disk, directory, nameOf(path))
      return text === undefined ? undefined : Buffer.from(text)
    },
    replace: (path, bytes, done) => writeFileAtomically(disk, path, bytes, done),
    remove: (path, done) =>
      handOver((removed) => {
        if (!disk.list(directory).includes(nameOf(path))) return removed()
        disk.remove(path)
        disk.syncNames(directory, removed)
      }, done),
  }
}
