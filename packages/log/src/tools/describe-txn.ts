/** Formats a transaction as a line like that of Apache ZooKeeper's TxnLogToolkit, or as an object for JSON. */
import type { Acl } from '@quorate/protocol/client/acl'
import { OpCode, opName } from '@quorate/protocol/client/op-code'
import { decode } from '@quorate/protocol/jute/codec'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import { fromUint8Array } from 'js-base64'
import { countPageEntries, type PartitionTxn } from '@quorate/protocol/txn/partition-txn'
import { type Txn, txn as txnCodec, type TxnBody } from '@quorate/protocol/txn/txn-records'
import { formatSessionId, formatZxid } from '@quorate/protocol/txn/zxid'
import { printableText } from './printable-text.ts'

/**
 * `<time> session 0x… cxid 0x… zxid 0x… <type> <record>`
 *
 * Compatibility: ZooKeeper's TxnLogToolkit prints values and the records of a multi as raw bytes, and breaks the line
 * inside an ACL. `quorate log` prints one line per transaction and escapes line breaks and control characters.
 *
 * @param formatTime formats milliseconds since 1970 in the local format
 */
export function describeTxn(bytes: Uint8Array, formatTime: (timeMs: number) => string): string {
  const { header, body } = decode(txnCodec, bytes)
  const cxid = (header.cxid >>> 0).toString(16)
  const start = `${formatTime(header.time)} session ${formatSessionId(header.clientId)} cxid 0x${cxid}`
  return `${start} zxid 0x${formatZxid(header.zxid)} ${typeName(body)} ${printableText(describeBody(body))}`
}

/** The transaction as plain JSON values: IDs as hex text, data in base64. */
export function txnToJson(bytes: Uint8Array): Readonly<Record<string, unknown>> {
  const txn: Txn = decode(txnCodec, bytes)
  const { header, digest } = txn
  return {
    zxid: `0x${formatZxid(header.zxid)}`,
    session: formatSessionId(header.clientId),
    cxid: header.cxid,
    timeMs: header.time,
    ...bodyToJson(txn.body),
    ...(digest && { digest: `0x${BigInt.asUintN(64, digest.treeDigest).toString(16)}` }),
  }
}

function bodyToJson(body: TxnBody): Record<string, unknown> {
  const { type, ...rest } = body
  const json: Record<string, unknown> = { type: opName(type), ...rest }
  if ('data' in body) json['data'] = body.data === null ? null : fromUint8Array(body.data)
  if (body.type === OpCode.partition) {
    json['cleanUp'] = formatSessionId(body.cleanUp)
    json['page'] = body.page === null ? null : fromUint8Array(body.page)
  }
  if ('txns' in body) json['txns'] = body.txns.map(bodyToJson)
  return json
}

function describeBody(body: TxnBody): string {
  switch (body.type) {
    case OpCode.createSession:
      return String(body.timeOut)
    case OpCode.closeSession:
      return `v{${(body.paths2Delete ?? []).map((path) => `'${path}`).join(',')}}`
    case OpCode.create:
    case OpCode.create2:
      return fields(body.path, body.data, body.acl, body.ephemeral, body.parentCVersion)
    case OpCode.createContainer:
      return fields(body.path, body.data, body.acl, body.parentCVersion)
    case OpCode.createTTL:
      return fields(body.path, body.data, body.acl, body.parentCVersion, body.ttl)
    case OpCode.delete:
    case OpCode.deleteContainer:
      return `'${body.path}`
    case OpCode.setData:
    case OpCode.reconfig:
      return fields(body.path, body.data, body.version)
    case OpCode.setACL:
      return `'${body.path},v{${(body.acl ?? []).map((one) => `s{${describeAcl(one)}}`).join(',')}},${body.version}`
    case OpCode.check:
      return fields(body.path, body.version)
    case OpCode.error:
      return String(body.err)
    case OpCode.partition:
      return describePartition(body)
    default:
      return body.txns.map((one) => `${typeName(one)}:${describeBody(one)}`).join(';')
  }
}

function describePartition(body: PartitionTxn): string {
  const parts = body.changes.map(({ key, json }) => `${key}=${json ?? 'deleted'}`)
  if (body.page !== null) parts.push(`import ${countPageEntries(body.page)} into ${body.unit}`)
  if (body.purgeCount > 0) parts.push(`purge ${body.purgeCount} of ${body.unit}`)
  if (body.cleanUp !== 0n) parts.push(`clean up ${formatSessionId(body.cleanUp)}`)
  return [...parts, `offset 0x${body.zxidOffset.toString(16)}`].join(';')
}

type Field = string | number | boolean | Uint8Array | readonly Acl[] | null | undefined

function fields(...values: readonly Field[]): string {
  return values.map(describeField).join(',')
}

function describeField(value: Field): string {
  if (value === null || value === undefined) return ''
  if (value instanceof Uint8Array) return utf8Decode(value)
  if (typeof value !== 'object') return String(value)
  return `[${value.map(describeAcl).join(',')}]`
}

function describeAcl({ perms, id }: Acl): string {
  return `${perms},s{'${id.scheme},'${id.id}}`
}

/** Apache ZooKeeper spells the type `createTtl`. */
function typeName(body: TxnBody): string {
  return body.type === OpCode.createTTL ? 'createTtl' : (opName(body.type) ?? String(body.type))
}
