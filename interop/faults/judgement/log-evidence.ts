/** Summarises the transaction logs of a failed run in a few lines, for when only the end of its output is kept. */
import { epochOf, type Zxid } from '@quorate/protocol/txn/zxid'
import { formatZxid, type TxnChronicle } from '@quorate/simulator/history/txn-chronicle'

export interface LogRecords {
  /** The zxids in each server's log after it has stopped, in order. */
  readonly finalLogByServer: ReadonlyMap<string, readonly Zxid[]>
  /** The servers whose logs have contained each transaction at any time. */
  readonly serversByZxid: ReadonlyMap<Zxid, ReadonlySet<string>>
}

export interface Findings {
  readonly chronicle: TxnChronicle
  readonly records: LogRecords
  readonly problems: readonly string[]
}

/** Further transactions that the problems name are left out. */
const describedMax = 6
const epochFactor = 0x1_0000_0000

/** @returns one line per server, one for the uncommitted transactions, and one per transaction that the problems name */
export function describeLogs(findings: Findings): readonly string[] {
  const { chronicle, records, problems } = findings
  const servers = [...records.finalLogByServer].map(
    ([server, zxids]) => `last zxid per epoch on ${server}: ${lastPerEpoch(zxids)}`,
  )
  const uncommitted = [...records.serversByZxid.keys()].filter(
    (zxid) => !chronicle.isCommitted(zxid),
  )
  const named = [...new Set(zxidsIn(problems.join('\n')))]
    .filter((zxid) => records.serversByZxid.has(zxid))
    .slice(0, describedMax)
  return [
    ...servers,
    `last uncommitted zxid per epoch: ${lastPerEpoch(uncommitted.toSorted((a, b) => a - b))}`,
    ...named.map((zxid) => describeTransaction(zxid, findings)),
  ]
}

function lastPerEpoch(zxids: readonly Zxid[]): string {
  const lastByEpoch = new Map(zxids.map((zxid) => [epochOf(zxid), zxid]))
  return [...lastByEpoch.values()].map(formatZxid).join(' ') || 'none'
}

/** The checkers write a zxid as `5:415`, or in decimal if it is a field of a stat. */
function zxidsIn(text: string): readonly Zxid[] {
  return [...text.matchAll(/\b(?:(\d+):(\d+)|\d{10,})\b/g)].map(([whole, epoch, counter]) =>
    epoch === undefined ? Number(whole) : Number(epoch) * epochFactor + Number(counter),
  )
}

function describeTransaction(zxid: Zxid, { chronicle, records }: Findings): string {
  const logged = [...records.serversByZxid.get(zxid)!]
  const kept = logged.filter((server) => records.finalLogByServer.get(server)?.includes(zxid))
  const state = chronicle.isCommitted(zxid) ? 'in the history' : 'not in the history'
  return `${formatZxid(zxid)} is ${state}; logged by ${logged.join(', ')}; kept by ${kept.join(', ') || 'no server'}`
}
