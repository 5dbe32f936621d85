/**
 * The file that `quorate export` writes and `quorate import` reads. It is one JSON object, in which each node follows its parent:
 *
 *     {"format":"quorate-export","version":3,"root":"/app","nodes":[
 *     {"path":"/app","data":"text","version":4,"sequence":7,"acl":[{"scheme":"world","id":"anyone","perms":"cdrwa"}]},
 *     {"path":"/app/a","dataBase64":"AP8=","type":"ttl","ttl":60000}
 *     ]}
 *
 * Nodes have `sequence` since version 2, and `version` since version 3.
 */
import type { Acl, ZooKeeper } from '@quorate/client'
import { dataFields } from '@quorate/client/node/json-fields'
import { permLetters, permsText } from '@quorate/client/nodes/perms-text'
import { printableJson } from '@quorate/log/tools/printable-text'
import { ttlMax } from '@quorate/protocol/client/create-mode'
import { checkedPath } from '@quorate/protocol/client/checked-path'
import { sequenceMax } from '@quorate/tree/prepare/sequential-path'

export type Client = ZooKeeper<'bytes'>

export const formatName = 'quorate-export'
export const formatVersion = 3
/** An import keeps all paths in memory to validate the file. */
export const nodeCountMax = 5_000_000

export interface ExportedNode {
  readonly path: string
  readonly data: Uint8Array | null
  /** Undefined if the file has none. */
  readonly acl: readonly Acl[] | undefined
  readonly type: 'persistent' | 'container' | 'ttl'
  readonly ttl?: number | undefined
  readonly version?: number | undefined
  /** The number of its next sequential child. Default 0. */
  readonly sequence?: number | undefined
}

const nodeFields = ['path', 'data', 'dataBase64', 'type', 'ttl', 'version', 'sequence', 'acl']
const allPerms = 31

export function headLine(root: string): string {
  return `{"format":"${formatName}","version":${formatVersion},"root":${printableJson(root)},"nodes":[`
}

/** Encodes the nodes of one export. Neighbours mostly have the same ACL, which is then encoded once. */
export class NodeEncoder {
  #acl: readonly Acl[] = []
  #aclJson = '[]'

  toJson({ path, data, acl, type, ttl, version = 0, sequence = 0 }: ExportedNode): string {
    const json = printableJson({
      path,
      ...dataFields(data, 'data'),
      type: type === 'persistent' ? undefined : type,
      ttl,
      version: version === 0 ? undefined : version,
      sequence: sequence > 0 ? sequence : undefined,
    })
    return acl === undefined ? json : `${json.slice(0, -1)},"acl":${this.#aclToJson(acl)}}`
  }

  #aclToJson(acl: readonly Acl[]): string {
    const isSame =
      acl.length === this.#acl.length &&
      this.#acl.every(({ perms, id }, at) => {
        const other = acl[at]!
        return perms === other.perms && id.scheme === other.id.scheme && id.id === other.id.id
      })
    if (isSame) return this.#aclJson
    this.#acl = acl
    return (this.#aclJson = printableJson(
      acl.map(({ id, perms }) => ({
        scheme: id.scheme,
        id: id.id,
        perms: (perms & ~allPerms) === 0 ? permsText(perms) : perms,
      })),
    ))
  }
}

/** @throws Error that says which field is wrong */
export function nodeFromJson(value: unknown): ExportedNode {
  const fields = fieldsOf(value, nodeFields)
  const { type = 'persistent', ttl, version = 0, sequence = 0, acl } = fields
  const path = checkedPath('path', fields['path'])
  if (type !== 'persistent' && type !== 'container' && type !== 'ttl')
    throw new Error('"type" must be "persistent", "container" or "ttl"')
  const isTtl = typeof ttl === 'number' && Number.isInteger(ttl) && ttl >= 1 && ttl <= ttlMax
  if (type === 'ttl' ? !isTtl : ttl !== undefined)
    throw new Error(
      `"ttl" goes with the type "ttl", and must be a whole number from 1 to ${ttlMax}`,
    )
  if (typeof version !== 'number' || version !== (version | 0))
    throw new Error('"version" must be a signed 32-bit integer')
  if (typeof sequence !== 'number' || sequence !== (sequence & sequenceMax))
    throw new Error(`"sequence" must be a whole number from 0 to ${sequenceMax}`)
  if (acl !== undefined && !(Array.isArray(acl) && acl.length > 0))
    throw new Error('"acl" must be a list with at least one entry')
  return {
    path,
    data: dataOf(fields),
    type,
    ttl: isTtl ? ttl : undefined,
    version,
    sequence,
    acl: acl?.map(aclEntryOf),
  }
}

/** Unknown fields are refused, since a misspelt "acl" would leave a node open. */
export function fieldsOf(
  value: unknown,
  names: readonly string[],
): Readonly<Record<string, unknown>> {
  if (typeof value !== 'object' || value === null || Array.isArray(value))
    throw new Error(`expected an object with the fields ${names.join(', ')}`)
  const unknown = Object.keys(value).find((name) => !names.includes(name))
  if (unknown === undefined) return value as Record<string, unknown>
  throw new Error(`unknown field "${unknown.slice(0, 40)}"; expected ${names.join(', ')}`)
}

/** Whether the server keeps this node for itself. */
export function isSystemPath({ chroot }: { readonly chroot: string }, path: string): boolean {
  return /^\/zookeeper(\/|$)/.test(chroot + path)
}

function dataOf({ data, dataBase64 }: Readonly<Record<string, unknown>>): Uint8Array | null {
  if (dataBase64 === undefined) {
    if (data === null) return null
    if (typeof data === 'string' && !/\p{Cs}/u.test(data)) return Buffer.from(data)
    throw new Error('"data" must be a valid Unicode string or null, unless there is "dataBase64"')
  }
  if (data !== undefined) throw new Error('use only one of "data" and "dataBase64"')
  const bytes = Buffer.from(typeof dataBase64 === 'string' ? dataBase64 : '', 'base64')
  if (bytes.toString('base64') !== dataBase64)
    throw new Error('"dataBase64" is not valid, padded base64')
  return bytes
}

function aclEntryOf(value: unknown): Acl {
  const { scheme, id, perms } = fieldsOf(value, ['scheme', 'id', 'perms'])
  if (typeof scheme !== 'string' || scheme === '' || typeof id !== 'string')
    throw new Error('an ACL entry needs the strings "scheme" and "id"')
  if (scheme === 'world' && id !== 'anyone')
    throw new Error('the only id of the scheme "world" is "anyone"')
  if (scheme === 'digest' && !/^[^:]*:[^:]/.test(id))
    throw new Error('a digest id must have the form user:hash')
  if (typeof perms === 'number' && perms === (perms | 0)) return { perms, id: { scheme, id } }
  if (typeof perms !== 'string' || !/^[cdrwa]*$/.test(perms))
    throw new Error('"perms" must consist of the letters c, d, r, w and a')
  let bits = 0
  for (const [letter, bit] of permLetters) if (perms.includes(letter)) bits |= bit
  return { perms: bits, id: { scheme, id } }
}
