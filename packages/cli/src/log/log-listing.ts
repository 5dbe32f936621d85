/** Prints a log file as text or JSON lines, or only verifies it. */
import { formatTime } from '@quorate/protocol/platform/message-parts'
import { describeTxn, txnToJson } from '@quorate/log/tools/describe-txn'
import { printableJson, printableText } from '@quorate/log/tools/printable-text'
import { decode } from '@quorate/protocol/jute/codec'
import { txn } from '@quorate/protocol/txn/txn-records'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { TextOutput } from '../terminal/text-output.ts'
import { isSelected, type LogFilter } from './log-filter.ts'
import { type LogScan, scanLog } from './log-scan.ts'

export interface Listing {
  /** Undefined lists every transaction. */
  readonly filter: LogFilter | undefined
  /** Whether the output names the file, because there are several. */
  readonly namesFile: boolean
}

/** Prints transactions as Apache's TxnLogToolkit does. With a filter, it prints nothing about a file that has no match. */
export function listLog(file: string, output: TextOutput, listing: Listing): LogScan {
  const { filter } = listing
  let isNamed = !listing.namesFile
  const print = (text: string): void => {
    if (!isNamed) output.line(`==> ${printableText(file)} <==`)
    isNamed = true
    output.line(text)
  }
  const scan = scanLog(file, {
    header({ dbId, version }) {
      const format = `txnlog format version ${version}`
      if (filter === undefined)
        print(`ZooKeeper Transactional Log File with dbid ${dbId} ${format}`)
    },
    transaction(bytes) {
      if (filter === undefined || isSelected(bytes, filter)) print(describeTxn(bytes, formatTime))
    },
  })
  if (scan.problem === undefined && filter === undefined)
    print(`EOF reached after ${scan.transactionCount} txns.`)
  return scan
}

/** Prints one JSON object per transaction. */
export function listLogAsJson(
  file: string,
  output: TextOutput,
  { filter, namesFile }: Listing,
): LogScan {
  return scanLog(file, {
    transaction(bytes) {
      if (filter !== undefined && !isSelected(bytes, filter)) return
      const json = txnToJson(bytes)
      const time = formatTime(json['timeMs'] as number)
      output.line(printableJson({ ...json, time, ...(namesFile && { file }) }))
    },
  })
}

/**
 * Compatibility: `quorate log` prints times in UTC with milliseconds, as `--to-time` reads them. ZooKeeper's TxnLogToolkit prints local
 * times without milliseconds.
 */

/** Prints one line about the file. */
export function verifyLog(file: string, output: TextOutput, wantsJson: boolean): LogScan {
  const scan = scanLog(file, { transaction: (bytes) => void decode(txn, bytes) })
  output.line(wantsJson ? printableJson(scanToJson(scan)) : scanText(scan))
  return scan
}

function scanText({ file, transactionCount, firstZxid, lastZxid, problem }: LogScan): string {
  const range = transactionCount === 0 ? '' : `, zxid ${hex(firstZxid)} to ${hex(lastZxid)}`
  return `${printableText(file)}: ${transactionCount} transactions${range}, ${problem?.kind ?? 'whole'}`
}

function scanToJson({ file, transactionCount, firstZxid, lastZxid, problem }: LogScan) {
  const zxids = transactionCount === 0 ? {} : { firstZxid: hex(firstZxid), lastZxid: hex(lastZxid) }
  const { kind: state = 'whole', ...place } = problem ?? {}
  return { file, transactionCount, ...zxids, state, ...place }
}

function hex(zxid: Zxid): string {
  return `0x${zxid.toString(16)}`
}
