/** Interprets the fields that pages of changes and pages of a node's history have in common. */
import {
  ChangeFlag,
  ChangePageFlag,
  ChangeStatus,
  ChangeType,
} from '@quorate/protocol/client/change-records'
import { loginAdvice } from '@quorate/protocol/client/login-advice'
import { withoutStack } from '../calls/error-stack.ts'
import { ZooKeeperError } from '../zookeeper-error.ts'

export type RecordType = keyof typeof ChangeType

const typesByNumber: RecordType[] = []
for (const [name, number] of Object.entries(ChangeType)) typesByNumber[number] = name as RecordType

export function recordType(number: number): RecordType {
  const type = typesByNumber[number]
  if (type === undefined) throw new Error(`the server sent the unknown change type ${number}`)
  return type
}

/** Stands for a value that the server withheld. */
export function unreadable(path: string, flags = 0): ZooKeeperError {
  const message = `This value of ${path} was forgotten with "quorate history --forget".`
  const details = (flags & ChangeFlag.forgotten) === 0 ? { path } : { path, message }
  return withoutStack(() => new ZooKeeperError('NoAuth', details))
}

/** The error for a page whose status is not `ok`. */
export function statusError(
  status: number,
  call: { readonly op: string; readonly path: string },
  flags = 0,
): ZooKeeperError {
  switch (status) {
    case ChangeStatus.later:
      return new ZooKeeperError('ThrottledOp', call)
    case ChangeStatus.expired: {
      if ((flags & ChangePageFlag.needsLogin) !== 0) {
        const message = `This ensemble has not signed the cursor for ${call.path}. Start again without a cursor, with an initial listing, or use a verified login. ${loginAdvice}`
        return new ZooKeeperError('CursorExpired', { ...call, message, cause: 'needsLogin' })
      }
      if ((flags & ChangePageFlag.beforeGrant) === 0)
        return new ZooKeeperError('CursorExpired', call)
      const message = `The cursor is from before your grant on ${call.path}, so you may not read the changes that follow it. Start again without a cursor, with an initial listing.`
      return new ZooKeeperError('CursorExpired', { ...call, message, cause: 'beforeGrant' })
    }
    case ChangeStatus.foreign:
      return new ZooKeeperError('CursorForeign', call)
    case ChangeStatus.invalid:
      return new ZooKeeperError('CursorInvalid', call)
    case ChangeStatus.tooManyStreams: {
      const message = `Cannot stream the changes of ${call.path}, because the connection or the server has too many streams. End some, or use one recursive stream.`
      return new ZooKeeperError('Overloaded', { ...call, message })
    }
    default: {
      const message = `The server answered the call on ${call.path} with the unknown status ${status}. Upgrade the client.`
      return new ZooKeeperError('SystemError', { ...call, message })
    }
  }
}

/** Says which servers have the feature, if the error is `Unimplemented`. */
export function explained(error: ZooKeeperError): ZooKeeperError {
  const { code, op, path } = error
  if (code !== 'Unimplemented') return error
  const message =
    'The server keeps no history of changes. It is Apache ZooKeeper or an earlier Quorate release, is read-only, or has history turned off.'
  return new ZooKeeperError(code, { op, path, message })
}

/** Like {@link explained}, for a request for a history. ACLs only hide its entries, so `NoAuth` means that a login or a grant is missing. */
export function explainedForHistory(error: ZooKeeperError): ZooKeeperError {
  const { code, op, path } = error
  if (code !== 'NoAuth') return explained(error)
  const message = `Permission denied on the history of ${path}. It needs a verified login, and a grant if the ensemble enforces grants. ${loginAdvice}`
  return new ZooKeeperError(code, { op, path, message, cause: 'needsLogin' })
}
