/**
 * Plans one step of a recursive delete as an ordinary multi, from the local tree. The leader checks the multi like any other, so a step
 * that was planned on an outdated tree fails and changes nothing.
 *
 * 1. A step deletes at most the requested number of nodes, and its multi is at most half as long as a request may be, unless it deletes
 *    only one node.
 * 2. The multi either ends by deleting the subtree's root or starts by checking it. Both carry the requested version.
 * 3. The client must be allowed to read every node that the step visits: it could not have listed the subtree otherwise.
 * 4. A subtree that fits in one step is never split, unless it has a boundary. If planning that step blocks on the store for too long, the
 *    step is declined. The client then sends the multi itself, whose nodes are loaded without blocking.
 */
import { Perms } from '@quorate/protocol/client/acl'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import type {
  DeleteSubtreeResponse,
  SubtreeRefusal,
} from '@quorate/protocol/client/large-tree-records'
import { writeMultiHeader } from '@quorate/protocol/client/multi-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { isUndeletable } from '@quorate/tree/prepare/reserved-paths'
import { absent } from '@quorate/tree/store/node-store'
import type { Tree } from '@quorate/tree/tree'
import { blockingReadsPerTurnMax } from '../cold/cold-reads.ts'
import { childrenByName, childrenFirst, type ChildrenOf } from './subtree-walk.ts'

const stepBytesMax = 512 * 1024
/** The multi header, the path's length and the version. */
const operationBytes = 17
/** If planning to delete a whole subtree in one request takes more blocking store reads than this, the request is declined. */
export const wholeStepReadsMax = 2_048

export interface SubtreeOptions {
  readonly juteMaxBuffer: number
}

export interface StepRequest {
  readonly xid: number
  readonly path: Uint8Array
  readonly version: number
  readonly limit: number
  /** The path at which the client's last step stopped. It only affects the order in which a tree on disk is visited. */
  readonly resumeAt: Uint8Array | undefined
  /** Whether the client has one of the permissions on the node. */
  readonly permits: (node: number, perms: number) => boolean
  /** Whether another group of a partitioned ensemble has the node's content. Such a node is a boundary: the step ends before it. */
  readonly isElsewhere?: ((node: number) => boolean) | undefined
  /** Makes the subtree's root a boundary, which is reached after its descendants. */
  readonly keepsRoot?: boolean
}

export interface StepRefusal {
  readonly err: number
  /** The refused operation and its node. If absent, the whole request is refused. */
  readonly at?: SubtreeRefusal
}

export type StepPlan =
  /** The frame of the multi request, and the last node that it deletes. */
  | { readonly multi: Uint8Array; readonly lastPath: Uint8Array }
  /** No node can be deleted before this boundary. */
  | { readonly boundary: string }
  | StepRefusal

export function planStep(tree: Tree, options: SubtreeOptions, request: StepRequest): StepPlan {
  const { path, version, limit } = request
  const { znodes } = tree
  if (limit < 1 || path.length === 0) return { err: ErrorCode.BadArguments }
  const top = znodes.find(path, 0, path.length)
  if (top === absent) return { err: ErrorCode.NoNode }
  const atTop = { type: OpCode.delete, path: znodes.pathText(top) }
  if (isUndeletable(path, 0, path.length)) return { err: ErrorCode.BadArguments, at: atTop }
  const nodes = chooseNodes(tree, options, request, top)
  if (Array.isArray(nodes))
    return {
      multi: multiOf(tree, request, top, nodes),
      lastPath: znodes.pathCopy(nodes.at(-1)!),
    }
  // The multi that follows in the other group cannot check this version.
  const isOtherVersion = 'boundary' in nodes && version !== -1 && version !== znodes.version(top)
  return isOtherVersion ? { err: ErrorCode.BadVersion, at: atTop } : nodes
}

/** The body of the reply to a step in which one operation is refused. */
export function stepRefusalBody(err: number, refusal: SubtreeRefusal): DeleteSubtreeResponse {
  return { results: [{ type: OpCode.error, err }], refusal }
}

/** @returns at least one node, in order of deletion */
function chooseNodes(
  tree: Tree,
  options: SubtreeOptions,
  request: StepRequest,
  top: number,
): number[] | { readonly boundary: string } | StepRefusal {
  const { znodes, storage } = tree
  const { limit, permits, isElsewhere = () => false, keepsRoot = false } = request
  const readsAtStart = storage?.blockingReads ?? 0
  const childrenOf: ChildrenOf =
    storage === undefined
      ? (node) => znodes.children(node)
      : childrenByName(znodes, request.resumeAt)
  // The walk does not descend into a node that is elsewhere or that the client may not read, so it yields that node at once.
  const walk = childrenFirst(top, (node) =>
    !isElsewhere(node) && permits(node, Perms.read) ? childrenOf(node) : [],
  )
  const bytesMax = Math.min(stepBytesMax, options.juteMaxBuffer / 2)
  const nodes: number[] = []
  let bytes = operationBytes + znodes.pathLength(top)
  const count = 1 + znodes.descendantCount(top)
  const mayFitInOneStep = !keepsRoot && count <= limit && count * bytes <= bytesMax
  for (const node of walk) {
    const isForeign = isElsewhere(node)
    const refusal = isForeign ? undefined : refusalOf(tree, request, node)
    if (refusal !== undefined) return refusal
    if (isForeign || (keepsRoot && node === top))
      return nodes.length > 0 ? nodes : { boundary: znodes.pathText(node) }
    if (node !== top) bytes += operationBytes + znodes.pathLength(node)
    if (bytes > bytesMax && nodes.length > 0) break
    if (nodes.push(node) === limit || node === top) break
    const reads = (storage?.blockingReads ?? 0) - readsAtStart
    if (reads < blockingReadsPerTurnMax) continue
    if (!mayFitInOneStep) break
    if (reads >= wholeStepReadsMax) return { err: ErrorCode.Unimplemented }
  }
  return nodes
}

/** The leader checks the permission to delete again. It is checked here because a multi's reply names no path. */
function refusalOf(
  { znodes }: Tree,
  { permits }: StepRequest,
  node: number,
): StepRefusal | undefined {
  const isReadable = permits(node, Perms.read)
  if (isReadable && permits(znodes.parent(node), Perms.delete)) return undefined
  const type = isReadable ? OpCode.delete : OpCode.getChildren
  return { err: ErrorCode.NoAuth, at: { type, path: znodes.pathText(node) } }
}

function multiOf(
  { znodes }: Tree,
  { xid, version }: StepRequest,
  top: number,
  nodes: readonly number[],
): Uint8Array {
  const out = new JuteWriter(1024)
  const write = (type: number, node: number): void => {
    writeMultiHeader(out, type, false, -1)
    out.writeBuffer(znodes.pathCopy(node))
    out.writeInt(node === top ? version : -1)
  }
  out.writeInt(xid)
  out.writeInt(OpCode.multi)
  if (nodes.at(-1) !== top) write(OpCode.check, top)
  for (const node of nodes) write(OpCode.delete, node)
  writeMultiHeader(out, -1, true, -1)
  return out.written()
}
