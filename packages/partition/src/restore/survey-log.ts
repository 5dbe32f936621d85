/** Reads all log files of one replica, and divides them into spans at each gap, damage or recovery. */
import { listLogs } from '@quorate/log/disk/data-directories'
import type { Disk } from '@quorate/log/disk/disk'
import { LogError } from '@quorate/log/log-error'
import { TxnLogReader } from '@quorate/log/txn-log/txn-log-reader'
import { JuteError } from '@quorate/protocol/jute/jute-error'
import { isRecoveredBetween, LogSpan, type SpanOptions } from './log-span.ts'

export function surveyLog(disk: Disk, folder: string, options: SpanOptions): LogSpan[] {
  const spans: LogSpan[] = []
  for (const file of listLogs(disk, folder)) {
    if (file.zxid <= (spans.at(-1)?.last ?? -1)) continue
    const reader = new TxnLogReader({ disk, directory: folder, after: file.zxid - 1 })
    let span: LogSpan | undefined
    try {
      while (reader.next()) {
        if (span === undefined || isRecoveredBetween(span.last, reader.zxid))
          spans.push((span = new LogSpan(folder, options)))
        span.add(reader.bytes, reader.start, reader.end)
      }
      break
    } catch (error) {
      if (!(error instanceof LogError || error instanceof JuteError)) throw error
      // The rest of a LogError is advice for a server's own data directory.
      if (span !== undefined) span.problem = error.message.split(/\. (?=[A-Z])/)[0]
    } finally {
      reader.close()
    }
  }
  return spans.filter(({ count }) => count > 0)
}
