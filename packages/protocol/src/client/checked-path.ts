/** Checks a path from a file or a command line. */
import { pathProblem } from './path.ts'

/** @param name what the error calls the path @throws Error that says what is wrong */
export function checkedPath(name: string, path: unknown): string {
  if (typeof path !== 'string') throw new Error(`"${name}" must be a string`)
  const problem = pathProblem(path)
  if (problem !== undefined)
    throw new Error(`the ${name} "${path.slice(0, 200)}" is invalid because ${problem}`)
  return path
}
