/** Turns a deleteSubtree request into an ordinary multi. Each request is one step of a recursive delete, and the client repeats it. */
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { deleteSubtreeResponse } from '@quorate/protocol/client/large-tree-records'
import { JuteError } from '@quorate/protocol/jute/jute-error'
import type { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { Tree } from '@quorate/tree/tree'
import type { ClientConnection } from '../connection/client-connection.ts'
import { planStep, type StepPlan, stepRefusalBody, type SubtreeOptions } from './subtree-plan.ts'

type AccessCheck = (connection: ClientConnection, node: number, perms: number) => boolean

export class SubtreeSteps {
  readonly #tree: Tree
  readonly #options: SubtreeOptions
  readonly #isAllowed: AccessCheck
  /** The path at which each connection's last deleteSubtree stopped. */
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
    const plan = this.#plan(connection, xid, reader)
    if ('multi' in plan) {
      this.#lastPaths.set(connection, plan.lastPath)
      return plan.multi
    }
    assertInvariant('err' in plan, 'an unpartitioned tree has no boundary')
    const { lastZxid } = this.#tree
    const { err, at } = plan
    if (at === undefined) connection.reply(xid, lastZxid, err)
    else {
      const out = connection.beginReply(xid, lastZxid, ErrorCode.Ok)
      deleteSubtreeResponse.encode(out, stepRefusalBody(err, at))
      connection.endReply()
    }
    return undefined
  }

  #plan(connection: ClientConnection, xid: number, reader: JuteReader): StepPlan {
    try {
      const path = reader.readBuffer()
      const version = reader.readInt()
      const limit = reader.readInt()
      if (path === null) return { err: ErrorCode.MarshallingError }
      return planStep(this.#tree, this.#options, {
        xid,
        path,
        version,
        limit,
        resumeAt: this.#lastPaths.get(connection),
        permits: (node, perms) => this.#isAllowed(connection, node, perms),
      })
    } catch (error) {
      if (error instanceof JuteError) return { err: ErrorCode.MarshallingError }
      throw error
    }
  }
}
