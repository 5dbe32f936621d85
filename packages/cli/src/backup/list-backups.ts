/** `quorate backup --list`: the scheduled backups in a directory or a bucket, as their manifests describe them. */
import { readdirSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { describeRanges, timeRangesOf } from '@quorate/backup/restore/restorable-times'
import { toolDisk } from '@quorate/data-tools/files/tool-disk'
import { formatTime } from '@quorate/protocol/platform/message-parts'
import { snapshotName } from '@quorate/log/disk/data-directories'
import { printableJson } from '@quorate/log/tools/printable-text'
import {
  archivedLogDirectory,
  findBackups,
  lacksLogFiles,
  type StoredBackup,
} from '@quorate/log/backup/stored-backups'
import { namesIn } from '@quorate/log/directory/inventory'
import { formatZxid } from '@quorate/protocol/txn/zxid'
import { alignedLines } from '../status/columns.ts'
import type { Messages } from '../terminal/messages.ts'
import { printLines, type TextOutput } from '../terminal/text-output.ts'
import { sizeText } from '../traffic/amounts.ts'
import { withMirror } from './bucket-mirror.ts'

/** @returns the exit code */
export function listBackups(
  { location, isJson }: { readonly location: string; readonly isJson: boolean },
  messages: Messages,
  output: TextOutput,
): Promise<number> {
  return withMirror(messages, async (mirror, { say, warn }) => {
    const directory = resolve(await mirror.open(location))
    // A mistyped path must not look like an empty directory.
    readdirSync(directory)
    const found = findBackups(toolDisk, directory)
    const { whole = [], broken = [] } = Object.groupBy(found.backups, ({ path, manifest }) =>
      mirror.has(join(path, snapshotName(manifest.zxid))) ? 'whole' : 'broken',
    )
    for (const problem of found.problems) warn(problem)
    for (const { path } of broken) warn(`Cannot use ${path}: its snapshot is missing.`)
    // The copy of a bucket has no logs.
    for (const { path } of whole.filter(
      (it) => mirror.withUrls(it.path) === it.path && hasLostLogs(it),
    ))
      warn(`${path} has lost a log file, so it cannot restore all the times that it shows.`)
    if (whole.length === 0)
      warn(`${directory} holds no complete scheduled backup. Name the whole quorate.backup.dir.`)
    const groups = Map.groupBy(whole, ({ path }) => mirror.withUrls(dirname(path)))
    const chains = Array.from(groups, ([path, backups]) => ({
      path,
      ranges: timeRangesOf(backups).map(([from, to]) => ({
        from: formatTime(from),
        to: formatTime(to),
      })),
      backups: backups.map(rowOf),
    }))
    if (isJson) printLines(output, [printableJson({ histories: chains })])
    else
      for (const { path, backups } of chains) {
        say(`${path} can restore ${describeRanges(groups.get(path)!)}.`)
        const rows = backups.map((it) => ['', it.name, it.from, it.to, it.zxid, sizeText(it.bytes)])
        printLines(
          output,
          alignedLines([['', 'BACKUP', 'FROM', 'TO', 'ZXID', 'SNAPSHOT'], ...rows]),
        )
      }
    return whole.length > 0 ? 0 : 1
  })
}

function hasLostLogs({ path, manifest }: StoredBackup): boolean {
  return Object.keys(manifest.logFiles ?? {})
    .map(Number)
    .some((group) =>
      lacksLogFiles(manifest, group, namesIn(toolDisk, archivedLogDirectory(path, group))),
    )
}

type Row = Record<'name' | 'from' | 'zxid', string> & { to: string | null; bytes: number }

function rowOf({ path, manifest: { fromMs, untilMs, zxid, bytes } }: StoredBackup): Row {
  const to = untilMs < fromMs ? null : formatTime(untilMs)
  return {
    name: basename(path),
    from: formatTime(fromMs),
    to,
    zxid: `0x${formatZxid(zxid)}`,
    bytes,
  }
}
