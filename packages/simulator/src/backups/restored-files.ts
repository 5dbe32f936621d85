/** Gives the servers of a new ensemble the files that `quorate restore` writes. */
import type { ConsensusName } from '@quorate/consensus/engine/engine'
import {
  formatHardState,
  hardStateFileName,
  memberHardState,
} from '@quorate/consensus/engine/hard-state'
import { MemoryDisk } from '@quorate/log/disk/memory-disk'
import { rethrow } from '@quorate/log/disk/steps'
import { SnapshotWriter, writeSnapshot } from '@quorate/log/snapshot/snapshot-writer'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { stateDirectory } from '../disk/file-damage.ts'
import type { Machine } from '../server/machine.ts'
import type { Restoration } from './backup-inspector.ts'

/** @param engine undefined for a standalone server */
export function installRestored(
  machines: readonly Machine[],
  { state, epoch }: Restoration,
  engine: ConsensusName | undefined,
): void {
  const files = new MemoryDisk()
  const write = (name: string, text: string): void =>
    files.install(`${stateDirectory}/${name}`, utf8Encode(text))
  state.enterEpoch(epoch)
  writeSnapshot(new SnapshotWriter(files, stateDirectory, state.openImage()), rethrow)
  if (engine === 'zab')
    for (const name of ['acceptedEpoch', 'currentEpoch']) write(name, `${epoch}`)
  else if (engine !== undefined) {
    const clusterId = epoch.toString(16).padStart(16, '0')
    write(hardStateFileName, formatHardState(memberHardState({ engine, clusterId, epoch })))
  }
  for (const { disk } of machines)
    for (const path of files.paths) disk.install(path, files.contents(path))
}
