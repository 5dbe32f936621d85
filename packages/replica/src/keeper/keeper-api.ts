/** Decides which of ClickHouse Keeper's operations a connection may use. ADR 47 gives the reasons. */
import { Capability } from '@quorate/protocol/client/connect-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { readInt32 } from '@quorate/protocol/jute/bytes'
import type { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { absent } from '@quorate/tree/store/node-store'
import type { Tree } from '@quorate/tree/tree'
import { isWithin } from '@quorate/tree/partition/subtree-order'
import { keeperPath } from '@quorate/tree/prepare/reserved-paths'
import { isKeeperWrite } from '@quorate/tree/prepare/write-request'
import type { ClientConnection } from '../connection/client-connection.ts'
import { operationOf } from '../front/operations.ts'
import { RequestView } from '../front/request-view.ts'
import type { ReplicaOptions } from '../replica-options.ts'
import type { KeeperAccess } from '../requests/planned-reads.ts'
import { ReadRequest } from '../requests/read-request.ts'
import type { Authority } from '../roles/authority.ts'
import type { WatchBudget } from '../watches/watch-budget.ts'
import { keeperFlags } from './keeper-flags.ts'
import { keeperNodeResult } from './keeper-nodes.ts'
import { isKeeperFlagsPath } from './keeper-paths.ts'

export interface KeeperApiParts {
  readonly options: ReplicaOptions
  readonly tree: Tree
  readonly budget: WatchBudget
  readonly host: { readonly authority: Authority }
}

/** Whether this operation of a client's multi is unknown without `quorate.keeperApi`. */
export function needsKeeperApi(type: number, capabilities = 0): boolean {
  if (type === OpCode.checkStat) return (capabilities & Capability.statChecks) === 0
  return isKeeperWrite(type)
}

export class KeeperApi {
  readonly #parts: KeeperApiParts
  readonly #view = new RequestView()
  /** The ordinal of each connection's last recursive remove. */
  readonly #lastRemovals = new WeakMap<ClientConnection, number>()
  /** A data group serves the gateways of other servers too, and each of those applies its own setting. */
  readonly #isOn: boolean

  constructor(parts: KeeperApiParts) {
    this.#parts = parts
    this.#isOn = parts.options.keeperApi === true || parts.options.group?.isRoot === false
  }

  /** Whether the type is one of Keeper's, and therefore unknown to this server. */
  hides(type: number): boolean {
    return !this.#isOn && operationOf(type).isKeeper
  }

  /** Whether this single read is one of Keeper's, or names a path in `/keeper`. @param reader positioned at its record */
  answers(type: number, { bytes, position, remaining }: JuteReader): boolean {
    if (operationOf(type).isKeeper) return this.#isOn
    if (this.#parts.options.keeperApi !== true || !ReadRequest.isKnown(type)) return false
    const length = remaining < 4 ? -1 : Math.min(readInt32(bytes, position), remaining - 4)
    return isWithin(keeperPath, bytes, position + 4, position + 4 + length)
  }

  /** The error of a write that this server or its leader would not understand, or Ok. */
  writeError(type: number, reader: JuteReader, capabilities = 0): number {
    const { authority } = this.#parts.host
    const isLong = type === OpCode.multi && reader.remaining > this.#parts.options.juteMaxBuffer
    if (isLong && authority.lacksLongMultis) return ErrorCode.BadArguments
    const isKnownToLeader = !authority.lacksKeeperWrites
    if (this.#isOn && isKnownToLeader) return ErrorCode.Ok
    if (!this.#includes(type, reader, isKeeperWrite)) return ErrorCode.Ok
    if (!this.#isOn && this.#includes(type, reader, (it) => needsKeeperApi(it, capabilities)))
      return ErrorCode.MarshallingError
    return isKnownToLeader ? ErrorCode.Ok : ErrorCode.Unimplemented
  }

  /** Whether the write is or contains a recursive remove. */
  isRemoval(type: number, reader: JuteReader): boolean {
    return this.#isOn && this.#includes(type, reader, (it) => it === OpCode.removeRecursive)
  }

  removalSubmitted(connection: ClientConnection): void {
    this.#lastRemovals.set(connection, connection.requests.submittedCount)
  }

  /** A connection has one recursive remove in flight at a time. Even one that fails makes the leader visit thousands of nodes. */
  isRemoving(connection: ClientConnection): boolean {
    return (this.#lastRemovals.get(connection) ?? 0) > connection.requests.answeredCount
  }

  accessOf(connection: ClientConnection): KeeperAccess | undefined {
    if (!this.#isOn) return undefined
    return {
      isKeeperClient: connection.isKeeperClient,
      setsWatches: connection.isKeeperClient && connection.lane === undefined,
      watch: ({ isList, bytes, pathStart, pathEnd }) =>
        this.#parts.budget.add(isList ? 'child' : 'data', bytes, pathStart, pathEnd, connection),
      builtInResult: (request) => this.#builtInResult(connection, request),
    }
  }

  /**
   * Whether the write, or an operation of a multi before its first malformed one, has such a type.
   * @param reader positioned at the request's record, and not advanced
   */
  #includes(type: number, reader: JuteReader, matches: (type: number) => boolean): boolean {
    if (type !== OpCode.multi) return matches(type)
    for (const view = this.#view.openAt(type, reader); view.next();)
      if (matches(view.type)) return true
    return false
  }

  #builtInResult(connection: ClientConnection, request: ReadRequest): Uint8Array | undefined {
    const { options, tree, host } = this.#parts
    const { type, bytes, pathStart, pathEnd } = request
    if (options.keeperApi !== true || !isWithin(keeperPath, bytes, pathStart, pathEnd))
      return undefined
    const isFlags = isKeeperFlagsPath(bytes, pathStart, pathEnd)
    // An application may have had its own `/keeper` before the setting was turned on.
    if (!isFlags && tree.znodes.find(keeperPath, 0, keeperPath.length) !== absent) return undefined
    const flags = keeperFlags({ options, tree, authority: host.authority })
    // Quorate's own client announces capabilities, and always gets ZooKeeper's encoding.
    if (isFlags && type === OpCode.getData && connection.capabilities === undefined)
      connection.keeperFlags ??= flags
    return keeperNodeResult(request, flags, options.zone)
  }
}
