/**
 * Reads /etc/default/quorate. Operators write that file as a shell script, but systemd skips its `export` lines and
 * expands no variable. It also accepts lines that a shell would not, and those keep their meaning here. See ADR 75.
 */
import { resolve } from 'node:path'
import { ConfigError, type ConfigNotice, describeSource } from '../problems/config-problem.ts'
import { type ReadFile, readTextFile } from './config-text.ts'
import { EnvironmentFiles } from './environment-files.ts'
import { type Environment, optionVariables } from './java-options.ts'
import { applyServiceVariables } from './service-variables.ts'
import { expandWord, parseShellScript } from './shell-syntax.ts'
import type { UnevaluatedOption } from './unevaluated-options.ts'

const path = '/etc/default/quorate'
const quotedPart = /(?:'([^']*)'|"((?:\\.|[^"\\])*)")[ \t]*/gs
/** An assignment as systemd reads it. Quotes count only before the first other character, and the value includes any comment. */
const plainAssignment = new RegExp(
  String.raw`^[ \t]*(\w+)[ \t]*=[ \t]*((?:${quotedPart.source})*)((?:\\.|[^\\\n])*)`,
  'gms',
)

export interface ServiceDefaults {
  readonly environment: Environment
  readonly unevaluated: readonly UnevaluatedOption[]
  readonly notices: readonly ConfigNotice[]
}

/** The variables that configure a server. The file counts under Quorate's unit, and for that unit's usual zoo.cfg. */
export function withServiceDefaults(
  given: Environment,
  configFile: string | undefined,
  readFile: ReadFile = readTextFile,
): ServiceDefaults {
  const environment = { ...given }
  const unitDirectory = given['QUORATE_UNIT_DIRECTORY']
  const isUsual = configFile !== undefined && resolve(configFile) === '/etc/quorate/zoo.cfg'
  if (unitDirectory === undefined && !isUsual) return { environment, unevaluated: [], notices: [] }
  const copy = (name: string): string | undefined =>
    unitDirectory === undefined ? undefined : readFile(`${unitDirectory}/${name}`)

  const variables = new Map(Object.entries(given) as [string, string][])
  const passed = new Map<string, string>()
  let text = ''
  const files = new EnvironmentFiles(variables, optionVariables, (name) => {
    if (name !== path) return readFile(name)
    const shown = copy('environment') ?? ''
    // A drop-in has removed the file from the unit.
    if (shown !== '' && !shown.includes(path)) return undefined
    text = (copy('defaults') ?? readFile(path) ?? '').replaceAll(/\r\n?/g, '\n')
    const script = asShellScript(text, passed)
    // The file's references to a variable mean its value from before systemd applied the file.
    for (const variable of passed.keys()) variables.delete(variable)
    for (const word of parseShellScript(shown).commands[0]?.words ?? []) {
      const [variable = '', value = ''] = expandWord(word, variables).split(/=(.*)/s)
      if (passed.has(variable)) variables.set(variable, value)
    }
    return script
  })
  try {
    files.read(path)
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error
    // The file is often closed to all but root, and systemd passes its variables to the service.
    const message = `${error.message} Its settings are ignored.`
    files.notices.push({ level: 'warn', code: 'CONFIG_SOURCE_SKIPPED', message })
  }

  for (const { variable, source } of files.conditionalAssignments) {
    const prefix = `${describeSource(source)}: the assignment to ${variable}`
    const at = files.notices.findIndex(({ message }) => message.startsWith(prefix))
    const line = source.origin === path ? text.split('\n')[source.line! - 1]! : ''
    if (at < 0 || /^\s*(\w+)\s*=/.exec(line)?.[1] !== variable) continue
    if (unitDirectory === undefined) environment[variable] ??= passed.get(variable)
    const message = `${prefix} depends on a condition, which systemd ignores. Remove the condition or the line.`
    files.notices[at] = { ...files.notices[at]!, message }
  }
  for (const name of new Set(files.assignments.map(({ variable }) => variable))) {
    const known = given[name] ?? (unitDirectory === undefined ? passed.get(name) : undefined) ?? ''
    // A later EnvironmentFile, or the caller, has replaced the file's value.
    if (passed.has(name) && passed.get(name) !== known) continue
    const value = variables.get(name) ?? ''
    // An `export` line overrides a value from elsewhere only by extending it.
    const yields = !passed.has(name) && !value.includes(known)
    environment[name] = yields ? `${value} ${known}` : keepingProperties(known, value)
    const message = `${name} was read from ${path}.`
    files.notices.push({ level: 'info', code: 'CONFIG_SOURCE_READ', message })
  }
  const changes = [...files.changeByVariable.values()]
  const file = { path, lines: text.split('\n'), changes, passed }
  const { added, notices } = applyServiceVariables(file, given, unitDirectory !== undefined)
  return {
    environment: { ...environment, ...added },
    unevaluated: files.unevaluated,
    notices: [...files.notices, ...notices],
  }
}

/** Quotes the plain assignments for a shell, on the same lines. @param passed receives the values that systemd gives them */
function asShellScript(text: string, passed: Map<string, string>): string {
  const assigned = new Set(text.match(/(?<=^\s*(?:export\s+)?)\w+(?=\s*=)/gm))
  const rewrite = (whole: string, ...[name = '', quoted = '', , , rest = '']: string[]): string => {
    const head = quoted.replaceAll(
      quotedPart,
      (_, single: string | undefined, double: string) =>
        single ?? double.replaceAll(/\\(?:\n|(["\\`$]))/g, '$1'),
    )
    const value = head + rest.replaceAll(/\\(?:\n|(.))|[ \t]+$/g, '$1')
    passed.set(name, value)
    const tail = quoted !== '' && /^[#;]/.test(rest) ? rest : ''
    const isOption = optionVariables.some((it) => it === name)
    const meant = quoted === '' && !isOption ? value.replace(/(?<!\s)\s+#.*/s, '') : value
    // Within a word, such as a password, a dollar sign is text unless it names one of the file's variables.
    const word = (tail === '' ? meant : head).replaceAll(
      /(?<!\S)(\$)(?=\{?\w)|\$(?=\{?(\w+))|["\\`$]/g,
      (char, leading?: string, variable: string = '') =>
        quoted[0] !== "'" && (leading !== undefined || assigned.has(variable)) ? char : `\\${char}`,
    )
    return `${name}="${word.replaceAll('\n', ' ')}" ${tail}${whole.replaceAll(/[^\n]/g, '')}`
  }
  return text.replaceAll(/^[ \t]*;/gm, '#').replaceAll(plainAssignment, rewrite)
}

/** A line that systemd skips can change a property that it passes, but never removes one. That might turn off a required login. */
function keepingProperties(passed: string, value: string): string {
  const isKept = namesIn(passed).every((name) => namesIn(value).includes(name))
  return isKept ? value : `${passed} ${value}`
}

function namesIn(options: string): readonly string[] {
  return options.match(/(?<![^\s"'])(?:-D[^\s=]+|(?:@|-XX:VMOptionsFile=)[^\s$]+)/g) ?? []
}
