/**
 * Turns a deleteSubtree request into an ordinary multi, from the local tree. Each request is one step of a recursive delete, and the
 * client repeats it. The leader checks the multi like any other, so a step that was planned on an outdated tree fails and changes nothing.
 *
 * 1. A step deletes at most the requested number of nodes, and its multi is at most half as long as a request may be, unless it deletes
 *    only one node.
 * 2. The multi either ends by deleting the subtree's root or starts by checking it. Both carry the requested version.
 * 3. The client must be allowed to read every node that the step visits: it could not have listed the subtree otherwise.
 * 4. A subtree that fits in one step is never split. If planning that step blocks on the store for too long, the step is declined. The
 *    client then sends the multi itself, whose nodes are loaded without blocking.
 */
import {
  Capability,
  deleteSubtreeResponse,
  ErrorCode,
  JuteError,
  type JuteReader,
  JuteWriter,
  OpCode,
  Perms,
  type Platform,
  writeMultiHeader,
} from '@quorate/protocol'
import { absent, isUndeletable, type Tree } from '@quorate/tree'
import { blockingReadsPerTurnMax } from '../cold/cold-reads.ts'
import type { ClientConnection } from '../connection/client-connection.ts'
import { childrenByName, childrenFirst, type ChildrenOf } from './subtree-walk.ts'

const stepBytesMax = 512 * 1024
/** The multi header, the path's length and the version. */
const operationBytes = 17
/** If planning to delete a whole subtree in one request takes more blocking store reads than this, the request is declined. */
export const wholeStepReadsMax = 2_048

export interface SubtreeOptions {
  readonly platform: Platform
  readonly juteMaxBuffer: number
}

type AccessCheck = (connection: ClientConnection, node: number, perms: number) => boolean

interface Step {
  readonly top: number
  readonly version: number
  /** In order of deletion. */
  readonly nodes: readonly number[]
}

interface Refusal {
  readonly err: number
  /** The refused operation and its node. If absent, the whole request is refused. */
  readonly at?: { readonly type: number; readonly node: number }
}

/** For a client that has not announced the extension, the operation is unknown, as it is to Apache ZooKeeper. */
export function asksSubtreeDelete({ capabilities = 0 }: ClientConnection, type: number): boolean {
  return type === OpCode.deleteSubtree && (capabilities & Capability.subtreeDeletes) !== 0
}

export class SubtreeSteps {
  readonly #tree: Tree
  readonly #options: SubtreeOptions
  readonly #isAllowed: AccessCheck
  /** The path at which each connection's last deleteSubtree stopped. It only affects the order in which a tree on disk is visited. */
  readonly #lastPaths = new WeakMap<ClientConnection, Uint8Array>()

  constructor(tree: Tree, options: SubtreeOptions, isAllowed: AccessCheck) {
    this.#tree = tree
    this.#options = options
    this.#isAllowed = isAllowed
  }

  /**
   * The connection must have no unanswered request.
   * @param reader positioned after the header
   * @returns the frame of the multi request, or undefined if the request was refused and has been answered
   */
  next(connection: ClientConnection, xid: number, reader: JuteReader): Uint8Array | undefined {
    const step = this.#read(connection, reader)
    if ('nodes' in step) return this.#multiOf(xid, step)
    const { lastZxid, znodes } = this.#tree
    const { err, at } = step
    if (at === undefined) connection.reply(xid, lastZxid, err)
    else {
      deleteSubtreeResponse.encode(connection.beginReply(xid, lastZxid, ErrorCode.Ok), {
        results: [{ type: OpCode.error, err }],
        refusal: { type: at.type, path: znodes.pathText(at.node) },
      })
      connection.endReply()
    }
    return undefined
  }

  #read(connection: ClientConnection, reader: JuteReader): Step | Refusal {
    try {
      const path = reader.readBuffer()
      const version = reader.readInt()
      const limit = reader.readInt()
      if (path === null) return { err: ErrorCode.MarshallingError }
      if (limit < 1 || path.length === 0) return { err: ErrorCode.BadArguments }
      const top = this.#tree.znodes.find(path, 0, path.length)
      if (top === absent) return { err: ErrorCode.NoNode }
      if (isUndeletable(path, 0, path.length))
        return { err: ErrorCode.BadArguments, at: { type: OpCode.delete, node: top } }
      return this.#plan(connection, top, version, limit)
    } catch (error) {
      if (error instanceof JuteError) return { err: ErrorCode.MarshallingError }
      throw error
    }
  }

  #plan(connection: ClientConnection, top: number, version: number, limit: number): Step | Refusal {
    const { znodes, storage } = this.#tree
    const readsAtStart = storage?.blockingReads ?? 0
    const childrenOf = this.#lister(connection)
    // The walk does not descend into a node that the client may not read, so it yields that node at once.
    const walk = childrenFirst(top, (node) =>
      this.#isAllowed(connection, node, Perms.read) ? childrenOf(node) : [],
    )
    const bytesMax = Math.min(stepBytesMax, this.#options.juteMaxBuffer / 2)
    const nodes: number[] = []
    let bytes = operationBytes + znodes.pathLength(top)
    const count = 1 + znodes.descendantCount(top)
    const mayFitInOneStep = count <= limit && count * bytes <= bytesMax
    for (const node of walk) {
      const refusal = this.#refusal(connection, node)
      if (refusal !== undefined) return refusal
      if (node !== top) bytes += operationBytes + znodes.pathLength(node)
      if (bytes > bytesMax && nodes.length > 0) break
      if (nodes.push(node) === limit || node === top) break
      const reads = (storage?.blockingReads ?? 0) - readsAtStart
      if (reads < blockingReadsPerTurnMax) continue
      if (!mayFitInOneStep) break
      if (reads >= wholeStepReadsMax) return { err: ErrorCode.Unimplemented }
    }
    this.#lastPaths.set(connection, znodes.pathCopy(nodes.at(-1)!))
    return { top, version, nodes }
  }

  #lister(connection: ClientConnection): ChildrenOf {
    const { znodes, storage } = this.#tree
    if (storage === undefined) return (node) => znodes.children(node)
    return childrenByName(znodes, this.#lastPaths.get(connection))
  }

  /** The leader checks the permission to delete again. It is checked here because a multi's reply names no path. */
  #refusal(connection: ClientConnection, node: number): Refusal | undefined {
    if (!this.#isAllowed(connection, node, Perms.read))
      return { err: ErrorCode.NoAuth, at: { type: OpCode.getChildren, node } }
    if (!this.#isAllowed(connection, this.#tree.znodes.parent(node), Perms.delete))
      return { err: ErrorCode.NoAuth, at: { type: OpCode.delete, node } }
    return undefined
  }

  #multiOf(xid: number, { top, version, nodes }: Step): Uint8Array {
    const out = new JuteWriter(1024, this.#options.platform)
    const write = (type: number, node: number): void => {
      writeMultiHeader(out, type, false, -1)
      out.writeBuffer(this.#tree.znodes.pathCopy(node))
      out.writeInt(node === top ? version : -1)
    }
    out.writeInt(xid)
    out.writeInt(OpCode.multi)
    if (nodes.at(-1) !== top) write(OpCode.check, top)
    for (const node of nodes) write(OpCode.delete, node)
    writeMultiHeader(out, -1, true, -1)
    return out.written()
  }
}
