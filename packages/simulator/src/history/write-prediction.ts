/** Predicts what writes do in a given state of the tree. Each write of a multi sees the effects of those before it. ACLs and quotas are ignored. */
import { openAcl } from '@quorate/protocol/client/acl'
import { isEphemeral, isSequential } from '@quorate/protocol/client/create-mode'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { Stat } from '@quorate/protocol/client/stat'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import type { TxnBody } from '@quorate/protocol/txn/txn-records'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { WriteOperation } from '../client/operation.ts'
import { type ModelNode, ModelTree } from './model-tree.ts'
import { isSessionOwner } from './tree-view.ts'
import { parentOf } from './txn-steps.ts'

/** A tree that remembers its earlier states. A position is a zxid or the index of a commit. */
export interface PastTree {
  everyPath(): Iterable<string>
  nodeAt(path: string, position: number): ModelNode | undefined
}

/** An operation that every ZooKeeper server can apply. */
export type Effect = Extract<WriteOperation, { type: 'create' | 'delete' | 'setData' | 'check' }>

export interface Prediction {
  readonly err: number
  /** The effects of each write before the first that fails. A write that changes nothing has a check. */
  readonly effects: readonly (readonly Effect[])[]
}

/** The zxid of a failed write may be unknown. No Stat that a client has read contains this one or a later one. */
const draftZxid = 2 ** 52

export function predictWrites(
  writes: readonly WriteOperation[],
  { tree, position, session }: { tree: PastTree; position: number; session: SessionId },
): Prediction {
  const draft = new ModelTree()
  for (const path of pathsInvolved(tree, writes)) draft.assume(path, tree.nodeAt(path, position))
  const effects: (readonly Effect[])[] = []
  for (const write of writes) {
    const result = resultOf(write, draft.nodes)
    if (typeof result === 'number') return { err: result, effects }
    const zxid = draftZxid + effects.push(result)
    const header = { clientId: session, cxid: 0, zxid, time: NaN, type: OpCode.multi }
    const body = { type: OpCode.multi, txns: result.map(bodyOf) } as TxnBody
    draft.apply({ header, body, digest: undefined })
  }
  return { err: ErrorCode.Ok, effects }
}

/** The paths whose nodes can affect the result. */
export function pathsInvolved(tree: PastTree, writes: readonly WriteOperation[]): Set<string> {
  return new Set(
    writes.flatMap(({ type, path }) => [
      parentOf(path),
      path,
      ...(type === 'removeRecursive' ? pathsBelow(path, tree.everyPath()) : []),
    ]),
  )
}

/** The effects of the write, or its error. */
function resultOf(write: WriteOperation, nodes: ReadonlyMap<string, ModelNode>): Effect[] | number {
  const { path } = write
  const node = nodes.get(path)
  const nothing: Effect[] = [{ type: 'check', path, version: -1 }]
  switch (write.type) {
    case 'create':
    case 'createIfNotExists': {
      const parent = nodes.get(parentOf(path))
      if (parent === undefined) return ErrorCode.NoNode
      if (node !== undefined && !isSequential(write.mode))
        return write.type === 'create' ? ErrorCode.NodeExists : nothing
      if (isSessionOwner(parent.owner)) return ErrorCode.NoChildrenForEphemerals
      return [{ ...write, type: 'create' }]
    }
    case 'checkNotExists':
      return hasVersion(node, write.version) ? ErrorCode.NodeExists : nothing
    case 'tryRemove':
      return hasVersion(node, write.version) && node?.childCount === 0 ? [removal(path)] : nothing
    case 'removeRecursive': {
      if (node === undefined) return nothing
      const paths = [path, ...pathsBelow(path, nodes.keys())].toSorted().toReversed()
      return paths.length > write.limit ? ErrorCode.NotEmpty : paths.map(removal)
    }
    default:
      if (node === undefined) return ErrorCode.NoNode
      if (!hasVersion(node, write.version)) return ErrorCode.BadVersion
      if (write.type === 'checkStat')
        return hasStat(node, write.stat) ? nothing : ErrorCode.BadVersion
      return write.type === 'delete' && node.childCount > 0 ? ErrorCode.NotEmpty : [write]
  }
}

function hasVersion(node: ModelNode | undefined, version: number): boolean {
  return node !== undefined && (version === -1 || version === node.version)
}

/** A field of −1 matches any value. */
function hasStat(node: ModelNode, { ephemeralOwner, ...fields }: Stat): boolean {
  const shown = {
    ...node,
    cversion: 2 * node.cversion - node.childCount,
    dataLength: node.data?.length ?? 0,
    numChildren: node.childCount,
  }
  const owners = [-1n, BigInt.asIntN(64, isSessionOwner(node.owner) ? node.owner : 0n)]
  return (
    owners.includes(BigInt.asIntN(64, ephemeralOwner)) &&
    Object.entries(fields).every(
      ([name, it]) => it === -1 || it === shown[name as keyof Stat & keyof typeof shown],
    )
  )
}

function pathsBelow(top: string, paths: Iterable<string>): string[] {
  const prefix = `${top}/`
  return [...paths].filter((path) => path.startsWith(prefix))
}

function removal(path: string): Effect {
  return { type: 'delete', path, version: -1 }
}

/** The model counts versions itself, so the counters in a body do not matter. */
function bodyOf(effect: Effect): TxnBody {
  const { path } = effect
  if (effect.type === 'delete') return { type: OpCode.delete, path }
  if (effect.type === 'check') return { type: OpCode.check, path, version: 0 }
  const data = utf8Encode(effect.data)
  if (effect.type === 'setData') return { type: OpCode.setData, path, data, version: 0 }
  const ephemeral = isEphemeral(effect.mode)
  return { type: OpCode.create, path, data, acl: openAcl, ephemeral, parentCVersion: 0 }
}
