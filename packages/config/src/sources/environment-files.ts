/**
 * Evaluates the variable assignments in environment files such as java.env. No command is run, and no condition is evaluated.
 * Messages give line numbers and never quote a line, because these files contain passwords.
 */
import type { LogCode } from '@quorate/consensus'
import {
  ConfigError,
  type ConfigNotice,
  describeSource,
  type ValueSource,
} from '../problems/config-problem.ts'
import type { ReadFile } from './config-text.ts'
import {
  expandWord,
  parseShellScript,
  type ShellCommand,
  type ShellVariables,
  unknownText,
} from './shell-syntax.ts'

export interface Assignment {
  readonly variable: string
  readonly value: string
  readonly source: ValueSource
}

const assignmentPattern = /^([A-Za-z_]\w*)(\+?)=([^]*)$/
const declarations = new Set(['export', 'declare', 'typeset', 'readonly'])
const blockOpeners = new Set(['if', 'for', 'while', 'until', 'case', 'select', '{'])
const blockClosers = new Set(['fi', 'done', 'esac', '}'])
const blockParts = new Set(['then', 'else', 'elif', 'do', '!'])
const valueLengthMax = 1_048_576
const filesMax = 32

export class EnvironmentFiles {
  readonly variables: ShellVariables
  /** The assignments to the option variables, in order. */
  readonly assignments: Assignment[] = []
  /** The assignments to any variable that are ignored because they depend on a condition. */
  readonly conditionalAssignments: Assignment[] = []
  /** The last change of each variable. The value is {@link unknownText} after `unset` and under a condition. */
  readonly changeByVariable: Map<string, Assignment> = new Map()
  readonly notices: ConfigNotice<LogCode>[] = []
  readonly #optionVariables: ReadonlySet<string>
  readonly #readFile: ReadFile
  #fileCount = 0

  /** @param optionVariables the variables whose values become settings */
  constructor(variables: ShellVariables, optionVariables: readonly string[], readFile: ReadFile) {
    this.variables = variables
    this.#optionVariables = new Set(optionVariables)
    this.#readFile = readFile
  }

  /** @returns whether the file was read */
  read(path: string): boolean {
    const text = this.#textOf(path)
    if (text === undefined) return false
    this.#fileCount++
    const { commands, unclosedLine } = parseShellScript(text)
    const skippedLines = new Set<number>()
    let depth = 0
    for (const command of commands) {
      let words = command.words[0] === 'function' ? command.words.slice(2) : command.words
      for (; words.length > 0; words = words.slice(1)) {
        if (blockOpeners.has(words[0]!)) depth++
        else if (blockClosers.has(words[0]!)) depth = Math.max(0, depth - 1)
        else if (!blockParts.has(words[0]!)) break
      }
      const isConditional = command.isConditional || depth > 0
      if (!isConditional && (words[0] === 'return' || words[0] === 'exit')) break
      if (!this.#evaluate({ ...command, words, isConditional }, path))
        skippedLines.add(command.line)
    }
    if (skippedLines.size > 0) {
      const lines = `line${skippedLines.size === 1 ? '' : 's'} ${[...skippedLines].slice(0, 20).join(', ')}`
      this.#warn(
        `${path} ${lines}: skipped, because Quorate reads only assignments such as NAME="value" and does not run commands. Check for spaces around "=" and for unquoted values.`,
      )
    }
    if (unclosedLine !== undefined) {
      this.#warn(
        `${path} line ${unclosedLine}: a quote or bracket is not closed. The rest of the file is ignored.`,
      )
    }
    return true
  }

  #textOf(path: string): string | undefined {
    try {
      return this.#readFile(path)
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error
      // A directory is not an environment file; the start scripts test with -f.
      const isDirectory = (error.cause as NodeJS.ErrnoException | undefined)?.code === 'EISDIR'
      if (!isDirectory) this.#warn(`${error.message} Its settings are ignored.`)
      return undefined
    }
  }

  /** @returns whether the command was understood */
  #evaluate({ words, line, isConditional }: ShellCommand, path: string): boolean {
    const [name = 'set', ...rest] = words
    // In Windows' shell, `set` assigns a variable.
    if (name === 'set') return !assignmentPattern.test(unquoteName(rest[0] ?? ''))
    const source = { origin: path, line }
    const isDeclaration = declarations.has(name)
    const operands = isDeclaration ? rest.filter((word) => !/^(-[a-z]+|\w+)$/.test(word)) : words
    const assignments = operands.map((word) =>
      assignmentPattern.exec(isDeclaration ? unquoteName(word) : word),
    )
    if (assignments.every((assignment) => assignment !== null)) {
      for (const assignment of assignments) this.#assign(assignment, source, isConditional)
      return true
    }
    if (isConditional) return false
    if (name === 'unset') for (const variable of rest) this.#unset(variable, source)
    else if (name === ':') for (const word of rest) this.#assignDefaults(word, source)
    else if (name === '.' || name === 'source') return this.#include(rest[0] ?? '')
    else return false
    return true
  }

  #unset(variable: string, source: ValueSource): void {
    if (this.variables.delete(variable))
      this.changeByVariable.set(variable, { variable, value: unknownText, source })
  }

  /** Evaluates the `${NAME:=value}` expansions in a word. */
  #assignDefaults(word: string, source: ValueSource): void {
    expandWord(word, this.variables)
    for (const variable of word.match(/(?<=\$\{)\w+(?=:?=)/g) ?? []) {
      const value = this.variables.get(variable) ?? unknownText
      this.changeByVariable.set(variable, { variable, value, source })
    }
  }

  #include(word: string): boolean {
    const path = expandWord(word, this.variables)
    return !path.includes(unknownText) && this.#fileCount < filesMax && this.read(path)
  }

  #assign(assignment: RegExpExecArray, source: ValueSource, isConditional: boolean): void {
    const variable = assignment[1]!
    const word = assignment[3]!
    const isOption = this.#optionVariables.has(variable)
    if (isConditional) {
      // An expansion can assign to variables, so it gets a copy.
      const value = expandWord(word, new Map(this.variables)).slice(0, valueLengthMax)
      this.conditionalAssignments.push({ variable, value, source })
      this.changeByVariable.set(variable, { variable, value: unknownText, source })
      if (!isOption) this.variables.set(variable, unknownText)
      else this.#warnOfCondition(variable, word, source)
      return
    }
    const before = assignment[2] === '+' ? (this.variables.get(variable) ?? '') : ''
    const whole = before + (word.startsWith('(') ? unknownText : expandWord(word, this.variables))
    const value = whole.length > valueLengthMax ? unknownText : whole
    this.variables.set(variable, value)
    this.changeByVariable.set(variable, { variable, value, source })
    if (!isOption) return
    this.assignments.push({ variable, value, source })
  }

  #warnOfCondition(variable: string, word: string, source: ValueSource): void {
    const properties = word.match(/(?<=^|[\s"'])-D(?:zookeeper|jute|java\.security)\.[\w.-]+(?==)/g)
    const affected = properties === null ? '' : ` (${properties.join(', ')})`
    this.#warn(
      `${describeSource(source)}: the assignment to ${variable}${affected} is ignored, because it depends on a condition. Make it unconditional, or move its settings to zoo.cfg.`,
    )
  }

  #warn(message: string): void {
    this.notices.push({ level: 'warn', code: 'CONFIG_SOURCE_SKIPPED', message })
  }
}

/** `export "NAME=value"` means `export NAME="value"`. */
function unquoteName(word: string): string {
  return word.replace(/^(["'])(\w+=)/, '$2$1')
}
