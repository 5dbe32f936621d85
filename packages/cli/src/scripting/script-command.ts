/** What the commands for scripts share: their arguments, their session and the wording of the client's errors. */
import { ZooKeeperError, type ZooKeeperErrorCode } from '@quorate/client'
import { checkedPath } from '@quorate/protocol/client/checked-path'
import { type Command, defineCommand } from '../arguments/command.ts'
import { timeoutText } from '../arguments/duration.ts'
import type { Syntax } from '../arguments/syntax.ts'
import {
  type Client,
  type SessionArguments,
  sessionArgumentsOf,
  sessionOptions,
  withSession,
} from '../connection/tool-session.ts'
import type { Messages } from '../terminal/messages.ts'
import type { TextOutput } from '../terminal/text-output.ts'
import { exitCodeOf, ScriptError } from './script-error.ts'

export interface ScriptArguments extends SessionArguments {
  readonly path: string
  readonly isJson: boolean
}

export const scriptOptions: typeof sessionOptions & { readonly json: { readonly help: string } } = {
  json: { help: 'print JSON, one object per line' },
  ...sessionOptions,
}

type SessionParameters = Parameters<typeof sessionArgumentsOf>

/** @throws Error that says which argument is wrong */
export function scriptArgumentsOf(
  values: SessionParameters[0] & { readonly json: boolean; readonly sequential?: boolean },
  [path]: readonly string[],
  given: SessionParameters[1],
): ScriptArguments {
  if (path === undefined) throw new Error('Name a path, such as /app')
  // The server appends the number of a sequential node, so its name may be empty.
  checkedPath('path', values.sequential === true && path.endsWith('/') ? `${path}0` : path)
  return { ...sessionArgumentsOf(values, given), path, isJson: values.json }
}

export function defineScript<A extends ScriptArguments>(
  syntax: Syntax<A>,
  work: (options: A, messages: Messages, output: TextOutput) => Promise<number | void>,
): Command {
  return defineCommand(syntax, work, exitCodeOf)
}

/** Runs `work` in a session, and words its errors for the command line. */
export function inSession<R>(
  options: ScriptArguments,
  messages: Messages,
  work: Parameters<typeof withSession<R>>[2],
  clientOptions?: Parameters<typeof withSession>[3],
): Promise<R> {
  const reworded: typeof work = (zk, credentials) =>
    work(zk, credentials).catch((error: unknown) => {
      throw error instanceof ZooKeeperError ? inOwnWords(error, options.timeoutMs) : error
    })
  return withSession(options, messages, reworded, clientOptions)
}

/** For calls that take many requests. They still fail when no server answers for a session timeout. */
export function withoutDeadline(zk: Client): Client {
  return zk.chroot('/', { codec: 'bytes', deadlineMs: 2 ** 31 - 1 })
}

/** The client's own messages for these codes name its methods and options. */
const sentences: Partial<Record<ZooKeeperErrorCode, (path: string, cause: unknown) => string>> = {
  AuthFailed: () =>
    'The session has ended, because the login is no longer accepted. Check the credentials, or ask an administrator.',
  NoAuth: (path) => `Permission denied on ${path}.`,
  CursorExpired: (path, cause) =>
    `The changes of ${path} after this position ${cause === 'beforeGrant' ? 'were made before your grant, so you may not read them' : 'are no longer retained, or the ensemble was restored'}. Start again with --initial and without --from to get the current nodes.`,
  CursorForeign: () =>
    'The position is from another ensemble, or names changes that were undone. Check --server, or start again with --initial and without --from.',
  NotEmpty: (path) => `${path} has children. Delete them first, or pass --recursive.`,
  InvalidACL: (path) =>
    `The server refused the ACL for ${path}. Check each scheme and ID. The scheme "auth" needs a login.`,
}

function inOwnWords(cause: ZooKeeperError, timeoutMs: number): ScriptError {
  const { code, path = 'the node', applied, message } = cause
  // The client's message says how to log in on the command line.
  const own = cause.cause === 'needsLogin' ? undefined : sentences[code]?.(path, cause.cause)
  const doubt = applied === 'unknown' ? ' A part of the change was applied.' : ''
  const text = own === undefined ? message.slice(`${code}: `.length) : own + doubt
  const limit = code === 'OperationTimeout' ? ` The limit is ${timeoutText(timeoutMs)}.` : ''
  return new ScriptError(code, text + limit, { cause })
}
