/** `/keeper` and its children. They differ between servers, so they are not in the tree, and the root does not list them. */
import {
  getChildren2Response,
  getChildrenResponse,
  getDataResponse,
  statResponse,
} from '@quorate/protocol/client/client-records'
import { ChildFilter, listWithDataResponse } from '@quorate/protocol/client/keeper-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { Stat } from '@quorate/protocol/client/stat'
import { spanEquals } from '@quorate/protocol/jute/bytes'
import { encode } from '@quorate/protocol/jute/codec'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { keeperPath } from '@quorate/tree/prepare/reserved-paths'
import type { ReadRequest } from '../requests/read-request.ts'
import { encodeKeeperFlags, keeperApiVersion, type KeeperFlags } from './keeper-flags.ts'
import { keeperChildNames, keeperChildPaths } from './keeper-paths.ts'

/** @returns undefined unless the request's path is one of these nodes */
export function keeperNodeResult(
  request: ReadRequest,
  flags: KeeperFlags,
  zone: string | undefined,
): Uint8Array | undefined {
  const { type, bytes, pathStart, pathEnd } = request
  const allValues = [encodeKeeperFlags(flags), utf8Encode(keeperApiVersion(flags))]
  if (zone !== undefined) allValues.push(utf8Encode(zone))
  const names = keeperChildNames.slice(0, allValues.length)
  const isTop = spanEquals(keeperPath, bytes, pathStart, pathEnd)
  const data = isTop
    ? new Uint8Array(0)
    : allValues[keeperChildPaths.findIndex((path) => spanEquals(path, bytes, pathStart, pathEnd))]
  if (data === undefined) return undefined
  const stat = statOf(data, isTop ? names.length : 0)
  const children = isTop && request.filter !== ChildFilter.ephemeral ? names : []
  const values = allValues.slice(0, children.length)
  switch (type) {
    case OpCode.exists:
      return encode(statResponse, { stat })
    case OpCode.getData:
      return encode(getDataResponse, { data, stat })
    case OpCode.getChildren:
      return encode(getChildrenResponse, { children })
    case OpCode.listRecursive: {
      const paths = children.slice(0, request.limit).map((name) => `/keeper/${name}`)
      return encode(getChildrenResponse, { children: paths })
    }
    case OpCode.listWithData: {
      const stats = request.withStats ? values.map((value) => statOf(value, 0)) : []
      const details = { stats, values: request.withData ? values : [] }
      return encode(listWithDataResponse, { children, stat, ...details })
    }
    default:
      return encode(getChildren2Response, { children, stat })
  }
}

function statOf({ length }: Uint8Array, numChildren: number): Stat {
  const zxids = { czxid: 0, mzxid: 0, pzxid: 0, ctime: 0, mtime: 0 }
  const versions = { version: 0, cversion: 0, aversion: 0 }
  return { ...zxids, ...versions, ephemeralOwner: 0n, dataLength: length, numChildren }
}
