/** Words a failure for the operator. If a file system error has caused it, a plain reason replaces Node's message. */
import { existsSync } from 'node:fs'
import { dirname } from 'node:path'

/** Why a command cannot use a file or a directory. A command that has a more specific code reports that one. */
export type FileErrorCode =
  /** The file or directory does not exist. Check the path. */
  | 'FILE_NOT_FOUND'
  /** The path names a directory where a file is expected, or the reverse. */
  | 'FILE_WRONG_TYPE'
  /** The user lacks a permission, or the file system is read-only. */
  | 'FILE_ACCESS_DENIED'
  /** The disk or the user's quota is full. */
  | 'FILE_DISK_FULL'
  /** The path already exists, is too long, or has a loop of symbolic links. */
  | 'FILE_PATH_UNUSABLE'

/** `%` stands for the path. */
type Explanation = readonly [code: FileErrorCode, reason: string, remedy: string]

const denied: Explanation = [
  'FILE_ACCESS_DENIED',
  'this user has no permission for %',
  'Check the owner and the permissions of the path, or run the command as its owner.',
]
const full: Explanation = ['FILE_DISK_FULL', 'there is no disk space for %', 'Free some space.']
const unusable = (reason: string): Explanation => [
  'FILE_PATH_UNUSABLE',
  reason,
  'Choose another path.',
]

const explanationsByErrno: Readonly<Record<string, Explanation>> = {
  ENOENT: ['FILE_NOT_FOUND', '% does not exist', 'Check the path.'],
  EISDIR: ['FILE_WRONG_TYPE', '% is a directory', 'Name a file instead.'],
  ENOTDIR: ['FILE_WRONG_TYPE', '% has a file where a directory is expected', 'Check the path.'],
  EACCES: denied,
  EPERM: denied,
  EROFS: ['FILE_ACCESS_DENIED', '% is on a read-only file system', 'Choose a writable path.'],
  ENOSPC: full,
  EDQUOT: full,
  EEXIST: unusable('% exists already'),
  ELOOP: unusable('% is a loop of symbolic links'),
  ENAMETOOLONG: unusable('% has too long a name'),
}

/** An error of a system call. One of an open file has no path, and one of a rename or a link has two. */
interface FileError extends Error {
  readonly code: string
  readonly path?: string
  readonly dest?: string
}

/**
 * Returns the message and the code of a failure. If the message quotes a file system error among the failure's causes, it gets a
 * reason instead, and a remedy unless it says what to check.
 */
export function failureText(failure: Error & { readonly code?: string }): string {
  const { message } = failure
  // The message of a system error starts with its code.
  const ownCode = 'syscall' in failure ? undefined : failure.code
  const cause = fileErrorOf(failure)
  if (cause === undefined || !message.includes(cause.message))
    return ownCode === undefined ? message : `${message} (${ownCode})`
  const [code, reason, remedy] = explanationsByErrno[cause.code]!
  const before = message.slice(0, message.indexOf(cause.message))
  const after = message.slice(before.length + cause.message.length).replace(/\.$/, '')
  const sentence = `${before}${reason.replace('%', () => subjectOf(cause, before))}${after}.`
  const advice = /\. (?:Check|Correct) /.test(after) ? '' : ` ${remedy}`
  return `${sentence.replace(/^th(?=e |is |ere )/, 'Th')}${advice} (${ownCode ?? code})`
}

function fileErrorOf(error: unknown): FileError | undefined {
  if (!(error instanceof Error)) return undefined
  const { code = '', syscall } = error as NodeJS.ErrnoException
  // The errors of `spawn` and of sockets have the same codes, but their messages start with the system call.
  const isOfFile = syscall !== undefined && error.message.startsWith(code)
  return isOfFile && Object.hasOwn(explanationsByErrno, code)
    ? (error as FileError)
    : fileErrorOf(error.cause)
}

function subjectOf({ code, path: source, dest }: FileError, before: string): string {
  const path = dest !== undefined && existsSync(source!) ? dest : source
  if (path === undefined) return before === '' ? 'the path' : 'it'
  if (code === 'ENOENT' && !existsSync(dirname(path))) return `the directory ${dirname(path)}`
  return before.includes(path) ? 'it' : path
}
