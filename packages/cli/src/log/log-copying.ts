/**
 * Copies the good part of a log file. The file itself stays as it is, and nothing is overwritten.
 *
 * Compatibility: `quorate log --recover` ends the copy before a record with a wrong checksum. ZooKeeper's TxnLogToolkit keeps the
 * corrupt record and gives it a new checksum.
 */
import { existsSync, rmSync } from 'node:fs'
import { dirname } from 'node:path'
import { toolDisk } from '@quorate/data-tools/files/tool-disk'
import { rethrow } from '@quorate/log/disk/steps'
import { chopLog, type LogCopy, recoverLog } from '@quorate/log/tools/log-tools'
import { replyOf } from '@quorate/log/disk/background'
import { formatZxid } from '@quorate/protocol/txn/zxid'
import type { LogArguments } from './log-arguments.ts'

/** @throws Error when the destination exists or the copy fails; no partial copy is left */
export async function copyLog(
  path: string,
  { action, output, zxid }: LogArguments,
): Promise<LogCopy> {
  const to = output ?? `${path}.${action === 'chop' ? 'chopped' : 'fixed'}`
  if (existsSync(to)) {
    throw new Error(`${to} already exists. Choose another name for the copy with --output.`)
  }
  try {
    const copy = await replyOf<LogCopy>((done) => {
      if (action === 'chop') chopLog(toolDisk, { path, to, zxid }, done)
      else recoverLog(toolDisk, { path, to }, done)
    })
    toolDisk.syncNames(dirname(to), rethrow)
    return copy
  } catch (error) {
    rmSync(to, { force: true })
    throw error
  }
}

/** Describes what was copied and what was omitted. */
export function copyLines(file: string, copy: LogCopy): readonly string[] {
  const upTo = copy.recordCount === 0 ? '' : ` up to zxid 0x${formatZxid(copy.lastZxid)}`
  const copied = `${file}: ${copy.recordCount} transactions${upTo} copied to ${copy.path}`
  const rest =
    copy.leftOutBytes === 0
      ? 'Nothing was omitted.'
      : `Omitted ${copy.leftOutBytes} bytes, starting at byte ${copy.offset}: ${copy.reason}`
  return [copied, rest]
}

export function copyToJson(file: string, copy: LogCopy): Readonly<Record<string, unknown>> {
  const { path, recordCount, lastZxid, endedBy, offset, leftOutBytes, reason } = copy
  const zxid = recordCount === 0 ? {} : { lastZxid: `0x${formatZxid(lastZxid)}` }
  const end = { endedBy, offset, leftOutBytes, reason }
  return { file, copy: path, transactionCount: recordCount, ...zxid, ...end }
}
