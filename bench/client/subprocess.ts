/** A client that is measured runs in a process of its own, so that it does not inherit the memory and compiled code of another. */
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { toArguments } from '../runner/options.ts'
import type { Figures } from '../runner/results.ts'

/** Runs the script with this process's Node flags. @returns the JSON on the last line of its output */
export async function measureInSubprocess(script: string, options: Figures): Promise<Figures> {
  const args = [...process.execArgv, script, ...toArguments(options)]
  const { stdout } = await promisify(execFile)(process.execPath, args)
  return JSON.parse(stdout.trim().split('\n').at(-1)!) as Figures
}
