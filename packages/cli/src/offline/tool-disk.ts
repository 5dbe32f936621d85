/** The disk for the offline file tools. They serve no clients, so their fsyncs may block. */
import { LogError, printableText } from '@quorate/log'
import { NodeDisk } from '@quorate/server'
import { isOutputClosed, printing, type TextOutput } from '../terminal/text-output.ts'

export const toolDisk: NodeDisk = new NodeDisk({ chooseSyncMode: () => 'blocking' })

/** An error message that includes the file's path. */
export function problemText(path: string, error: unknown): string {
  const message = error instanceof Error ? error.message : String(error)
  return error instanceof LogError && error.file !== undefined ? message : `${path}: ${message}`
}

/**
 * Runs a command on each file, and reports the problems on standard error.
 * @param inspect returns a description of the file's problem, if any
 * @returns the exit code
 */
export function inspectFiles(
  command: string,
  files: readonly string[],
  output: TextOutput,
  inspect: (file: string) => Promise<string | undefined> | string | undefined,
): Promise<number> {
  return printing(output, async () => {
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
      output.notice(`quorate ${command}: ${printableText(problem)}`)
    }
    return exitCode
  })
}
