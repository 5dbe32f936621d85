/** Validates paths before they are sent, with zkCli's messages (PathUtils.validatePath). */
import { pathProblem as syntaxProblem } from '@quorate/protocol/client/path'
import { CommandError } from './command-error.ts'

/** @throws CommandError for an invalid path */
export function checkPath(path: string, isSequential = false): string {
  const problem = pathProblem(isSequential ? `${path}1` : path)
  if (problem !== undefined) throw new CommandError(problem)
  return path
}

function pathProblem(path: string): string | undefined {
  if (path.length === 0) return 'Path length must be > 0'
  if (path[0] !== '/') return 'Path must start with / character'
  if (path.length === 1) return undefined
  if (path.endsWith('/')) return 'Path must not end with / character'
  for (let at = 1; at < path.length; at++) {
    const reason = reasonAt(path, at)
    if (reason !== undefined) return `Invalid path string "${path}" caused by ${reason} @${at}`
  }
  return undefined
}

function reasonAt(path: string, at: number): string | undefined {
  if (path[at] === '\0') return 'null character not allowed'
  if (path[at] === '/' && path[at - 1] === '/') return 'empty node name specified'
  if (path[at] === '.' && endsRelativeComponent(path, at)) return 'relative paths not allowed'
  return syntaxProblem(`/a${path[at]}a`) === undefined ? undefined : 'invalid character'
}

/** Whether the dot at `at` is the last of a "." or ".." component. */
function endsRelativeComponent(path: string, at: number): boolean {
  const isLast = at + 1 === path.length || path[at + 1] === '/'
  const component = path.slice(path.lastIndexOf('/', at) + 1, at + 1)
  return isLast && (component === '.' || component === '..')
}
