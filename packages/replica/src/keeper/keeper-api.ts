/** Decides which of ClickHouse Keeper's operations a connection may use. ADR 47 gives the reasons. */
import { Capability, ErrorCode, type JuteReader, OpCode, readInt32 } from '@quorate/protocol'
import { absent, RequestCheck, type Tree } from '@quorate/tree'
import { isKeeperWrite, isWithin, keeperPath } from '@quorate/tree/internal'
import type { ClientConnection } from '../connection/client-connection.ts'
import type { ReplicaOptions } from '../replica-options.ts'
import type { KeeperAccess } from '../requests/planned-reads.ts'
import { isKeeperRead, ReadRequest } from '../requests/read-request.ts'
import type { Authority } from '../roles/authority.ts'
import type { WatchBudget } from '../watches/watch-budget.ts'
import { keeperFlags } from './keeper-flags.ts'
import { isKeeperFlagsPath, keeperNodeResult } from './keeper-nodes.ts'

export interface KeeperApiParts {
  readonly options: ReplicaOptions
  readonly tree: Tree
  readonly budget: WatchBudget
  readonly host: { readonly authority: Authority }
}

export class KeeperApi {
  readonly #parts: KeeperApiParts
  readonly #check = new RequestCheck()
  /** A data group serves the gateways of other servers too, and each of those applies its own setting. */
  readonly #isOn: boolean

  constructor(parts: KeeperApiParts) {
    this.#parts = parts
    this.#isOn = parts.options.keeperApi === true || parts.options.group?.isRoot === false
  }

  /** Whether the type is one of Keeper's, and therefore unknown to this server. */
  hides(type: number): boolean {
    return !this.#isOn && (isKeeperRead(type) || isKeeperWrite(type))
  }

  /** Whether this single read is one of Keeper's, or names a path in `/keeper`. @param reader positioned at its record */
  answers(type: number, { bytes, position, remaining }: JuteReader): boolean {
    if (!this.#isOn || !ReadRequest.isKnown(type)) return false
    if (isKeeperRead(type)) return true
    const length = remaining < 4 ? -1 : Math.min(readInt32(bytes, position), remaining - 4)
    return isWithin(keeperPath, bytes, position + 4, position + 4 + length)
  }

  /**
   * The error of a write that this server or its leader would not understand, or Ok.
   * @param reader positioned at the request's record, and not advanced
   * @throws JuteError when a multi is malformed
   */
  writeError(type: number, reader: JuteReader): number {
    if (this.#isOn && this.#parts.host.authority.lacksKeeperWrites !== true) return ErrorCode.Ok
    const isKeeper =
      type === OpCode.multi ? this.#check.hasKeeperWrite(reader) : isKeeperWrite(type)
    if (!isKeeper) return ErrorCode.Ok
    return this.#isOn ? ErrorCode.Unimplemented : ErrorCode.MarshallingError
  }

  accessOf(connection: ClientConnection): KeeperAccess | undefined {
    if (!this.#isOn) return undefined
    const { capabilities = 0, lane } = connection
    const isKeeperClient =
      connection.keeperFlags !== undefined || (capabilities & Capability.keeperReplies) !== 0
    return {
      isKeeperClient,
      setsWatches: isKeeperClient && lane === undefined,
      watch: ({ isList, bytes, pathStart, pathEnd }) =>
        this.#parts.budget.add(isList ? 'child' : 'data', bytes, pathStart, pathEnd, connection),
      builtInResult: (request) => this.#builtInResult(connection, request),
    }
  }

  #builtInResult(connection: ClientConnection, request: ReadRequest): Uint8Array | undefined {
    const { tree, host } = this.#parts
    const { type, bytes, pathStart, pathEnd } = request
    if (!isWithin(keeperPath, bytes, pathStart, pathEnd)) return undefined
    const isFlags = isKeeperFlagsPath(bytes, pathStart, pathEnd)
    // An application may have had its own `/keeper` before the setting was turned on.
    if (!isFlags && tree.znodes.find(keeperPath, 0, keeperPath.length) !== absent) return undefined
    const flags = keeperFlags({ ...this.#parts, authority: host.authority })
    // Quorate's own client announces capabilities, and always gets ZooKeeper's encoding.
    if (isFlags && type === OpCode.getData && connection.capabilities === undefined)
      connection.keeperFlags ??= flags
    return keeperNodeResult(request, flags)
  }
}
