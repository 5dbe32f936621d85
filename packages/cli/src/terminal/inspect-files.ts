import type { Messages } from '@quorate/data-tools/reporting'
import { LogError } from '@quorate/log/log-error'
import { failureText } from './file-error.ts'
import { isOutputClosed } from './text-output.ts'

/** An error message that includes the file's path. */
function problemText(path: string, error: unknown): string {
  const message = error instanceof Error ? error.message : String(error)
  const hasPath = error instanceof LogError && error.file !== undefined
  return failureText(new Error(hasPath ? message : `${path}: ${message}`, { cause: error }))
}

/**
 * Runs a command on each file, and reports the problems on standard error.
 * @param inspect returns a description of the file's problem, if any
 * @returns the exit code
 */
export async function inspectFiles(
  files: readonly string[],
  { warn }: Messages,
  inspect: (file: string) => Promise<string | undefined> | string | undefined,
): Promise<number> {
  let exitCode = 0
  for (const file of files) {
    let problem: string | undefined
    try {
      problem = await inspect(file)
    } catch (error) {
      if (isOutputClosed(error)) throw error
      problem = problemText(file, error)
    }
    if (problem === undefined) continue
    exitCode = 1
    warn(problem)
  }
  return exitCode
}
