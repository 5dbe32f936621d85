/** Values, Stats and changes as JSON, in the one form that the commands and the HTTP API share. */
import { isUtf8 } from 'node:buffer'
import type { Stat } from '@quorate/protocol/client/stat'
import type { StreamedChange } from '../changes/change-stream.ts'
import type { HistoryEntry } from '../changes/node-history.ts'

export function isText(bytes: Buffer): boolean {
  return isUtf8(bytes) && !bytes.includes(0)
}

/** Text goes in the field `name`, and anything else in `nameBase64`. */
export function dataFields(data: Uint8Array | null, name: string): object {
  if (data === null) return { [name]: data }
  const bytes = Buffer.from(data.buffer, data.byteOffset, data.length)
  return isText(bytes)
    ? { [name]: bytes.toString() }
    : { [`${name}Base64`]: bytes.toString('base64') }
}

/** The names are those of `quorate snapshot --json`. 64-bit numbers are strings, since many JSON parsers would round them. */
export function statFields(stat: Stat): object {
  return {
    version: stat.version,
    cversion: stat.cversion,
    aversion: stat.aversion,
    czxid: hex(stat.czxid),
    mzxid: hex(stat.mzxid),
    pzxid: hex(stat.pzxid),
    ctimeMs: stat.ctime,
    mtimeMs: stat.mtime,
    ephemeralOwner: hex(stat.ephemeralOwner),
    dataLength: stat.dataLength,
    numChildren: stat.numChildren,
  }
}

/** A line of `quorate watch --json`, or an event of `/v1/changes`. */
export function changeFields(change: StreamedChange<Uint8Array | null>): object {
  const { type, path, value, cursor, zxid, endsTransaction, stat } = change
  if (type === 'ready' || type === 'progress') return { type, path, cursor }
  return {
    type: type === 'existing' ? 'initial' : type,
    path,
    ...(value === undefined ? {} : dataFields(value, 'value')),
    cursor,
    zxid: hex(zxid),
    endsTransaction,
    ...(change.isForgotten && { forgotten: true }),
    ...(stat === undefined ? { unreadable: true } : statFields(stat)),
  }
}

export function historyFields(entry: HistoryEntry<Uint8Array | null>): object {
  const { type, zxid, timeMs, value, stat, sessionId, address, identities } = entry
  return {
    type,
    zxid: hex(zxid),
    timeMs,
    ...(value === undefined ? {} : dataFields(value, 'value')),
    ...(entry.isValueMissing ? { valueMissing: true } : {}),
    ...(entry.isForgotten && { forgotten: true }),
    ...(stat === undefined ? { unreadable: true } : statFields(stat)),
    ...(sessionId === undefined ? {} : { session: hex(sessionId) }),
    ...(address === undefined ? {} : { address }),
    ...(identities.length === 0 ? {} : { identities }),
  }
}

export function hex(value: number | bigint): string {
  return `0x${BigInt.asUintN(64, BigInt(value)).toString(16)}`
}
