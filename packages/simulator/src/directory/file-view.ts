/** The simulator's own model of a data directory. It shares no code with the product's inventory or rule of removal. */
import type { Zxid } from '@quorate/protocol/txn/zxid'

export interface RetentionSettings {
  readonly snapRetainCount: number
  readonly purgeIntervalMs: number
  readonly purgeSizeBytes: number
}

export interface FileView {
  readonly path: string
  /** The path without its numbers, such as `log`, `undo-1/snapshot`, `damaged.log` or `snapshot.tmp`. */
  readonly kind: string
  readonly zxid: Zxid
  readonly repair: number
  readonly seenAtUs: number
  bytes(): number
  /** `hidden` damage shows only when the whole file is read. */
  damage(): 'hidden' | 'evident' | undefined
}

/** It stands for the mebibyte of production. */
export const unitBytes = 4_096
/** The last files of a small tree are worth removing only by a smaller unit, which crowded runs draw. */
export const smallUnitScale: number = 1 / 16
/** The least at which a server limits its logs for an undo. It stands for 8 GiB. */
export const undoLogBytesMax: number = 8_192 * smallUnitScale * unitBytes
/** The free space with which a server resumes its writes. */
export const resumeBytes: number = 16 * unitBytes
/** Files are kept for an undo only this long, because more would slow a run down. */
export const undoAgeMsMax = 1_500

export function parsePath(path: string): Pick<FileView, 'path' | 'kind' | 'zxid' | 'repair'> {
  const name = path.replace(/^\/(data|txlog)\/(version-2\/|store\/tree\.1\/)?/, '')
  return {
    path,
    kind: name.startsWith('changes/') ? 'journal' : name.replaceAll(/\.[\da-f]+\b/g, ''),
    zxid: Number.parseInt(/\.([\da-f]+)$/.exec(name)?.[1] ?? '0', 16),
    repair: Number(/^damaged\.(\d+)/.exec(name)?.[1] ?? 0),
  }
}

export function only(files: readonly FileView[], ...kinds: readonly string[]): FileView[] {
  return files.filter(({ kind }) => kinds.includes(kind))
}

export function sizeOf(files: readonly FileView[]): number {
  return files.reduce((sum, file) => sum + file.bytes(), 0)
}

export function purgesEarly({ purgeIntervalMs, purgeSizeBytes }: RetentionSettings): boolean {
  return purgeIntervalMs > 0 && purgeSizeBytes > 0
}

/** The snapshots, or the markers of checkpoints, from which a server could recover. */
export function basesOf(files: readonly FileView[], isStored: boolean): FileView[] {
  const checkpoints = new Set(only(files, 'checkpoint').map(({ zxid }) => zxid))
  return only(files, 'snapshot').filter(
    (file) => file.damage() === undefined && (!isStored || checkpoints.has(file.zxid)),
  )
}

/** The logs that may hold a transaction after this one. */
export function logsAfter(logs: readonly FileView[], zxid: Zxid): FileView[] {
  return logs.filter((_, at) => (logs[at + 1]?.zxid ?? Infinity) > zxid + 1)
}

/** The snapshots and logs from this zxid on. */
export function ledgerFrom(files: readonly FileView[], zxid: Zxid): FileView[] {
  const snapshots = only(files, 'snapshot', 'checkpoint').filter((file) => file.zxid >= zxid)
  return [...snapshots, ...logsAfter(only(files, 'log'), zxid)]
}
