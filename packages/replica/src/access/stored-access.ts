/** Reads the access rules and the forgotten paths from a tree, and recognises the node of the rules, whose value no client may read. */
import { spanEquals } from '@quorate/protocol/jute/bytes'
import { utf8Decode, utf8Encode } from '@quorate/protocol/platform/utf8'
import { absent } from '@quorate/tree/store/node-store'
import type { Tree } from '@quorate/tree/tree'
import { AccessPolicy, noPolicy } from './access-policy.ts'
import { AccessError, accessPath, parseAccess, unreadableRules } from './access-rules.ts'
import { type ForgottenList, forgottenPath, parseForgotten } from './forgotten-paths.ts'

const accessPathBytes = utf8Encode(accessPath)
const forgottenPathBytes = utf8Encode(forgottenPath)

export function isAccessPath(bytes: Uint8Array, start: number, end: number): boolean {
  return end - start === accessPathBytes.length && spanEquals(accessPathBytes, bytes, start, end)
}

export function isAccessNode({ znodes }: Tree, node: number): boolean {
  return znodes.pathLength(node) === accessPathBytes.length && znodes.pathText(node) === accessPath
}

/** Rules that cannot be read admit only superusers. Do not call it while a transaction is being applied. */
export function readAccessPolicy(
  { znodes }: Tree,
  options?: { readonly keeperApi?: boolean | undefined },
): { readonly policy: AccessPolicy; readonly error?: AccessError } {
  const node = znodes.find(accessPathBytes, 0, accessPathBytes.length)
  if (node === absent) return { policy: noPolicy }
  return accessPolicyOf(znodes.dataCopy(node), znodes.mzxid(node), options)
}

/** Like {@link readAccessPolicy}, for the value that this transaction has written. */
export function accessPolicyOf(
  value: Uint8Array | null,
  zxid: number,
  options?: { readonly keeperApi?: boolean | undefined },
): ReturnType<typeof readAccessPolicy> {
  if (value === null || value.length === 0) return { policy: noPolicy }
  try {
    return { policy: new AccessPolicy(parseAccess(utf8Decode(value)), zxid, options) }
  } catch (error) {
    if (!(error instanceof AccessError)) throw error
    return { policy: new AccessPolicy(unreadableRules, zxid, options), error }
  }
}

export function isForgottenPath(bytes: Uint8Array, start: number, end: number): boolean {
  return (
    end - start === forgottenPathBytes.length && spanEquals(forgottenPathBytes, bytes, start, end)
  )
}

export function readForgotten({ znodes }: Tree): {
  forgotten: ForgottenList
  forgottenZxid: number
} {
  const node = znodes.find(forgottenPathBytes, 0, forgottenPathBytes.length)
  const value = node === absent ? null : znodes.dataCopy(node)
  if (value === null) return { forgotten: [], forgottenZxid: 0 }
  return { forgotten: parseForgotten(utf8Decode(value)), forgottenZxid: znodes.mzxid(node) }
}
