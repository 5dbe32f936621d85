/**
 * What the audit log needs of a write request and of its transaction.
 *
 * The record codecs are not used: they refuse null strings, which some clients send for empty ones and which the server accepts.
 */
import { Perms } from '@quorate/protocol/client/acl'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { txnHeaderLength } from '@quorate/protocol/txn/txn-records'
import { isCreate } from '@quorate/tree/prepare/write-request'
import { noResult, resultMarkLength } from '@quorate/tree/apply/txn-op'
import { operationOf } from '../front/operations.ts'
import { RequestView } from '../front/request-view.ts'
import { unlessMalformed } from '../malformed-record.ts'
import type { AuditOperation } from './audit-event.ts'

export interface AuditedRequest {
  readonly operation: AuditOperation
  readonly znode?: string | undefined
  /** One entry per operation of a multi, or one for a single operation. Undefined for an operation that creates no node. */
  readonly znodeTypes?: readonly (string | undefined)[]
  readonly acl?: string
}

/** A transaction, or one operation of a multi. */
export interface AppliedOperation {
  readonly type: number
  readonly znode?: string
  readonly acl?: string
  /** Whether the request has no operation of its own for it, as for the nodes below the path of a removeRecursive. */
  readonly isImplied?: boolean
}

/** Limits the request text kept for the audit log, because it stays in memory until the reply and flow control does not count it. */
export const requestTextLengthMax = 4_096

/** Indexed by the flags of a create request. */
const znodeTypeNames = [
  'persistent',
  'ephemeral',
  'persistent_sequential',
  'ephemeral_sequential',
  'container',
  'persistent_with_ttl',
  'persistent_sequential_with_ttl',
]

const permLetters = [
  [Perms.create, 'c'],
  [Perms.delete, 'd'],
  [Perms.read, 'r'],
  [Perms.write, 'w'],
  [Perms.admin, 'a'],
] as const

/** In any other scheme, including a misspelled one, a password or its hash may follow the first colon. */
const schemesWithoutSecrets: ReadonlySet<string> = new Set(['world', 'ip', 'sasl', 'x509'])

/** @param reader positioned at the request's record. If the record is malformed, only the operation is returned. */
export function readAuditedRequest(operation: AuditOperation, reader: JuteReader): AuditedRequest {
  return { operation, ...unlessMalformed(() => detailsOf(operation, reader)) }
}

function detailsOf(
  operation: AuditOperation,
  reader: JuteReader,
): Omit<AuditedRequest, 'operation'> {
  if (operation === 'reconfig') return {}
  if (operation === 'multiOperation') return { znodeTypes: readZnodeTypes(reader) }
  const znode = shortened(reader.readString() ?? '')
  if (operation === 'create') return { znode, znodeTypes: [readZnodeType(reader)] }
  return operation === 'setAcl' ? { znode, acl: shortened(readAclText(reader)) } : { znode }
}

/** @param reader positioned after the path of a create request */
function readZnodeType(reader: JuteReader): string | undefined {
  reader.skipBuffer()
  readAclText(reader)
  return znodeTypeNames[reader.readInt()]
}

function readZnodeTypes(reader: JuteReader): (string | undefined)[] {
  const types: (string | undefined)[] = []
  for (const view = new RequestView().openAt(OpCode.multi, reader); view.next();)
    types.push(isCreate(view.type) ? znodeTypeNames[view.write!.flags] : undefined)
  return types
}

/** @param reader positioned at a transaction that has been applied, and is therefore well formed */
export function readAppliedOperations(reader: JuteReader): readonly AppliedOperation[] {
  reader.position += txnHeaderLength - 4
  const type = reader.readInt()
  if (type !== OpCode.multi) return [readApplied(type, reader)]
  return Array.from({ length: Math.max(0, reader.readCount()) }, () => {
    const partType = reader.readInt()
    const end = Math.max(0, reader.readInt()) + reader.position
    const part = readApplied(partType, reader)
    const isMarked = partType === OpCode.delete && end - reader.position === resultMarkLength
    const isImplied = isMarked && reader.readInt() === noResult
    reader.position = end
    return isImplied ? { ...part, isImplied } : part
  })
}

function readApplied(type: number, reader: JuteReader): AppliedOperation {
  if (operationOf(type).audit === undefined) return { type }
  const znode = reader.readString() ?? ''
  return type === OpCode.setACL ? { type, znode, acl: readAclText(reader) } : { type, znode }
}

/**
 * `scheme:id:perms` for each entry, without a separator, as Apache ZooKeeper writes it.
 *
 * Compatibility: Apache ZooKeeper logs password hashes. Quorate writes `***` in their place.
 */
function readAclText(reader: JuteReader): string {
  const entries: string[] = []
  for (let count = reader.readCount(); count > 0; count--) {
    const perms = reader.readInt()
    const scheme = reader.readString() ?? ''
    const id = reader.readString() ?? ''
    const shown = schemesWithoutSecrets.has(scheme) ? id : id.replace(/:.*/s, ':***')
    const letters = permLetters.map(([bit, letter]) => ((perms & bit) === 0 ? '' : letter))
    entries.push(`${scheme}:${shown}:${letters.join('')}`)
  }
  return entries.join('')
}

function shortened(text: string): string {
  if (text.length <= requestTextLengthMax) return text
  // Joining makes a copy. A slice would keep the whole text in memory.
  return [text.slice(0, requestTextLengthMax), '...'].join('')
}
