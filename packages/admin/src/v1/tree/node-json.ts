/** Converts values, Stats and ACLs to and from their JSON form. */
import { isUtf8 } from 'node:buffer'
import { unless } from '@quorate/client/zookeeper-error'
import { type Acl, Perms } from '@quorate/protocol/client/acl'
import type { Stat } from '@quorate/protocol/client/stat'
import { formatZxid } from '@quorate/protocol/txn/zxid'
import {
  type AclEntry,
  type NodeState,
  type NodeStat,
  type NodeValue,
  permissionSchema,
} from '../contract/nodes.ts'
import type { UserClient } from '../users/user-client.ts'

export function bufferOf(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
}

/** Text is valid UTF-8 without control characters other than tab and line breaks. */
export function valueJson(bytes: Uint8Array | null): NodeValue {
  if (bytes === null) return null
  const text = isUtf8(bytes) ? bufferOf(bytes).toString() : undefined
  return text === undefined || /[^\P{Cc}\t\n\r]/u.test(text)
    ? { encoding: 'base64', data: bufferOf(bytes).toString('base64') }
    : { encoding: 'utf8', data: text }
}

export function valueBytes(value: NodeValue): Uint8Array | null {
  return value === null ? null : Buffer.from(value.data, value.encoding)
}

export function statJson(stat: Stat): NodeStat {
  return {
    czxid: `0x${formatZxid(stat.czxid)}`,
    mzxid: `0x${formatZxid(stat.mzxid)}`,
    pzxid: `0x${formatZxid(stat.pzxid)}`,
    ctime: stat.ctime,
    mtime: stat.mtime,
    version: stat.version,
    cversion: stat.cversion,
    aversion: stat.aversion,
    ephemeralOwner: stat.ephemeralOwner === 0n ? null : `0x${stat.ephemeralOwner.toString(16)}`,
    dataLength: stat.dataLength,
    numChildren: stat.numChildren,
  }
}

export function aclJson(acl: readonly Acl[]): AclEntry[] {
  return acl.map(({ perms, id }) => ({
    ...id,
    permissions: permissionSchema.options.filter((name) => (perms & Perms[name]) !== 0),
  }))
}

export function aclOf(entries: readonly AclEntry[]): Acl[] {
  return entries.map(({ scheme, id, permissions }) => ({
    id: { scheme, id },
    perms: permissions.reduce((bits, name) => bits | Perms[name], 0),
  }))
}

export async function readState(zk: UserClient, path: string): Promise<NodeState> {
  const stat = await unless(zk.exists(path), 'NoAuth')
  if (stat === undefined) return { state: 'denied', stat: null }
  return stat === null ? { state: 'missing', stat } : { state: 'readable', stat: statJson(stat) }
}

/** Resolves with undefined if the node has gone, or if the user may not read it. */
export async function ifReadable<T>(read: Promise<T>): Promise<T | undefined> {
  return await unless(read, 'NoNode', 'NoAuth')
}
