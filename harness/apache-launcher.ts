/** Compiles `ApacheLauncher.java` once for all test processes. */
import { execFileSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'

export const launcherClass = 'ApacheLauncher'

const source = join(import.meta.dirname, `${launcherClass}.java`)
const cache = join(import.meta.dirname, '../node_modules/.cache/apache-launcher')

/** @returns the directory to add to the class path */
export function compileLauncher(classPath: string): string {
  const directory = join(cache, hash('sha256', readFileSync(source)))
  const classFile = `${launcherClass}.class`
  if (existsSync(join(directory, classFile))) return directory
  mkdirSync(directory, { recursive: true })
  // Another process may be compiling too, so the class appears by an atomic rename.
  const output = mkdtempSync(join(cache, 'output-'))
  try {
    execFileSync('/usr/bin/javac', ['-proc:none', '-cp', classPath, '-d', output, source])
    renameSync(join(output, classFile), join(directory, classFile))
  } finally {
    rmSync(output, { recursive: true })
  }
  return directory
}
