/** Reads all that describes each of many nodes in few requests, for `quorate export`. It is not part of the public API. */
import { Capability } from '@quorate/protocol/client/connect-records'
import type { MultiOp, MultiResult } from '@quorate/protocol/client/multi-records'
import type { GetNodeResponse } from '@quorate/protocol/client/node-type'
import { OpCode } from '@quorate/protocol/client/op-code'
import { type Caller, callerOf } from '../calls/caller.ts'
import * as operations from '../calls/operations.ts'
import { errorCodeOf, hasCode, ZooKeeperError } from '../zookeeper-error.ts'
import { isBatchTooLarge } from './multi-read.ts'

/** The paths of one request have about this many characters, which is far below any usual `jute.maxbuffer`. */
const pathsLengthMax = 8 * 1_024

/**
 * @param dataBytesMax a longer value is left out
 * @returns a result for each path, or undefined if the caller must use ordinary reads
 */
export async function readNodes(
  client: object,
  paths: readonly string[],
  dataBytesMax: number,
): Promise<readonly (GetNodeResponse | ZooKeeperError)[] | undefined> {
  const caller = callerOf(client)
  if (caller.shared.session.lacks(Capability.nodeReads)) return undefined
  const requests: MultiOp[][] = []
  let length = Infinity
  for (const path of paths) {
    const { server } = caller.chroot.resolve(path)
    if ((length += server.length) > pathsLengthMax) {
      requests.push([])
      length = server.length
    }
    requests.at(-1)!.push({ type: OpCode.getNode, path: server, limit: dataBytesMax })
  }
  const replies = await Promise.all(requests.map((ops) => send(caller, ops)))
  if (!replies.every((reply) => reply !== undefined)) return undefined
  return replies.flat().map((result, at) => {
    if (result.type === OpCode.getNode) return result
    const code = result.type === -1 ? errorCodeOf(result.err) : 'MarshallingError'
    return new ZooKeeperError(code, { op: 'getData', path: paths[at]! })
  })
}

/** A partition group of an earlier release answers MarshallingError, and a missing grant for one path refuses the whole request. */
async function send(
  caller: Caller,
  ops: readonly MultiOp[],
): Promise<readonly MultiResult[] | undefined> {
  try {
    return await caller.call({}, () => ({
      ...operations.multiRead(ops),
      capability: Capability.nodeReads,
    }))
  } catch (error) {
    const isDeclined =
      hasCode(error, 'Unimplemented') ||
      hasCode(error, 'MarshallingError') ||
      hasCode(error, 'NoAuth') ||
      isBatchTooLarge(error)
    if (isDeclined) return undefined
    throw error
  }
}
