/** Finds the folder with each group's logs and snapshots, in the directories of one or more servers or in copies of them. */
import { listLogs, versionDirectory } from '@quorate/log/disk/data-directories'
import type { Disk } from '@quorate/log/disk/disk'
import { groupsDirectory } from '@quorate/log/disk/partition-marker'
import { namesIn } from '@quorate/log/directory/inventory'
import { type GroupId, rootGroup } from '../model/records.ts'

/** Such as `servers/zk1/data`. */
const depthMax = 2

/** @param directories each is a server's directory, its `version-2`, or a directory that contains servers' directories */
export function findGroupFolders(
  disk: Disk,
  directories: readonly string[],
): ReadonlyMap<GroupId, ReadonlySet<string>> {
  const foldersByGroup = new Map<GroupId, Set<string>>()
  const add = (group: GroupId, folder: string): void =>
    void foldersByGroup.set(group, (foldersByGroup.get(group) ?? new Set()).add(folder))
  const visit = (directory: string, depth: number): void => {
    // An entry may be a file, or a directory such as `lost+found` that this user may not read.
    const names = (depth === 0 ? disk.list(directory) : namesIn(disk, directory)).toSorted()
    // The folder `replaced-EPOCH` has the root group's logs beside `groups`.
    const hasLogs = names.length > 0 && listLogs(disk, directory).length > 0
    if (!hasLogs && !names.includes('version-2') && !names.includes('groups')) {
      if (depth < depthMax) for (const name of names) visit(`${directory}/${name}`, depth + 1)
      return
    }
    add(rootGroup, names.includes('version-2') ? versionDirectory(directory) : directory)
    const groups = groupsDirectory(directory)
    for (const name of names.includes('groups') ? disk.list(groups) : [])
      if (/^[1-9]\d*$/.test(name)) add(Number(name), versionDirectory(`${groups}/${name}`))
  }
  for (const directory of directories) visit(directory.replace(/\/version-2$/, ''), 0)
  return foldersByGroup
}
