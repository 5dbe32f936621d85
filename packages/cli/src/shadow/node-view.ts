/** One node as three reads show it, and how the shadow's view compares with the ensemble's. */
import { posix } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { type Acl, Perms } from '@quorate/protocol/client/acl'
import { type Stat, stat as statCodec, statLength } from '@quorate/protocol/client/stat'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { maskDigests } from '@quorate/tree/acl/acl-check'
import { absent } from '@quorate/tree/store/node-store'
import type { Tree } from '@quorate/tree/tree'
import type { Client } from '../connection/tool-session.ts'

export type Part = 'data' | 'acl' | 'children'

/** The fields of a Stat that change together with each part. */
const fieldsByPart: Readonly<Record<Part, readonly (keyof Stat)[]>> = {
  data: ['czxid', 'ctime', 'ephemeralOwner', 'mzxid', 'mtime', 'version', 'dataLength'],
  acl: ['czxid', 'aversion'],
  children: ['czxid', 'pzxid', 'cversion', 'numChildren'],
}
const nameByPart = { data: 'value', acl: 'ACL', children: 'child names' } as const

/** A longer list would burden the server that is asked for it. */
const childCountMax = 5_000

export interface NodeView {
  /** That of the nearest ancestor if the node is absent, because it shows whether the node has come and gone. */
  readonly stat: Stat
  /** Undefined if the node is absent. */
  readonly content?: {
    readonly data: Buffer | null
    readonly acl: readonly Acl[]
    /** Undefined if there are too many. */
    readonly children: readonly string[] | undefined
    readonly isPublic: boolean
  }
}

/** The reply to one read, or the code of its error. */
export type Reply = { readonly stat: Stat; readonly content: unknown } | string

export function viewOf(tree: Tree, path: string): NodeView {
  const { znodes } = tree
  const find = (text: string): number => znodes.find(Buffer.from(text), 0, Buffer.byteLength(text))
  let nearest = path
  while (find(nearest) === absent) nearest = posix.dirname(nearest)
  const node = find(nearest)
  const bytes = new Uint8Array(statLength)
  tree.writeStat(node, bytes, 0)
  const stat = statCodec.decode(new JuteReader(bytes))
  if (nearest !== path) return { stat }
  const names =
    stat.numChildren > childCountMax ? undefined : znodes.childNames(node, undefined, childCountMax)
  const data = znodes.dataCopy(node)
  const content = {
    data: data && Buffer.from(data),
    acl: tree.acl(node),
    children: names?.map((name) => Buffer.from(name).toString()).toSorted(),
    isPublic: (tree.openPerms(znodes.aclId(node)) & Perms.read) !== 0,
  }
  return { stat, content }
}

export function partsOf({ content }: NodeView): readonly Part[] {
  if (content === undefined) return ['data']
  return content.children === undefined ? ['data', 'acl'] : ['data', 'acl', 'children']
}

export async function readPart(zk: Client, path: string, part: Part): Promise<Reply> {
  try {
    if (part === 'data') {
      const { stat, value } = await zk.getWithStat(path)
      return { stat, content: value && Buffer.from(value) }
    }
    const reply = await (part === 'acl' ? zk.getAcl(path) : zk.childrenWithStat(path))
    return { stat: reply.stat, content: 'acl' in reply ? reply.acl : reply.children.toSorted() }
  } catch (error) {
    return String((error as NodeJS.ErrnoException).code)
  }
}

/** Whether no transaction has changed the part between two views. */
export function isUnchanged(part: Part, [before, after]: readonly [NodeView, NodeView]): boolean {
  const isAbsent = before.content === undefined
  if (isAbsent !== (after.content === undefined)) return false
  return fieldsByPart[isAbsent ? 'children' : part].every(
    (name) => before.stat[name] === after.stat[name],
  )
}

/** @returns the names of what differs, with the values of Stat fields only */
export function mismatchesOf(
  part: Part,
  { stat, content }: NodeView,
  reply: Exclude<Reply, string>,
): string[] {
  const fields = fieldsByPart[part]
    .filter((name) => stat[name] !== reply.stat[name])
    .map((name) => `${name} (${stat[name]} in the shadow, ${reply.stat[name]} on the server)`)
  // A reader without the ADMIN permission sees no password hashes.
  const allowed = part === 'acl' ? [content!.acl, maskDigests(content!.acl)] : [content![part]]
  return allowed.some((each) => isDeepStrictEqual(each, reply.content))
    ? fields
    : [nameByPart[part], ...fields]
}
