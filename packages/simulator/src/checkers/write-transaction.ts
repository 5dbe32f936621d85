/** Checks that a transaction matches both the client's request and the reply. */
import { CreateMode, hasTtl, isEphemeral, isSequential } from '@quorate/protocol/client/create-mode'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { TxnBody } from '@quorate/protocol/txn/txn-records'
import { hasKeeperWrite, type WriteOperation } from '../client/operation.ts'
import { textOf } from '../client/operation-codec.ts'
import type { Replied } from '../history/observation.ts'

export function matchesReply({ operation, err, answer }: Replied, body: TxnBody): boolean {
  if (err !== ErrorCode.Ok) return body.type === OpCode.error && body.err === err
  // The operations of such a multi depend on the tree, so `keeper-results` checks them.
  if (operation !== undefined && hasKeeperWrite(operation)) return body.type === OpCode.multi
  switch (operation?.type) {
    case 'create':
    case 'delete':
    case 'setData':
      return isDone(operation, body, answer.path)
    case 'multi': {
      const { results = [] } = answer
      if (body.type !== OpCode.multi || results.some(({ type }) => type === -1)) return true
      return operation.operations.every((one, at) => {
        const part = body.txns[at]
        const result = results[at]
        return part !== undefined && isDone(one, part, pathOf(result))
      })
    }
    default:
      return true
  }
}

function pathOf(result: object | undefined): unknown {
  return result !== undefined && 'path' in result ? result.path : undefined
}

/** @param told the path that the reply names */
export function isDone(operation: WriteOperation, body: TxnBody, told: unknown): boolean {
  switch (operation.type) {
    case 'create':
      return isCreated(operation, body) && told === body.path
    case 'setData':
      return (
        body.type === OpCode.setData &&
        body.path === operation.path &&
        textOf(body.data) === operation.data
      )
    default:
      return body.type === OpCode[operation.type] && 'path' in body && body.path === operation.path
  }
}

type CreateBody = Extract<TxnBody, { readonly acl: unknown; readonly parentCVersion: unknown }>

function isCreated(
  { path, data, mode }: Extract<WriteOperation, { readonly type: 'create' }>,
  body: TxnBody,
): body is CreateBody {
  if (!('parentCVersion' in body)) return false
  const isOfMode =
    body.type === OpCode.create || body.type === OpCode.create2
      ? !hasTtl(mode) && mode !== CreateMode.container && body.ephemeral === isEphemeral(mode)
      : (body.type === OpCode.createTTL) === hasTtl(mode)
  const isNamed = isSequential(mode) ? body.path.startsWith(path) : body.path === path
  return isOfMode && isNamed && textOf(body.data) === data
}
