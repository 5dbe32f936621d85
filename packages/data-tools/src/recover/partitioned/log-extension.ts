/** Appends the repairs to the log of a stopped replica, after the transactions that it lacks of its group's best ledger. */
import { rmSync } from 'node:fs'
import { listLogs, versionDirectory } from '@quorate/log/disk/data-directories'
import { LogError } from '@quorate/log/log-error'
import { settleTail } from '@quorate/log/txn-log/torn-tail'
import { unlessThrown } from '@quorate/protocol/platform/if-readable'
import { toolDisk } from '../../files/tool-disk.ts'
import { logAfter, type LoggedTransaction, step, writeLogFile } from '../../history/log-file.ts'
import type { Survivor } from '../survivor.ts'

/** Whether the replica's ledger is the beginning of the best one, and the best replica's log has the rest. */
export function canCatchUp(replica: Survivor, best: Survivor): boolean {
  let reached = replica.ledger.lastZxid
  unlessThrown(() => {
    for (const { zxid } of missingTransactions(replica, best)) reached = zxid
  }, LogError)
  return reached === best.ledger.lastZxid
}

/** Adds one log file. It appears under its name only when it is complete and durable. */
export function extendLog(
  replica: Survivor,
  best: Survivor,
  repairs: readonly LoggedTransaction[],
): void {
  const staging = `${replica.dataLogDir}/recover-log`
  const directory = versionDirectory(replica.dataLogDir)
  rmSync(staging, { recursive: true, force: true })
  toolDisk.makeDirectory(staging)
  writeLogFile(toolDisk, staging, [missingTransactions(replica, best), repairs])
  settle(replica)
  const { name, path } = listLogs(toolDisk, staging)[0]!
  toolDisk.rename(path, `${directory}/${name}`)
  step((done) => toolDisk.syncNames(directory, done))
  rmSync(staging, { recursive: true })
}

/** Truncates a torn record, as the replica's next start would. Only the last log file may end in one. */
function settle({ dataLogDir, ledger }: Survivor): void {
  const logDirectory = versionDirectory(dataLogDir)
  toolDisk.makeDirectory(logDirectory)
  const end = logAfter(toolDisk, logDirectory, ledger.lastZxid).next()
  if (end.done !== true) throw new Error(`${logDirectory} has changed since the plan was made`)
  for (const tail of end.value) step((done) => settleTail(toolDisk, logDirectory, tail, done))
}

/** Yields nothing unless the best replica's log has the replica's last transaction. Each one is valid until the next is read. */
function* missingTransactions(replica: Survivor, best: Survivor): Iterable<LoggedTransaction> {
  const from = replica.ledger.lastZxid
  const to = best.ledger.lastZxid
  if (from === 0 || from >= to) return
  let hasLast = false
  for (const logged of logAfter(toolDisk, versionDirectory(best.dataLogDir), from - 1)) {
    if (hasLast) yield logged
    hasLast ||= logged.zxid === from
    if (!hasLast || logged.zxid >= to) return
  }
}
