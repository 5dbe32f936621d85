/** The transactions in one survivor's log that come after the last zxid common to all survivors. */
import { listLogs, versionDirectory } from '@quorate/log/disk/data-directories'
import { LogFileReader } from '@quorate/log/txn-log/log-file-reader'
import { isSuccessor } from '@quorate/log/txn-log/log-format'
import { indexAt } from '@quorate/log/directory/inventory'
import { OpCode, opName } from '@quorate/protocol/client/op-code'
import { decode } from '@quorate/protocol/jute/codec'
import { txn as txnCodec, type TxnBody } from '@quorate/protocol/txn/txn-records'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { toolDisk } from '../files/tool-disk.ts'
import type { Survivor } from './survivor.ts'

export interface UniqueTransactions {
  readonly serverId: number
  readonly count: number
  readonly firstZxid: Zxid
  readonly lastZxid: Zxid
  /** The first transactions, up to the listing limit. */
  readonly listed: readonly ListedTransaction[]
  /** False if earlier transactions exist only in a snapshot and are not counted. */
  readonly isComplete: boolean
}

export interface ListedTransaction {
  readonly zxid: Zxid
  readonly timeMs: number
  readonly type: string
  /** The affected paths. A multi or a closeSession may have several. */
  readonly paths: readonly string[]
}

const pathsMax = 10

/** The survivor's transactions after `common`; undefined if there are none. */
export function transactionsAfter(
  { serverId, dataLogDir, ledger }: Survivor,
  common: Zxid,
  listedMax: number,
): UniqueTransactions | undefined {
  if (ledger.lastZxid <= common) return undefined
  const listed: ListedTransaction[] = []
  let count = 0
  let firstZxid = ledger.lastZxid
  for (const record of recordsAfter(versionDirectory(dataLogDir), common, ledger.lastZxid)) {
    if (count === 0) firstZxid = record.zxid
    count++
    if (listed.length < listedMax)
      listed.push(summaryOf(record.bytes.subarray(record.start, record.end)))
  }
  const isComplete = count > 0 && isSuccessor(common, firstZxid)
  return { serverId, count, firstZxid, lastZxid: ledger.lastZxid, listed, isComplete }
}

/** Each record is valid until the next one is read. Damage in an old file that the server no longer reads ends only that file. */
function* recordsAfter(directory: string, common: Zxid, last: Zxid): Iterable<LogFileReader> {
  const files = listLogs(toolDisk, directory)
  // The files of Apache ZooKeeper can repeat each other's records.
  let zxid = common
  for (const { path } of files.slice(indexAt(files, common + 1))) {
    const reader = new LogFileReader(toolDisk, path)
    try {
      while (reader.next() && reader.zxid <= last) {
        if (reader.zxid <= zxid) continue
        zxid = reader.zxid
        yield reader
      }
    } finally {
      reader.close()
    }
  }
}

function summaryOf(bytes: Uint8Array): ListedTransaction {
  const { header, body } = decode(txnCodec, bytes)
  return {
    zxid: header.zxid,
    timeMs: header.time,
    type: opName(body.type) ?? String(body.type),
    paths: pathsOf(body).slice(0, pathsMax),
  }
}

function pathsOf(body: TxnBody): readonly string[] {
  if ('path' in body) return [body.path]
  if (body.type === OpCode.closeSession) return body.paths2Delete ?? []
  return 'txns' in body ? body.txns.flatMap(pathsOf) : []
}
