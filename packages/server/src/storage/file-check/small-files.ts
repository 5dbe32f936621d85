/** Compares the epoch files, the hard state and the markers with what the server has in memory. */
import {
  formatHardState,
  hardStateFileName,
  parseHardState,
} from '@quorate/consensus/engine/hard-state'
import type { DataFile } from '@quorate/log/disk/data-directories'
import { markerBytes } from '@quorate/log/recovery/checkpoint-marker'
import { ifReadable } from '@quorate/protocol/platform/if-readable'
import type { FileUpkeep } from '@quorate/replica/persistence/damage/file-upkeep'
import { engineMarkerText } from '../data-engine.ts'
import type { CheckPacer } from './check-pacer.ts'
import { piecesOf } from './file-pieces.ts'
import { type Finding, reasonOf } from './finding.ts'

export interface EngineFinding extends Finding {
  /** What the file must contain. */
  readonly text: string
}

export async function scanEngineFiles(
  upkeep: FileUpkeep,
  pacer: CheckPacer,
): Promise<EngineFinding[]> {
  const findings: EngineFinding[] = []
  for (const [name, text] of Object.entries(textByNameOf(upkeep))) {
    const file = `${upkeep.ledger.backgroundFiles.dataDirectory}/${name}`
    const finding = await scan(file, pacer, (bytes) =>
      name === hardStateFileName
        ? reformatted(bytes.toString()) === text
        : bytes.toString().trimEnd() === text.trimEnd(),
    )
    if (finding !== undefined) findings.push({ ...finding, text })
  }
  return findings
}

export function scanMarker(marker: DataFile, pacer: CheckPacer): Promise<Finding | undefined> {
  return scan(marker.path, pacer, (bytes) => bytes.equals(markerBytes(marker.zxid)))
}

function textByNameOf({ ledger, hasEpochFiles }: FileUpkeep): Record<string, string> {
  const { hardState, acceptedEpoch, currentEpoch } = ledger
  if (hardState !== undefined)
    return {
      [hardStateFileName]: formatHardState(hardState),
      currentEpoch: engineMarkerText(hardState.engine),
    }
  return hasEpochFiles ? { acceptedEpoch: `${acceptedEpoch}`, currentEpoch: `${currentEpoch}` } : {}
}

/** An earlier release may have written the same state differently. */
function reformatted(hardState: string): string | undefined {
  return ifReadable(() => formatHardState(parseHardState(hardState)))
}

async function scan(
  file: string,
  pacer: CheckPacer,
  isRight: (bytes: Buffer) => boolean,
): Promise<Finding | undefined> {
  const pieces = piecesOf(file, pacer)
  try {
    if (isRight(Buffer.from((await pieces.next()).value ?? []))) return undefined
    return { file, reason: 'the contents differ from what this server stored' }
  } catch (error) {
    return { file, reason: reasonOf(error) }
  } finally {
    await pieces.return()
  }
}
