/**
 * Files that a repair has replaced stay in their folder as `damaged.<number of the repair>.<name>`, which no server reads. The empty file
 * `damaged.<number>` in dataDir's folder counts a repair that had nothing to keep.
 */
import { inBackground } from '../disk/background.ts'
import type { Disk, DiskCall, Done } from '../disk/disk.ts'
import { inSteps, type Step } from '../disk/steps.ts'
import type { LedgerDirectories } from '../transfer/received-state.ts'

/** @param names the files in the version-2 folder of dataDir */
export function repairCountOf(names: readonly string[]): number {
  const numbers = names.map((name) => Number(/^damaged\.(\d{1,9})(\.|$)/.exec(name)?.[1] ?? 0))
  return numbers.reduce((count, number) => Math.max(count, number), 0)
}

/** Without a name, that of the file which counts the repair. */
export function damagedName(repair: number, name?: string): string {
  return name === undefined ? `damaged.${repair}` : `damaged.${repair}.${name}`
}

/** Durably renames the chosen files of both folders. After a crash, a call with the same number completes it. */
export function setAside(
  disk: Disk,
  { dataDirectory, logDirectory }: LedgerDirectories,
  repair: { readonly number: number; readonly isChosen: (name: string) => boolean },
  done: Done,
): void {
  const counter = damagedName(repair.number)
  const count: Step = (next) =>
    inBackground(
      disk,
      ['openForWrite', `${dataDirectory}/${counter}`, { truncate: true }],
      (error, file) => {
        file?.close()
        next(error)
      },
    )
  const callsFor = (directory: string, names: readonly string[]): DiskCall[] =>
    names
      .filter((name) => repair.isChosen(name))
      .map((name) => [
        'rename',
        `${directory}/${name}`,
        `${directory}/${damagedName(repair.number, name)}`,
      ])
  const stepsIn = (directory: string): Step[] => [
    (next) =>
      inBackground(disk, ['list', directory], (error, names) => {
        if (names === undefined) return next(error)
        callAll(disk, callsFor(directory, names), next)
      }),
    (next) => disk.syncNames(directory, next),
  ]
  inSteps([count, ...[...new Set([logDirectory, dataDirectory])].flatMap(stepsIn)], done)
}

function callAll(disk: Disk, calls: readonly DiskCall[], done: Done): void {
  let pendingCount = calls.length + 1
  let failure: Error | undefined
  const ended: Done = (error) => {
    failure ??= error
    if (--pendingCount === 0) done(failure)
  }
  for (const call of calls) inBackground(disk, call, ended)
  ended()
}
