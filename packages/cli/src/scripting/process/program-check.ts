/** Finds out whether a program can be started, without starting it. A machine that lacks it must not claim a firing. */
import { accessSync, closeSync, constants, openSync, readSync, statSync } from 'node:fs'
import { basename, join } from 'node:path'
import { ifReadable } from '@quorate/protocol/platform/if-readable'
import { ScriptError } from '../script-error.ts'

/** What execvp(3) searches if PATH is not set. */
const defaultSearchPath = '/usr/bin:/bin'
/** Linux reads this much of a script's first line. */
const firstLineBytesMax = 256

/** @throws ScriptError COMMAND_NOT_FOUND or COMMAND_NOT_EXECUTABLE */
export function checkProgram(program: string): void {
  // Windows has other rules for the search, and no execute permission.
  if (process.platform === 'win32') return
  const files = candidatesOf(program)
  const file = files.find(isExecutable)
  if (file === undefined) {
    const isThere = files.some((it) => ifReadable(() => statSync(it)) !== undefined)
    throw startError(program, { code: isThere ? 'EACCES' : 'ENOENT' })
  }
  const missing = interpretersOf(file).find((it) => !candidatesOf(it).some(isExecutable))
  if (missing === undefined) return
  const message = `The interpreter ${JSON.stringify(missing)} in the first line of "${program}" was not found.`
  throw new ScriptError('COMMAND_NOT_FOUND', message)
}

export function startError(program: string, cause: unknown): ScriptError {
  const { code } = cause as NodeJS.ErrnoException
  if (code === 'ENOENT') {
    const message = `The command "${program}" was not found. For shell syntax, use: -- sh -c '...'`
    return new ScriptError('COMMAND_NOT_FOUND', message, { cause })
  }
  const message = `Cannot execute "${program}". Check that it is a file with the execute permission.`
  return new ScriptError('COMMAND_NOT_EXECUTABLE', message, { cause })
}

function candidatesOf(program: string): readonly string[] {
  if (program.includes('/')) return [program]
  return (process.env['PATH'] ?? defaultSearchPath).split(':').map((it) => join(it, program))
}

function isExecutable(file: string): boolean {
  try {
    accessSync(file, constants.X_OK)
    return statSync(file).isFile()
  } catch {
    return false
  }
}

/** The programs that a first line such as `#!/usr/bin/env python3` needs. */
function interpretersOf(file: string): readonly string[] {
  const [, interpreter, argument] =
    /^#![ \t]*(\/[^ \t\n]+)[ \t]*([^\n]*?)[ \t]*\n/.exec(ifReadable(() => startOf(file)) ?? '') ??
    []
  if (interpreter === undefined) return []
  const isLookedUp = basename(interpreter) === 'env' && /^\w[^ \t=]*$/.test(argument!)
  return isLookedUp ? [interpreter, argument!] : [interpreter]
}

function startOf(file: string): string {
  const descriptor = openSync(file, 'r')
  try {
    const bytes = Buffer.alloc(firstLineBytesMax)
    return bytes.toString('utf8', 0, readSync(descriptor, bytes))
  } finally {
    closeSync(descriptor)
  }
}
