/**
 * The files `currentEpoch` and `acceptedEpoch` in the version-2 folder of dataDir. Each holds a decimal number without a newline.
 *
 * A server that forgets an epoch could follow two leaders of one epoch, so both the contents and the directory entry are durable before
 * `done` is called.
 */
import { inBackground } from './background.ts'
import type { Disk, Done } from './disk.ts'
import { readHead } from './read-file.ts'
import { LogError } from '../log-error.ts'
import { closing, inSteps, type Step } from './steps.ts'

export type EpochName = 'currentEpoch' | 'acceptedEpoch'

/** A read limit that exceeds the length of any valid epoch. */
const textBytesMax = 32

/**
 * The epoch, or undefined when there is no such file (a first start).
 * @throws LogError EPOCH_FILE_BAD
 */
export function readEpoch(disk: Disk, directory: string, name: EpochName): number | undefined {
  if (!disk.list(directory).includes(name)) return undefined
  const path = `${directory}/${name}`
  const text = String.fromCharCode(...readHead(disk, path, textBytesMax))
  const epoch = Number(text)
  if (!/^-?\d{1,15}\s*$/.test(text)) {
    throw new LogError(
      'EPOCH_FILE_BAD',
      `found ${JSON.stringify(text)}; expected an epoch as a decimal number`,
      { file: path },
    )
  }
  return epoch
}

/** Writes `<name>.tmp`, fsyncs it, renames it to `<name>` and fsyncs the directory. */
export function writeEpoch(
  disk: Disk,
  directory: string,
  epoch: { readonly name: EpochName; readonly value: number },
  done: Done,
): void {
  const text = String(epoch.value)
  const bytes = Uint8Array.from(text, (digit) => digit.charCodeAt(0))
  writeFileAtomically(disk, `${directory}/${epoch.name}`, bytes, done)
}

/** Replaces a file atomically: a crash leaves either the old or the complete new contents. After `done`, the new ones are durable. */
export function writeFileAtomically(disk: Disk, path: string, bytes: Uint8Array, done: Done): void {
  const temporary = `${path}.tmp`
  const fill: Step = (filled) =>
    inBackground(disk, ['openForWrite', temporary, { truncate: true }], (error, file) => {
      if (file === undefined) return filled(error)
      const write: Step = (written) => file.write(bytes, 0, bytes.length, 0, written)
      inSteps([write, (synced) => file.sync(synced)], closing(file, filled))
    })
  const rename: Step = (renamed) => inBackground(disk, ['rename', temporary, path], renamed)
  const sync: Step = (synced) => disk.syncNames(path.slice(0, path.lastIndexOf('/')), synced)
  inSteps([fill, rename, sync], done)
}
