/** Selects the transactions that `quorate log` prints. */
import { OpCode } from '@quorate/protocol/client/op-code'
import { decode } from '@quorate/protocol/jute/codec'
import { txn, type TxnBody } from '@quorate/protocol/txn/txn-records'

export interface LogFilter {
  /** The root of a subtree. */
  readonly path: string | undefined
  /** Both limits are inclusive. */
  readonly fromTimeMs: number | undefined
  readonly toTimeMs: number | undefined
}

/** @throws JuteError if the transaction is invalid */
export function isSelected(bytes: Uint8Array, filter: LogFilter): boolean {
  const { path, fromTimeMs = -Infinity, toTimeMs = Infinity } = filter
  const { header, body } = decode(txn, bytes)
  if (header.time < fromTimeMs || header.time > toTimeMs) return false
  return path === undefined || concerns(body, path)
}

function concerns(body: TxnBody, root: string): boolean {
  if ('txns' in body) return body.txns.some((each) => concerns(each, root))
  if (body.type === OpCode.closeSession)
    return body.paths2Delete?.some((path) => isWithin(path, root)) === true
  // A move between groups copies and deletes a whole unit.
  if (body.type === OpCode.partition)
    return Boolean(body.unit) && (isWithin(body.unit, root) || isWithin(root, body.unit))
  return 'path' in body && isWithin(body.path, root)
}

function isWithin(path: string | null, root: string | null): boolean {
  return root === '/' || path === root || path?.startsWith(`${root}/`) === true
}
