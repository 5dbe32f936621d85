import {
  basesOf,
  ledgerFrom,
  logsAfter,
  only,
  purgesEarly,
  sizeOf,
  undoAgeMsMax,
  undoLogBytesMax,
} from './file-view.ts'
import type { FileRemoved, RoomSought } from '../history/directory-observation.ts'
import type { Observation } from '../history/observation.ts'
import { usPerMs } from '../world.ts'
import type { Checker } from '../checkers/checker.ts'

const absenceMsMax = 8_000
const undoKinds = ['undo-1/snapshot', 'undo-1/log']
const archiveKinds = new Set(['snapshot', 'log', 'checkpoint', 'damaged.snapshot', 'damaged.log'])

/**
 * Judges each removal of a stored file by the promises of the manual, without the product's rule.
 *
 * 1. It leaves a recoverable ledger.
 * 2. A damaged member without a leader removes nothing, except derived files after a write has failed.
 * 3. What the operator asked to keep goes only if that is allowed, space is short, and enough can be freed.
 * 4. A member beside a healthy quorum returns, if its volume holds what it must keep and one more copy.
 * 5. A log that the backups have yet to archive goes only if space is short.
 */
export class FileRemovals implements Checker {
  readonly name = 'file-removals'
  readonly reads: Checker['reads'] = ['fileRemoved', 'roomSought', 'memberAbsent']

  observe(it: Observation, atUs: number): string | undefined {
    if (it.type === 'memberAbsent' && it.durationMs > absenceMsMax)
      return `${it.server} has not returned for ${it.durationMs} ms, although it has a leader and could free enough space`
    if (it.type === 'roomSought' && couldFreeMore(it))
      return `${it.server} lacks ${it.lackBytes} bytes to return, and keeps files that it may give up`
    if (it.type !== 'fileRemoved') return undefined
    if (it.isPlanned === true && stateProblem(it) === undefined) return undefined
    const isArchived = archiveKinds.has(it.file.kind)
    const problem =
      stateProblem(it) ??
      (isArchived ? (recoveryProblem(it) ?? retentionProblem(it)) : derivedProblem(it)) ??
      undoProblem(it, atUs)
    return problem && `${it.server} removes ${it.file.path} ${problem}`
  }
}

/** Whether the removal may take values from the change journal. */
export function shortensJournal({ file, files, lentZxid, isStopped }: FileRemoved): boolean {
  if (file.kind !== 'log') return file.kind === 'journal'
  return isStopped || logsAfter(only(files, 'log'), lentZxid).includes(file)
}

function couldFreeMore(it: RoomSought): boolean {
  const { files, lackBytes } = it
  if (lackBytes <= 0) return false
  if (sizeOf(only(files, 'journal', ...undoKinds)) >= lackBytes) return true
  const isOneEnough = it.isCopying && !it.isDisputed && purgesEarly(it.retention)
  return isOneEnough && basesOf(files, it.isStored).length > 1
}

function stateProblem(it: FileRemoved): string | undefined {
  const isArchived = archiveKinds.has(it.file.kind)
  if (it.isDamaged && !it.isCopying && (isArchived || !it.isStopped))
    return 'while it is damaged and has no data from a leader'
  return it.isChanging && !it.isCopying && !isForeign(it)
    ? 'while its history is changing'
    : undefined
}

function recoveryProblem({ file, files, isStored }: FileRemoved): string | undefined {
  const bases = basesOf(files, isStored)
  const logs = only(files, 'log')
  if (file.kind === 'log' && file !== logs[0]) return 'and leaves a gap in the log'
  const base = bases.at(file.kind === 'log' ? 0 : -1)
  if (base === undefined || !ledgerFrom(files, base.zxid).includes(file)) return undefined
  return `although a recovery from ${base.path} needs it`
}

function retentionProblem(it: FileRemoved): string | undefined {
  const { file, files, retention, isStopped } = it
  const isDisputed = it.isDisputed && !it.isDamaged
  if (retention.purgeIntervalMs === 0) return 'although purging is off'
  const isUnarchived = logsAfter(only(files, 'log'), it.archivedZxid).includes(file)
  if (isUnarchived && it.archivedZxid < Infinity && !isStopped && !isShort(it))
    return 'although the backups have not archived it'
  if (!isRetained(it)) {
    if (isDisputed) return isShort(it) ? undefined : 'during a dispute, without a shortage'
    const isEarly = purgesEarly(retention) || (it.archivedZxid < Infinity && isShort(it))
    const isDue = it.isPurgeDue || isStopped || isEarly || file.repair > 0
    return isDue ? undefined : 'before a purge is due'
  }
  if (!purgesEarly(retention)) return 'although it is retained and early purging is off'
  if (isDisputed) return 'although it is retained and its data is disputed'
  if (sizeOf(only(files, ...undoKinds)) > 0 && isShort(it)) return 'before the files for an undo'
  const isFallback = file === only(files, 'snapshot').at(-2) && file.damage() === undefined
  if (isFallback && !it.isCopying && (isStopped ? !it.isStored : it.hasOpenFinding))
    return 'and relies on one doubtful snapshot'
  if ((isFallback || file.kind === 'log') && isShort(it) && !it.isCritical)
    return 'as a last resort, although its next snapshot would come in time'
  const isBlind = file.kind === 'snapshot' && it.verifiedZxid <= file.zxid
  return needProblem(it) ?? (isBlind ? 'without having read a later snapshot back' : undefined)
}

function isRetained(it: FileRemoved): boolean {
  const { file, files, retention } = it
  if (file.kind === 'log') return !it.isStopped && shortensJournal(it)
  const others = only(files, file.kind)
  if (file.repair > 0)
    return new Set(others.map(({ repair }) => repair).filter((n) => n > file.repair)).size < 2
  const newer = others.filter((one) => one.zxid > file.zxid && one.damage() !== 'evident')
  return file.damage() === undefined && newer.length < Math.max(retention.snapRetainCount, 3)
}

function derivedProblem(it: FileRemoved): string | undefined {
  const { file, files } = it
  if (undoKinds.includes(file.kind))
    return it.isStopped && !isForeign(it) ? needProblem(it) : undefined
  if (file.kind === 'damaged')
    return files.some(({ repair }) => repair > file.repair) ? undefined : 'and forgets a repair'
  if (!it.isStopped) return 'although it is in use'
  return file.kind === 'journal' ? needProblem(it) : undefined
}

function needProblem(it: FileRemoved): string | undefined {
  if (!isShort(it)) return `without need: it is retained, and ${it.freeBytes} bytes are free`
  const keptZxid = only(it.files, 'snapshot').at(-keptCountOf(it))?.zxid ?? 0
  const freeBytesMax = it.spaceBytes - sizeOf(ledgerFrom(it.files, keptZxid))
  if (it.wantedBytes === 0 || freeBytesMax >= it.wantedBytes) return undefined
  return `in vain: at most ${freeBytesMax} of ${it.wantedBytes} bytes can be free`
}

/** The snapshots that no shortage takes. */
function keptCountOf({ retention, isDamaged, isStopped, isStored }: FileRemoved): number {
  if (isDamaged || retention.purgeIntervalMs === 0) return Infinity
  if (!purgesEarly(retention)) return retention.snapRetainCount
  return isStopped && !isStored ? 2 : 1
}

/** A running server wants room for one more copy, or two with partitions, and a quarter of the remaining space. */
function isShort(it: FileRemoved): boolean {
  const { freeBytes, usedBytes, copyBytes } = it
  if (it.isStopped) return it.isCopying || it.isForOtherCopy === true || freeBytes < it.wantedBytes
  const spareBytes = Math.max(freeBytes + usedBytes - (it.isStored ? 0 : 2 * copyBytes), 0)
  return freeBytes < (it.isPartitioned ? 2 : 1) * copyBytes + spareBytes / 4
}

/** A file for an undo that is ahead of the recovered tree shows that all belong to a history which has been replaced. */
function isForeign({ file, undoZxid, recoveredZxid, journalZxid }: FileRemoved): boolean {
  return undoKinds.includes(file.kind) && undoZxid > recoveredZxid && journalZxid === undefined
}

/** With ample space, an undo keeps a snapshot from before the changes that it can reach, and the logs after it. */
function undoProblem(it: FileRemoved, atUs: number): string | undefined {
  const { file, files, journalZxid } = it
  if (it.isMoved || it.isCopying || it.isStored || it.freeBytes < Infinity) return undefined
  if (journalZxid === undefined) {
    const isOwn = undoKinds.includes(file.kind) && !isForeign(it)
    return isOwn ? 'although it is of its own history' : undefined
  }
  if (sizeOf(only(files, 'undo-1/log')) > undoLogBytesMax) return undefined
  const expiredUs = atUs - undoAgeMsMax * usPerMs
  const bases = only(files, 'snapshot', 'undo-1/snapshot').filter(
    ({ zxid, seenAtUs }) => zxid <= journalZxid || seenAtUs < expiredUs,
  )
  const base = bases.at(-1)
  if (base === undefined || base.damage() !== undefined) return undefined
  const needed = logsAfter(only(files, 'log', 'undo-1/log'), base.zxid)
  if (bases.length === 1) needed.push(base)
  return needed.includes(file) ? 'although an undo needs it' : undefined
}
