/** Answers auth packets and SASL tokens, and closes the connection of a client that has been refused. */
import type { LogCode } from '@quorate/protocol/log-codes/log-codes'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { Frame } from '../front/request-view.ts'
import type { ClientConnection } from '../connection/client-connection.ts'
import type { SaslReply } from '../connection/outstanding-requests.ts'
import type { ReplicaReport } from '../driver-port.ts'

export interface AuthReplyHost {
  requestAnswered(
    connection: ClientConnection,
    request: { readonly type: number; readonly xid: number; readonly receivedAtMs: number },
    frame?: Frame,
  ): void
  /** Closes the connection after sending the replies that it already has. */
  drop(connection: ClientConnection, code: LogCode, reason: string): void
  report(report: ReplicaReport): void
}

export function answerAuth(
  host: AuthReplyHost,
  connection: ClientConnection,
  xid: number,
  err: number,
): void {
  if (err === ErrorCode.BadArguments) {
    const reason = 'The client expects an ensemble name that ensembleAuthName does not list'
    host.drop(connection, 'AUTH_FAILED', reason)
    return
  }
  connection.reply(xid, 0, err)
  if (err !== ErrorCode.Ok) {
    host.drop(
      connection,
      'AUTH_FAILED',
      'Authentication failed: the scheme is unknown or the credentials were rejected',
    )
  }
  const receivedAtMs = connection.requestedAtMs
  host.requestAnswered(connection, { type: OpCode.auth, xid, receivedAtMs })
}

export function answerSasl(
  host: AuthReplyHost,
  connection: ClientConnection,
  xid: number,
  { err, token, failure }: SaslReply,
): void {
  connection.beginReply(xid, 0, err).writeBuffer(token)
  connection.endReply()
  if (failure !== undefined) {
    const reason = `SASL authentication failed: ${failure.replace(/\.$/, '')}`
    const message = `${reason}. The connection stays open because of allowSaslFailedClients.`
    if (err !== ErrorCode.Ok) host.drop(connection, 'AUTH_FAILED', reason)
    else
      host.report({
        level: 'warn',
        code: 'AUTH_FAILED',
        message,
        fields: connection.logFields,
      })
  }
  const receivedAtMs = connection.requestedAtMs
  host.requestAnswered(connection, { type: OpCode.sasl, xid, receivedAtMs })
}
