/** The results of the `quorate` command, run from source as its own process. */
import type { ChildProgram } from '../../../harness/child-program.ts'
import { quorateFromSource } from '../../../harness/quorate-server.ts'

export async function runCommand(args: readonly string[], environment: NodeJS.ProcessEnv = {}) {
  const { status, output, errors } = await quorateFromSource.run(args, { environment })
  return { code: status, stdout: output, stderr: errors }
}

/** Waits for the exit, and returns the exit code with the standard error. */
export async function exitOf(program: ChildProgram) {
  const { code } = await program.exited
  return { code, errors: program.errors }
}
