/** Applies a starting server's checks for damage to the files of a stopped one. Nothing is written. */
import { versionDirectory } from '@quorate/log/disk/data-directories'
import type { Disk } from '@quorate/log/disk/disk'
import { rethrow } from '@quorate/log/disk/steps'
import {
  type DurableMark,
  expectedZxidsOf,
  readDurableMark,
} from '@quorate/log/damage/durable-mark'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { examine } from '@quorate/replica/persistence/damage/verdict'
import { EngineFiles } from '@quorate/replica/persistence/engine-files'
import { readStoredEngine } from './data-engine.ts'
import type { Directories } from './log-marker.ts'

/**
 * Checks what can be checked without loading the history.
 * @returns the transactions that the history must contain
 * @throws an error with a code if the server would distrust its data
 */
export function examineStopped(disk: Disk, places: Directories): readonly Zxid[] {
  const mark = readDurableMark(disk, versionDirectory(places.dataDir))
  const { engine: consensus = 'zab' } = readStoredEngine(disk, places)
  const options = { ...optionsOf(disk, places, mark), consensus }
  return examine(options, mark, new EngineFiles(options, rethrow))
}

/** The transactions that the history must contain, even if the engine's files are unusable. */
export function markedZxidsIn(disk: Disk, places: Directories): readonly Zxid[] {
  const mark = readDurableMark(disk, versionDirectory(places.dataDir))
  if (mark === undefined) return []
  const files = new EngineFiles(optionsOf(disk, places, mark), rethrow)
  try {
    files.read(undefined)
  } catch {
    // Without the epoch, only the mark's committed transactions are certain.
  }
  return expectedZxidsOf(mark, files.marked)
}

function optionsOf(
  disk: Disk,
  { dataDir, dataLogDir }: Directories,
  mark: DurableMark | undefined,
) {
  const keepsEpochFiles = mark?.engine === 'zab'
  return { disk, dataDirectory: dataDir, logDirectory: dataLogDir, keepsEpochFiles }
}
