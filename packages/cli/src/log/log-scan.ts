/** Reads one log file and passes its transactions to a visitor. Checksums are always verified. */
import { hasGrown } from '@quorate/data-tools/files/pinned-disk'
import { toolDisk } from '@quorate/data-tools/files/tool-disk'
import { LogError } from '@quorate/log/log-error'
import { LogFileReader } from '@quorate/log/txn-log/log-file-reader'
import type { LogHeader } from '@quorate/log/txn-log/log-format'
import type { LogTail } from '@quorate/log/txn-log/torn-tail'
import { JuteError } from '@quorate/protocol/jute/jute-error'
import type { Zxid } from '@quorate/protocol/txn/zxid'

export interface LogVisitor {
  header?(header: LogHeader): void
  /** Receives a transaction. `bytes` is valid only during the call. Throws JuteError if the transaction is invalid. */
  transaction(bytes: Uint8Array, zxid: Zxid): void
}

export interface LogScan {
  readonly file: string
  readonly transactionCount: number
  /** −1 if there are no transactions. */
  readonly firstZxid: Zxid
  readonly lastZxid: Zxid
  /** The problem after the last valid transaction. Undefined if the file ends there or only zeros follow. */
  readonly problem: LogProblem | undefined
}

export interface LogProblem {
  /** `torn`: an incomplete write left by a crash, which does not prevent a server from starting. `damaged` does prevent it. */
  readonly kind: 'torn' | 'damaged'
  readonly offset: number
  /** Includes the file and the offset. */
  readonly message: string
}

/**
 * Compatibility: `quorate log` stops at a record with a wrong checksum. ZooKeeper's TxnLogToolkit prints the record and continues.
 * @throws Error when the file cannot be read
 */
export function scanLog(file: string, visitor: LogVisitor): LogScan {
  let transactionCount = 0
  let firstZxid = -1
  let lastZxid = -1
  let reader: LogFileReader | undefined
  const end = (problem: LogProblem | undefined): LogScan => {
    return { file, transactionCount, firstZxid, lastZxid, problem }
  }
  try {
    reader = new LogFileReader(toolDisk, file)
    if (reader.header !== undefined) visitor.header?.(reader.header)
    while (reader.next()) {
      visitor.transaction(reader.bytes.subarray(reader.start, reader.end), reader.zxid)
      if (transactionCount++ === 0) firstZxid = reader.zxid
      lastZxid = reader.zxid
    }
    return end(tailProblem(reader.tail!))
  } catch (error) {
    if (error instanceof LogError) {
      return end({ kind: 'damaged', offset: error.offset ?? 0, message: error.message })
    }
    if (!(error instanceof JuteError) || reader === undefined) throw error
    const { offset, zxid } = reader
    const found = `the record of zxid 0x${zxid.toString(16)} has a correct checksum but is not a valid transaction`
    const message = `${file} at byte ${offset}: ${found}: ${error.message}`
    return end({ kind: 'damaged', offset, message })
  } finally {
    reader?.close()
  }
}

function tailProblem(tail: LogTail) {
  const { kind, file, offset, reason, discardedBytes } = tail
  if (kind === 'clean' || kind === 'padding' || hasGrown(tail)) return undefined
  const place = `${file} at byte ${offset}: ${reason}`
  const message =
    kind === 'torn'
      ? `${place}. The last ${discardedBytes} bytes may be an incomplete write, which a server truncates at startup.`
      : `${place}. Run "quorate log --recover" to copy the transactions before the damage.`
  return { kind, offset, message }
}
