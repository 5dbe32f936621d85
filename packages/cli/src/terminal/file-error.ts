/**
 * Rewords Node's file system errors. It works on the text of a message, because most of these errors arrive inside the message of
 * another error, often from another package.
 */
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

const errnos = Object.keys(explanationsByErrno).join('|')

/**
 * Such as `ENOENT: no such file or directory, rename '/a' -> '/b'`. An error of an open file has no path, and some messages also
 * leave out the system call, or give only the code in parentheses.
 */
const systemMessage = new RegExp(
  String.raw`(?<![\w/-])(${errnos})(?:: [a-z][a-z -]*[a-z](?:, [a-z]+(?: '(.*?)'(?: -> '(.*?)')?(?=[\s.,;:)]|$))?)?|(?=\)\.))`,
)

/**
 * Replaces the system's message with a reason. It adds a remedy unless the text says what to check, and a code unless the text ends
 * with one.
 */
export function explainFileError(text: string): string {
  const match = systemMessage.exec(text)
  if (match === null) return text
  const [found, errno, source, destination] = match
  const [code, reason, remedy] = explanationsByErrno[errno!]!
  const before = text.slice(0, match.index)
  const [, after = '', ownCode = code] = /^(.*?)\.?(?: \(([A-Z_]+)\))?$/s.exec(
    text.slice(match.index + found.length),
  )!
  const path = destination !== undefined && existsSync(source!) ? destination : source
  const subject = subjectOf(path, errno!, before)
  const sentence = `${before}${reason.replace('%', () => subject)}${after}.`
  const advice = /\. (?:Check|Correct) /.test(after) ? '' : ` ${remedy}`
  return `${sentence.replace(/^th(?=e |is |ere )/, 'Th')}${advice} (${ownCode})`
}

function subjectOf(path: string | undefined, errno: string, before: string): string {
  if (path === undefined) return before === '' ? 'the path' : 'it'
  if (errno === 'ENOENT' && !existsSync(dirname(path))) return `the directory ${dirname(path)}`
  return before.includes(path) ? 'it' : path
}
