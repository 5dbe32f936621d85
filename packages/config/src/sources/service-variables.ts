/**
 * Applies the variables of /etc/default/quorate other than the Java options, and names each line that does not work as it is written.
 *
 * 1. A variable that the process already has keeps its value. The server only adds those that are missing.
 * 2. No message contains a value.
 */
import { type ConfigNotice, describeSource } from '../problems/config-problem.ts'
import type { Assignment } from './environment-files.ts'
import { type Environment, optionVariables } from './java-options.ts'
import { unknownText } from './shell-syntax.ts'

export interface DefaultsFile {
  readonly path: string
  readonly lines: readonly string[]
  /** The last change of each variable, as a shell reads the file. */
  readonly changes: readonly Assignment[]
  /** The values as systemd reads the file. */
  readonly passed: ReadonlyMap<string, string>
}

/** Node.js and the launcher have read these already. A later change would reach only some threads. */
const startupVariable = /^(?:NODE|UV|QUORATE)_/
const plainForm =
  'Write NAME=value on a line of its own, with a literal value and without "export".'

/** @param isInUnit whether systemd has applied the file to `given` */
export function applyServiceVariables(
  file: DefaultsFile,
  given: Environment,
  isInUnit: boolean,
): { readonly added: Environment; readonly notices: readonly ConfigNotice[] } {
  const added = new Map<string, string>()
  const notices: ConfigNotice[] = []
  for (const { variable, value, source } of file.changes) {
    const passed = file.passed.get(variable)
    const isJavaOption = optionVariables.some((it) => it === variable)
    const wanted = passed ?? value
    const canAdd =
      given[variable] === undefined &&
      !isJavaOption &&
      !startupVariable.test(variable) &&
      !wanted.includes(unknownText)
    // If systemd has left out a line that it understands, a drop-in may have unset the variable.
    if (canAdd && (passed === undefined || !isInUnit)) added.set(variable, wanted)

    let problem: string | undefined
    if (isInUnit && passed !== undefined && given[variable] !== passed)
      problem = `systemd has not passed this value of ${variable}. Check that the file is UTF-8 without a byte order mark, and that no drop-in replaces the variable.`
    else if (isJavaOption || value === given[variable]) problem = undefined
    else if (added.has(variable) && passed === undefined)
      problem = `systemd ignores this assignment, so the server has set ${variable} itself. That is too late for a library that reads it at startup, and systemd may have copied the value to the journal. ${plainForm}`
    else if (passed === undefined)
      problem = `this change of ${variable} is ignored, because the variable is already set, is read before this file, or has no literal value. ${plainForm}`
    else if (passed.replaceAll('\n', ' ') !== value)
      problem = `${variable} does not get the value that a shell would give it. systemd uses the last line without "export", ignores conditions, and takes comments and "$" as part of the value. Assign it once, and put a value with "#" or "$" in single quotes.`
    if (problem !== undefined) notices.push(warning(`${describeSource(source)}: ${problem}`))
  }
  for (const [index, line] of file.lines.entries()) {
    const problem = mistakeIn(line, file)
    if (problem !== undefined) notices.push(warning(`${file.path} line ${index + 1}: ${problem}`))
  }
  return { added: Object.fromEntries(added), notices }
}

/** Finds lines that are valid, but do not set the variable that they seem to set. */
function mistakeIn(line: string, { lines, changes, passed }: DefaultsFile): string | undefined {
  const exported = /^\s*export\s+(\w+)[^=]*$/.exec(line)?.[1]
  if (exported !== undefined && !changes.some(({ variable }) => variable === exported))
    return `${exported} is exported without a value. ${plainForm}`

  // A line that has only padding after its "=" may be the end of a wrapped secret.
  const [, name = '', value = ''] = /^\s*(\w+)\s*=\s*([^=\s].*)/.exec(line) ?? []
  if (!passed.has(name)) return undefined
  if (name === 'Environment') {
    const names = value.match(/(?<=^["']?)\w+(?==)|(?<=\s["']?)[A-Z]+_[A-Z\d_]+(?==)/g) ?? []
    return `"Environment=" works only in a unit, so it does not set ${names.join(', ') || 'a variable'} here. ${plainForm}`
  }
  // Variables are in one case. The settings of a unit and the keys of zoo.cfg are not.
  const isMixedCase = /[a-z]/.test(name) && /[A-Z]/.test(name)
  const reference = new RegExp(String.raw`\$\{?${name}\b`)
  if (isMixedCase && !lines.some((other) => reference.test(other)))
    return `${name} is only a variable here. If it is a setting of the unit or of zoo.cfg, move it there.`
  const unquoted = value.replaceAll(/"(?:\\.|[^"\\])*"|'[^']*'/g, '""').replace(/\s#.*/, '')
  if (/[\s;](?:export\s+)?[A-Z]+_[A-Z\d_]+=/.test(unquoted))
    return `the rest of the line, including a second assignment, is part of the value of ${name}. ${plainForm}`
  return undefined
}

function warning(message: string): ConfigNotice {
  return { level: 'warn', code: 'CONFIG_SOURCE_SKIPPED', message }
}
